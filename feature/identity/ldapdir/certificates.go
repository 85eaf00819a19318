package ldapdir

import (
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity/optional"
)

const expiryWarning = 14 * 24 * time.Hour

// formatFingerprint returns a digest as `openssl x509 -fingerprint` prints it.
func formatFingerprint(digest []byte) string {
	return strings.ReplaceAll(fmt.Sprintf("% X", digest), " ", ":")
}

// parsePins returns SHA-256 fingerprints in the form of formatFingerprint.
func parsePins(list string) (pins []string, _ error) {
	for _, text := range splitList(list) {
		digest, err := hex.DecodeString(strings.ReplaceAll(strings.TrimPrefix(strings.ToLower(text), "sha256:"), ":", ""))
		if err != nil || len(digest) != sha256.Size {
			return nil, fmt.Errorf("pinnedCertificates: %q is not a SHA-256 fingerprint of 64 hexadecimal digits", text)
		}
		pins = append(pins, formatFingerprint(digest))
	}
	return pins, nil
}

func validateCertificates(s wire.LDAPSettings) error {
	if s.CACertificates != "" && !x509.NewCertPool().AppendCertsFromPEM([]byte(s.CACertificates)) {
		block, _ := pem.Decode([]byte(s.CACertificates))
		if block == nil {
			return errors.New("caCertificates: no PEM certificate found; convert a DER file with `openssl x509 -inform der`")
		}
		if _, err := x509.ParseCertificate(block.Bytes); err != nil && block.Type == "CERTIFICATE" {
			return fmt.Errorf("caCertificates: %w", err)
		}
		return fmt.Errorf("caCertificates: want a plain PEM block of the type CERTIFICATE, not %q", block.Type)
	}
	switch {
	case (optional.Get(s.ClientCertificate) == "") != (s.ClientKey == ""):
		return errors.New("clientCertificate and clientKey: give both or neither")
	case strings.Contains(optional.Get(s.ClientCertificate), "PRIVATE KEY"):
		return errors.New("clientCertificate: contains a private key, which others could read there; give the key separately")
	case optional.Get(s.ClientCertificate) != "":
		if _, err := tls.X509KeyPair([]byte(optional.Get(s.ClientCertificate)), []byte(s.ClientKey)); err != nil {
			return fmt.Errorf("clientCertificate and clientKey: want a PEM certificate and its unencrypted key: %w", err)
		}
	}
	_, err := parsePins(optional.Get(s.PinnedCertificates))
	return err
}

// handshake verifies the server of one connection, and keeps what explains the result.
type handshake struct {
	settings wire.LDAPSettings
	host     string
	client   tls.Certificate

	detail, warning string // of an accepted certificate
	refusal         *Error
	requestedClient atomic.Bool // the server asked for a client certificate
}

func (h *handshake) buildConfig() (_ *tls.Config, err error) {
	if optional.Get(h.settings.ClientCertificate) != "" {
		if h.client, err = tls.X509KeyPair([]byte(optional.Get(h.settings.ClientCertificate)), []byte(h.settings.ClientKey)); err != nil {
			return nil, err
		}
	}
	return &tls.Config{
		ServerName: h.host, MinVersion: tls.VersionTLS12,
		InsecureSkipVerify: true, VerifyConnection: h.verifyServer, // the built-in verification knows no pins
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			h.requestedClient.Store(true)
			return &h.client, nil
		},
	}, nil
}

// verifyServer accepts a pinned certificate whatever its names and dates. Pins replace the system's
// trust roots, but not configured ones.
func (h *handshake) verifyServer(state tls.ConnectionState) error {
	leaf := state.PeerCertificates[0]
	digest := sha256.Sum256(leaf.Raw)
	fingerprint := formatFingerprint(digest[:])
	pins, err := parsePins(optional.Get(h.settings.PinnedCertificates))
	kind, advice := "certificate", "find out why the certificate has changed"
	switch {
	case err != nil:
	case slices.Contains(pins, fingerprint):
		kind = "pinned certificate"
	case len(pins) > 0 && h.settings.CACertificates == "":
		err = errors.New("the server's certificate is not among the pinned ones")
	default:
		advice, err = h.verifyChain(state.PeerCertificates)
	}
	if err != nil {
		h.refusal = &Error{
			"tls", describe(err) + "; its SHA-256 fingerprint is " + fingerprint,
			advice + "; to pin this certificate (--pin), first compare the fingerprint on the server: openssl x509 -noout -fingerprint -sha256 -in FILE",
		}
		return h.refusal
	}
	h.detail = fmt.Sprintf("%s, %s valid until %s", tls.VersionName(state.Version), kind, leaf.NotAfter.UTC().Format(time.DateOnly))
	if own := h.client.Leaf; own != nil && time.Until(own.NotAfter) < expiryWarning {
		h.warning = "renew the client certificate, which is valid until " + own.NotAfter.UTC().Format(time.DateOnly)
	} else if time.Until(leaf.NotAfter) < expiryWarning {
		h.warning = "renew the server's certificate"
	}
	return nil
}

// verifyChain verifies a certificate as crypto/tls does, and gives advice with an error.
func (h *handshake) verifyChain(chain []*x509.Certificate) (advice string, err error) {
	options := x509.VerifyOptions{DNSName: h.host, Intermediates: x509.NewCertPool()}
	for _, certificate := range chain[1:] {
		options.Intermediates.AddCert(certificate)
	}
	if h.settings.CACertificates != "" {
		options.Roots = x509.NewCertPool()
		options.Roots.AppendCertsFromPEM([]byte(h.settings.CACertificates))
	}
	var invalid x509.CertificateInvalidError
	switch _, err = chain[0].Verify(options); {
	case err == nil:
		return "", nil
	case len(chain[0].DNSNames)+len(chain[0].IPAddresses) == 0:
		return "such a certificate, which Samba generates, must be pinned or replaced", errors.New("the server's certificate has no subject alternative name")
	case errors.As(err, new(x509.HostnameError)):
		return "the URL's host must be a subject alternative name of the server's certificate", err
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		return "renew the server's certificate, or correct the clock", err
	}
	return "add the certificate of the CA that issued the server's certificate", err
}

// explainFailure explains a failed handshake. hint applies if no certificate is the cause.
func (h *handshake) explainFailure(err error, hint string) *Error {
	switch {
	case h.refusal != nil:
		return h.refusal
	case h.requestedClient.Load() && optional.Get(h.settings.ClientCertificate) == "":
		hint = "the server asked for a client certificate and then closed the connection: add one"
	case h.requestedClient.Load():
		hint = "check that the server trusts the client certificate, and that it has not expired"
	}
	return &Error{"tls", describe(err), hint}
}
