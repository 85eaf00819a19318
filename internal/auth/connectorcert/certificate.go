// Package connectorcert implements the certificates with which the KMS vouches for a connector, and
// the encryption of secrets to a certified connector
// (docs/reference/e2ee-protocol.md#connector-certificates).
//
// The KMS calls [Issue]. A connector binds its certificate to a leaf with [Holder.Prove], and opens
// secrets with an [Inbox]. A client calls [CheckProof] and then [Certificate.Verify].
//
// Guarantees:
//   - A proof is valid for one room, participant, leaf key, encryption key and type of connector.
//   - An Inbox opens only secrets that the leaf of the admitting host signed for it.
package connectorcert

import (
	"crypto"
	"crypto/ed25519"
	"crypto/x509"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/x509sign"
	"github.com/sotto-edge/sotto/internal/format/plain"
	"github.com/sotto-edge/sotto/internal/system/memo"
)

// The types of connectors. Each is a kind in an MLS credential and a service type of the KMS.
const (
	Recorder  = "recorder"
	Telephone = "telephone"
	Streaming = "streaming"
	Captions  = "captions"
)

// IsType reports whether the KMS certifies services of a type. Those can fetch no keys.
func IsType(name string) bool {
	return name == Recorder || name == Telephone || name == Streaming || name == Captions
}

const (
	// Lifetime is the validity period of a certificate.
	Lifetime = time.Hour
	// MaxBytes is the size of the largest certificate, whose proof still fits into a credential.
	MaxBytes = 2400

	// maxSkew is the tolerated difference between the clocks of the KMS and the identity service.
	maxSkew = 5 * time.Minute
	// maxHeadStart is how long before a client the connectors that it finds may have joined.
	maxHeadStart = 24 * time.Hour

	version          = 1
	maxChain         = 5
	maxUnixTime      = 1 << 40
	labelCertificate = "sotto kms 1 connector\x00"
)

var (
	// ErrInvalid means that a proof or certificate is forged, misused or expired.
	ErrInvalid = errors.New("invalid connector certificate")
	// ErrUnverifiable means that a certificate is neither known to be valid nor known to be forged.
	ErrUnverifiable = errors.New("unverifiable connector certificate")
)

// A Statement is what the KMS vouches for. Its strings have 1 to 256 bytes.
type Statement struct {
	Domain      string // of the organization
	Type        string
	Account     string // the name of the service account
	Key         ed25519.PublicKey
	From, Until time.Time // in whole seconds
}

// A Certificate is a signed Statement.
type Certificate struct {
	Statement
	// Chain is the KMS's X.509 chain, leaf first. It is empty if it would exceed MaxBytes.
	Chain [][]byte

	encoded, statement, signature []byte
}

// Issue signs a statement with the key of the first certificate of the chain.
func Issue(s Statement, chain [][]byte, signer crypto.Signer) ([]byte, error) {
	statement := []byte{version}
	for _, name := range []string{s.Domain, s.Type, s.Account} {
		statement = plain.AppendName(statement, name)
	}
	statement = append(statement, s.Key...)
	statement = binary.BigEndian.AppendUint64(statement, uint64(s.From.Unix()))
	statement = binary.BigEndian.AppendUint64(statement, uint64(s.Until.Unix()))
	signature, err := x509sign.Sign(signer, append([]byte(labelCertificate), statement...))
	if err != nil {
		return nil, fmt.Errorf("sign connector certificate: %w", err)
	}
	signed := appendVectors(nil, statement, signature)
	encoded := appendVectors(append(slices.Clip(signed), byte(len(chain))), chain...)
	if len(encoded) > MaxBytes {
		encoded = append(signed, 0)
	}
	_, err = Parse(encoded)
	return encoded, err
}

