package tlscert

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/format/textfile"
)

// CheckChain returns why clients cannot build a path from a certificate to a root (RFC 5280 §6), or nil.
// A chain is complete if it leads to a self-signed certificate that it contains or that this machine trusts.
func CheckChain(cert *tls.Certificate, now time.Time) *Problem {
	var others []*x509.Certificate
	intermediates := x509.NewCertPool()
	for i, der := range cert.Certificate[1:] {
		c, err := x509.ParseCertificate(der)
		if err != nil {
			return &Problem{Found: fmt.Sprintf("certificate %d of the chain is malformed", i+2), Remedy: chainRemedy}
		}
		others = append(others, c)
		intermediates.AddCert(c)
	}
	problem := followIssuers(cert.Leaf, others, now)
	if problem == nil || reachesSystemRoot(*cert.Leaf, intermediates, now) {
		return nil
	}
	return problem
}

// reachesSystemRoot reports whether the intermediates lead to a self-signed certificate that this machine
// trusts. Go trusts every file in /etc/ssl/certs, where operators also keep leaves and intermediates
// that clients do not have.
func reachesSystemRoot(leaf x509.Certificate, intermediates *x509.CertPool, now time.Time) bool {
	// Verify builds no path for a leaf whose Raw it finds among the roots. Signatures cover RawTBSCertificate.
	leaf.Raw = append(slices.Clone(leaf.Raw), 0)
	// The time of the leaf is checked apart.
	at := time.Unix(min(max(now.Unix(), leaf.NotBefore.Unix()), leaf.NotAfter.Unix()), 0)
	chains, err := leaf.Verify(x509.VerifyOptions{Intermediates: intermediates, CurrentTime: at, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}})
	return err == nil && slices.ContainsFunc(chains, func(chain []*x509.Certificate) bool { return namesItselfAsIssuer(chain[len(chain)-1]) })
}

func namesItselfAsIssuer(c *x509.Certificate) bool { return bytes.Equal(c.RawIssuer, c.RawSubject) }

const chainRemedy = "put the full chain into tls.cert_file, with the server's certificate first; for a private CA, end it with the root"

// followIssuers returns the first break on the way to a self-signed certificate. It reorders others.
func followIssuers(c *x509.Certificate, others []*x509.Certificate, now time.Time) *Problem {
	for !namesItselfAsIssuer(c) {
		isIssuer := func(ca *x509.Certificate) bool {
			return bytes.Equal(ca.RawSubject, c.RawIssuer) && ca.CheckSignature(c.SignatureAlgorithm, c.RawTBSCertificate, c.Signature) == nil
		}
		i := slices.IndexFunc(others, func(ca *x509.Certificate) bool { return isIssuer(ca) && !now.After(ca.NotAfter) })
		if i >= 0 {
			c = others[i]
			others = slices.Delete(others, i, i+1)
		} else if slices.ContainsFunc(others, isIssuer) {
			return &Problem{Found: fmt.Sprintf("the chain's certificate %q has expired", c.Issuer), Remedy: chainRemedy}
		} else {
			return &Problem{Found: fmt.Sprintf("the chain lacks the certificate %q, so clients may refuse the server", c.Issuer), Remedy: chainRemedy}
		}
	}
	return nil
}

// explainMisplacedLeaf returns an error if the key belongs to a certificate that is not the first.
func explainMisplacedLeaf(files Files) error {
	chain, _ := textfile.Read(files.Cert) // the caller has the error
	key, _ := textfile.Read(files.Key)
	position := 0
	for block, rest := pem.Decode(chain); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != "CERTIFICATE" {
			continue
		}
		position++
		if cert, err := tls.X509KeyPair(pem.EncodeToMemory(block), key); err == nil && position > 1 {
			return fmt.Errorf("the server's certificate %q is number %d in the file, but must be the first, followed by its issuers", cert.Leaf.Subject, position)
		}
	}
	return nil
}
