package relaycluster

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/feature/cluster/join"
	"github.com/sotto-edge/sotto/feature/cluster/membership"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/turnserver/standby"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// A standby cannot renew a certificate, because the host name leads to another machine. It takes the
// certificate of the relay that has one of its own instead. The first line of the text, which PEM parsers
// skip (RFC 7468 §2), names that relay.

const (
	certificatePath     = "/certificate"
	sourcePrefix        = "Source: "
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
	source := c.node.Load().Identity.Name()
	if file := CertificateFile(c.cfg.DataDir); c.cfg.Certificate.GetFiles().Cert == file {
		saved, _ := os.ReadFile(file) // without a source, no relay follows the text
		source = parseSource(saved)
	}
	return fmt.Appendf(nil, "%s%s\n%s", sourcePrefix, source, text)
}

// assessRenewal counts a failing renewal as overdue in the last sixth of the certificate's lifetime. Orders begin
// in the last third, so half of that time remains for retries.
func assessRenewal(status tlscert.Status, now time.Time) standby.Renewal {
	switch {
	case status.IssuanceError == "":
		return standby.RenewalWorking
	case status.NotAfter.Sub(now) < status.NotAfter.Sub(status.NotBefore)/6:
		return standby.RenewalOverdue
	}
	return standby.RenewalFailing
}

func parseSource(text []byte) node.ID {
	line, _, _ := bytes.Cut(text, []byte("\n"))
	if name, ok := bytes.CutPrefix(line, []byte(sourcePrefix)); ok {
		return node.ID(name)
	}
	return ""
}

// IsCopyOrphaned reports whether the relay that CertificateFile came from is no longer among the other members.
// A relay that has replaced it under the same name is the copy's source only by that name.
func IsCopyOrphaned(dataDir string) bool {
	text, _ := os.ReadFile(CertificateFile(dataDir)) // a missing file has no source
	n, err := membership.Load(datadir.RelayCluster(dataDir))
	if err != nil {
		return true
	}
	for _, m := range n.Roster.State().Active() {
		if m.Key != n.Identity.KeyID() && m.Name == parseSource(text) {
			return false
		}
	}
	return true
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
		if err == nil && parseSource(text) == peer { // the copy of another standby may be out of date
			err = updateCertificate(file, text)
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

// TakeCertificate makes a member follow the certificate of the relay that issued a token, if that has one.
func TakeCertificate(ctx context.Context, dataDir string, t join.Token) error {
	return callIssuer(ctx, dataDir, t, func(ctx context.Context, transport http.RoundTripper) error {
		text, err := fetchCertificate(ctx, transport)
		if err != nil || len(text) == 0 {
			return err
		}
		return saveCertificate(CertificateFile(dataDir), text)
	})
}

// updateCertificate follows every change of the relay that the file came from. From any other, it takes only
// a certificate that was issued later, for at least one of the same names.
func updateCertificate(file string, text []byte) error {
	offered, err := tls.X509KeyPair(text, text)
	if err != nil {
		return err
	}
	saved, _ := os.ReadFile(file) // a missing or damaged file is replaced
	if bytes.Equal(saved, text) {
		return nil
	}
	if old, err := tls.X509KeyPair(saved, saved); err == nil && parseSource(saved) != parseSource(text) {
		isRelated := slices.ContainsFunc(tlscert.Names(old.Leaf), func(name string) bool { return slices.Contains(tlscert.Names(offered.Leaf), name) })
		if !isRelated || !offered.Leaf.NotBefore.After(old.Leaf.NotBefore) {
			return nil
		}
	}
	return saveCertificate(file, text)
}

func saveCertificate(file string, text []byte) error {
	if _, err := tls.X509KeyPair(text, text); err != nil {
		return err
	}
	return errors.Join(atomicfile.Folder(filepath.Dir(file)), atomicfile.Put(file, text, 0o600))
}
