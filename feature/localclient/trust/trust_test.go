package trust

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"math/big"
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/test/lab/must"
)

const host = "meet.example.org"

type signer struct {
	*x509.Certificate
	key ed25519.PrivateKey
}

// issue returns a server's certificate for host names, and otherwise a CA's. A nil parent signs itself.
func issue(t *testing.T, parent *signer, name string, hosts ...string) *signer {
	public, key, err := ed25519.GenerateKey(nil)
	must.Succeed(t, err)
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: name}, DNSNames: hosts, IsCA: hosts == nil, BasicConstraintsValid: true,
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
	}
	if parent == nil {
		parent = &signer{template, key}
	}
	der := must.Get(x509.CreateCertificate(rand.Reader, template, parent.Certificate, public, parent.key))(t)
	return &signer{must.Get(x509.ParseCertificate(der))(t), key}
}

func listCertificates(signers ...*signer) (certificates []*x509.Certificate) {
	for _, s := range signers {
		certificates = append(certificates, s.Certificate)
	}
	return certificates
}

// TR3, TR4.
func TestPolicy(t *testing.T) {
	root, otherRoot, office, private := issue(t, nil, "root"), issue(t, nil, "other"), issue(t, nil, "office"), issue(t, nil, "private")
	intermediate := issue(t, root, "intermediate")
	genuine := listCertificates(issue(t, intermediate, "genuine", host), intermediate)
	selfSigned := issue(t, nil, "self", "another.name")
	misissued, inspected := issue(t, otherRoot, "misissued", host), issue(t, office, "inspected", host)
	system := x509.NewCertPool()
	for _, ca := range listCertificates(root, otherRoot, office) {
		system.AddCert(ca)
	}
	for name, c := range map[string]struct {
		pin, ca, installed *signer
		presented          []*x509.Certificate
		accepted           bool
		remembered         *signer
	}{
		"first use pins the root":             {presented: genuine, accepted: true, remembered: root},
		"first use of a self-signed key":      {presented: listCertificates(selfSigned)},
		"first use under inspection":          {installed: office, presented: listCertificates(inspected), accepted: true},
		"pinned key":                          {pin: selfSigned, presented: listCertificates(selfSigned), accepted: true},
		"pinned root":                         {pin: root, presented: genuine, accepted: true},
		"pinned intermediate":                 {pin: intermediate, presented: genuine, accepted: true},
		"pinned private CA":                   {pin: private, presented: listCertificates(issue(t, private, "a", host), private), accepted: true},
		"pinned CA, another host":             {pin: intermediate, presented: listCertificates(issue(t, intermediate, "a", "other.example.org"), intermediate)},
		"another public CA":                   {pin: root, presented: listCertificates(misissued)},
		"pinned CA appended to another chain": {pin: intermediate, presented: listCertificates(misissued, intermediate)},
		"pinned key appended":                 {pin: selfSigned, presented: listCertificates(misissued, selfSigned)},
		"CA file":                             {ca: private, presented: listCertificates(issue(t, private, "a", host)), accepted: true},
		"CA file excludes public CAs":         {ca: private, presented: genuine},
		"installed CA":                        {pin: root, installed: office, presented: listCertificates(inspected), accepted: true},
		"installed CA appended":               {pin: root, installed: office, presented: listCertificates(misissued, office)},
		"installed but not trusted":           {pin: root, installed: private, presented: listCertificates(issue(t, private, "a", host))},
	} {
		t.Run(name, func(t *testing.T) {
			var remembered, want []string
			p := &Policy{Host: host, System: system, Remember: func(pins []string) error { remembered = pins; return nil }}
			if c.pin != nil {
				p.Pins = []string{ComputePin(c.pin.Certificate)}
			}
			if c.ca != nil {
				p.CAs = listCertificates(c.ca)
			}
			if c.installed != nil {
				p.Installed = listCertificates(c.installed)
			}
			if c.remembered != nil {
				want = []string{ComputePin(c.remembered.Certificate)}
			}
			err := p.verify(c.presented)
			if (err == nil) != c.accepted || err != nil && (!errors.As(err, new(*RefusalError)) || err.Error() == "") || !slices.Equal(remembered, want) {
				t.Errorf("error %v, remembered %v; want accepted %v, remembered %v", err, remembered, c.accepted, want)
			}
			if want != nil && p.verify(listCertificates(misissued)) == nil {
				t.Error("another CA is accepted after the first use")
			}
		})
	}
}

func TestParsePin(t *testing.T) {
	const digest = "/7DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU="
	for _, prefix := range []string{"", "sha256/", "sha256//"} {
		if pin, err := ParsePin(prefix + digest); pin != "sha256/"+digest {
			t.Errorf("prefix %q: %q, %v", prefix, pin, err)
		}
	}
	if pin, err := ParsePin("sha256/AAAA"); err == nil {
		t.Errorf("accepted %q", pin)
	}
}
