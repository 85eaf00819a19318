// Package kmsdomain keeps kms.domain in line with identity.domain. Call [Inherit] after reading a
// configuration.
package kmsdomain

import (
	"crypto/x509"
	"fmt"
	"path/filepath"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

const defaultDomain = "localhost"

// Inherit gives an unset kms.domain the value of identity.domain. Keys cannot move to another domain,
// so a KMS that has already started as "localhost" keeps that name, as does one that runs elsewhere.
func Inherit(report *config.Report, dir string) {
	cfg := &report.Config
	if report.IsSet("kms.domain") || cfg.Identity.Domain == "" || cfg.Identity.Domain == cfg.KMS.Domain || !isChild(cfg.KMS) {
		return
	}
	if readDomain(dir) != defaultDomain {
		cfg.KMS.Domain = cfg.Identity.Domain
	}
}

func isChild(cfg config.KMS) bool { return cfg.Socket == "" && cfg.RelayTokenFile == "" }

// readDomain returns the name in the certificate of the child KMS, or "" before its first start. Under
// systemd the appliance can read only the published copy.
func readDomain(dir string) string {
	if dir == "" {
		return ""
	}
	for _, file := range []string{filepath.Join(datadir.KMS(dir), "certificate.pem"), datadir.KMSCertificate(dir)} {
		if chain, err := certfile.LoadUntrusted(file); err == nil {
			if leaf, err := x509.ParseCertificate(chain[0]); err == nil && len(leaf.DNSNames) == 1 {
				return leaf.DNSNames[0]
			}
		}
	}
	return ""
}

// ListFindings reports that the domains differ. Two chosen names may be intended, because an identity
// service can have several organizations. With a data directory, the KMS's certificate counts too.
func ListFindings(cfg config.Config, dir string) []health.Fault {
	kms, identity := cfg.KMS.Domain, cfg.Identity.Domain
	if kms == "" || identity == "" {
		return nil
	}
	finding := health.Fault{Kind: health.DomainsDiffer, Subject: "domains", Remedy: "give kms.domain and identity.domain the same value, and restart"}
	if kms == identity {
		if identity == defaultDomain || !isChild(cfg.KMS) || readDomain(dir) != defaultDomain {
			return nil
		}
		kms, finding.Grace = defaultDomain, health.StartupGrace // it may be about to adopt the new name
	} else if kms == defaultDomain && cfg.Messaging.Enabled {
		finding.Kind = health.KMSDomainWrong
	}
	finding.Found = fmt.Sprintf("the KMS serves %s, so the accounts of %s cannot create spaces", kms, identity)
	return []health.Fault{finding}
}
