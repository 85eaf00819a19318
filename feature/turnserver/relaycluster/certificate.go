package relaycluster

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net/http"
	"path/filepath"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/feature/cluster/membership"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// A standby cannot renew a certificate, because the host name leads to another machine. It takes the
// certificate of the relay that has one of its own instead.

const (
	certificatePath     = "/certificate"
	certificateInterval = time.Minute
	maxCertificateSize  = 1 << 16
)

// CertificateFile returns the file with the certificate and key of another relay. Setup names it in [tls].
func CertificateFile(dataDir string) string { return filepath.Join(datadir.TLS(dataDir), "shared.pem") }

// exposeCertificate returns the chain and the key, or nil for the self-signed certificate.
func (c *Cluster) exposeCertificate() []byte {
	if c.cfg.Certificate.Status().Origin == tlscert.OriginSelfSigned {
		return nil
	}
	text, _ := c.cfg.Certificate.PEM() // every key that can be loaded can be encoded
	return text
}

func (c *Cluster) serveCertificate(w http.ResponseWriter, _ *http.Request) {
	_, _ = w.Write(c.exposeCertificate()) // the peer asks again
}

// followCertificate keeps CertificateFile up to date, unless this relay has a certificate of its own.
func (c *Cluster) followCertificate(ctx context.Context, n *membership.Node, peer node.ID) {
	file := CertificateFile(c.cfg.DataDir)
	if settings := c.cfg.Settings; settings.TLS.CertFile != file && (settings.TLS.CertFile != "" || settings.ACME.Mode == config.ACMEOn) {
		return
	}
	for ; ctx.Err() == nil; run.Sleep(ctx, certificateInterval) {
		text, err := fetchCertificate(ctx, n.Links.Transport(peer))
		if err == nil && len(text) > 0 {
			err = saveCertificate(file, text)
		}
		if err != nil && ctx.Err() == nil {
			c.cfg.Log.Warn("certificate not taken from another relay", "relay", peer, "err", err)
		}
	}
}

func fetchCertificate(ctx context.Context, transport http.RoundTripper) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://relay"+certificatePath, nil)
	if err != nil {
		return nil, err
	}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	return io.ReadAll(io.LimitReader(response.Body, maxCertificateSize))
}

// saveCertificate replaces the file only by a certificate that was issued later, for at least one of its names.
func saveCertificate(file string, text []byte) error {
	offered, err := tls.X509KeyPair(text, text)
	if err != nil {
		return err
	}
	if old, err := tlscert.Load(tlscert.Files{Cert: file, Key: file}); err == nil {
		isRelated := slices.ContainsFunc(tlscert.Names(old.Leaf), func(name string) bool { return slices.Contains(tlscert.Names(offered.Leaf), name) })
		if !isRelated || !offered.Leaf.NotBefore.After(old.Leaf.NotBefore) {
			return nil
		}
	}
	return errors.Join(atomicfile.Folder(filepath.Dir(file)), atomicfile.Put(file, text, 0o600))
}