// Parse decodes a certificate without verifying it.
func Parse(encoded []byte) (*Certificate, error) {
	r := plain.Read(encoded)
	c := &Certificate{encoded: encoded, statement: takeVector(&r), signature: takeVector(&r)}
	for range r.Uint8() {
		c.Chain = append(c.Chain, takeVector(&r))
	}
	s := plain.Read(c.statement)
	s.Require(s.Uint8() == version)
	c.Domain, c.Type, c.Account, c.Key = s.Name(), s.Name(), s.Name(), s.Take(ed25519.PublicKeySize)
	from, until := s.Uint64(), s.Uint64()
	s.Require(from < until && until < maxUnixTime && until-from <= uint64(maxHeadStart/time.Second))
	if r.End() != nil || s.End() != nil || len(c.Chain) > maxChain || len(encoded) > MaxBytes {
		return nil, fmt.Errorf("%w: malformed", ErrInvalid)
	}
	c.From, c.Until = time.Unix(int64(from), 0), time.Unix(int64(until), 0)
	return c, nil
}

// Trust names the KMS whose certificates a client accepts.
type Trust struct {
	Domain string
	Roots  *x509.CertPool
	// Chain is the chain of the KMS's identity frame, for a certificate that carries none.
	Chain [][]byte
}

// Verify checks that the trusted KMS has issued the certificate, and that it was valid when the
// client first saw it. wasPresent says that the connector was in the meeting before the client.
func (c *Certificate) Verify(trust Trust, seenAt time.Time, wasPresent bool) error {
	switch {
	case c.Domain != trust.Domain:
		return fmt.Errorf("%w: issued for another organization", ErrInvalid)
	case len(c.Chain) > 0 && !c.isSignedBy(c.Chain, trust):
		return fmt.Errorf("%w: not signed by the trusted KMS", ErrInvalid)
	case len(c.Chain) == 0 && !c.isSignedBy(trust.Chain, trust):
		// Another instance of the KMS, or its previous certificate, may have signed it.
		return fmt.Errorf("%w: the signer's chain is unknown", ErrUnverifiable)
	case seenAt.Before(c.From.Add(-maxSkew)):
		return fmt.Errorf("%w: not yet valid", ErrInvalid)
	case !wasPresent && seenAt.After(c.Until.Add(maxSkew)):
		return fmt.Errorf("%w: expired", ErrInvalid)
	case seenAt.After(c.Until.Add(maxHeadStart)):
		return fmt.Errorf("%w: expired more than a day ago", ErrUnverifiable)
	}
	return nil
}

// signerRoots has, for a signed certificate, the roots under which it was verified.
var signerRoots = memo.Table[*x509.CertPool]{Size: 512}

func (c *Certificate) isSignedBy(chain [][]byte, trust Trust) bool {
	roots, err := signerRoots.Compute(func() (*x509.CertPool, error) {
		if !c.verifySigner(chain, trust) {
			return nil, ErrInvalid
		}
		return trust.Roots, nil
	}, append([][]byte{[]byte(trust.Domain), c.statement, c.signature}, chain...)...)
	return err == nil && (roots.Equal(trust.Roots) || c.verifySigner(chain, trust))
}

// verifySigner validates the chain at the time of issue, so that it may expire during a meeting.
func (c *Certificate) verifySigner(chain [][]byte, trust Trust) bool {
	if len(chain) == 0 || trust.Roots == nil {
		return false
	}
	options := x509.VerifyOptions{Roots: trust.Roots, Intermediates: x509.NewCertPool(), CurrentTime: c.From}
	var leaf *x509.Certificate
	for i, der := range chain {
		parsed, err := x509.ParseCertificate(der)
		switch {
		case err != nil:
			return false
		case i == 0:
			leaf = parsed
		default:
			options.Intermediates.AddCert(parsed)
		}
	}
	_, err := leaf.Verify(options)
	return err == nil && slices.Contains(leaf.DNSNames, trust.Domain) && x509sign.Verify(leaf, append([]byte(labelCertificate), c.statement...), c.signature)
}

// appendVectors appends each value after its length in 2 bytes.
func appendVectors(dst []byte, values ...[]byte) []byte {
	for _, value := range values {
		dst = append(binary.BigEndian.AppendUint16(dst, uint16(len(value))), value...)
	}
	return dst
}

func takeVector(r *plain.Reader) []byte { return r.Take(int(r.Uint16())) }
