package connectorcert

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/json"
	"errors"
	"flag"
	"math/big"
	"os"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/format/e2eeformat"
	"github.com/sotto-edge/sotto/perc/mls"
	"github.com/sotto-edge/sotto/test/lab/must"
)

var update = flag.Bool("update", false, "regenerate testdata/vectors.json, except the secret from the web client")

const vectorsFile = "testdata/vectors.json"

var (
	issuedAt   = time.Date(2026, 1, 2, 12, 0, 0, 0, time.UTC)
	serviceKey = ed25519.NewKeyFromSeed(bytes.Repeat([]byte{1}, 32))
	hostKey    = ed25519.NewKeyFromSeed(bytes.Repeat([]byte{2}, 32))
	leafKey    = bytes.Repeat([]byte{3}, 32)
)

// vectors is shared with web/src/lib/e2ee/connectorcert.test.ts. Byte strings are in standard base64.
type vectors struct {
	Domain string   `json:"domain"`
	Roots  [][]byte `json:"roots"`
	Cases  []vector `json:"cases"`
	Secret struct {
		// The private keys of the inbox of the first case, and of its host's leaf.
		EncryptionKey []byte `json:"encryptionKey"`
		HostKey       []byte `json:"hostKey"`
		Purpose       string `json:"purpose"`
		Secret        []byte `json:"secret"`
		SealedByGo    []byte `json:"sealedByGo"`
		SealedByWeb   []byte `json:"sealedByWeb"`
	} `json:"secret"`
}

type vector struct {
	Name         string   `json:"name"`
	Proof        string   `json:"proof"`
	Kind         string   `json:"kind"`
	Room         string   `json:"room"`
	Participant  string   `json:"participant"`
	SignatureKey []byte   `json:"signatureKey"`
	Chain        [][]byte `json:"chain"` // of the KMS's identity frame
	SeenAt       int64    `json:"seenAt"`
	WasPresent   bool     `json:"wasPresent"`
	Verdict      string   `json:"verdict"`
}

// authority is an X.509 certificate with its key and its chain.
type authority struct {
	chain [][]byte
	key   crypto.Signer
}

// newAuthority returns a CA if domain is empty. Without a parent it is self-signed.
func newAuthority(t *testing.T, parent *authority, domain string, key crypto.Signer, validFor time.Duration, padding int) *authority {
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: rand.Text()}, NotBefore: issuedAt.Add(-time.Hour), NotAfter: issuedAt.Add(validFor),
		BasicConstraintsValid: true, IsCA: domain == "",
		ExtraExtensions: []pkix.Extension{{Id: []int{1, 3, 6, 1, 4, 1, 32473, 1}, Value: make([]byte, padding)}},
	}
	if domain != "" {
		template.DNSNames = []string{domain}
	}
	issuer, signer, rest := template, key, [][]byte(nil)
	if parent != nil {
		issuer, signer, rest = must.Get(x509.ParseCertificate(parent.chain[0]))(t), parent.key, parent.chain[:len(parent.chain)-1]
	}
	der := must.Get(x509.CreateCertificate(rand.Reader, template, issuer, key.Public(), signer))(t)
	return &authority{append([][]byte{der}, rest...), key}
}

func newInbox(t *testing.T, privateKey []byte) *Inbox {
	return &Inbox{room: "room", participant: "p_phone", host: "p_host", key: must.Get(kem.NewPrivateKey(privateKey))(t)}
}

func generateVectors(t *testing.T, v *vectors) {
	const year = 365 * 24 * time.Hour
	p256 := func() crypto.Signer { return must.Get(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))(t) }
	selfSigned, ca := newAuthority(t, nil, "example.org", p256(), year, 1), newAuthority(t, nil, "", p256(), year, 1)
	large := newAuthority(t, ca, "example.org", p256(), year, MaxBytes)
	v.Domain, v.Roots, v.Cases = "example.org", [][]byte{selfSigned.chain[0], ca.chain[0]}, nil
	v.Secret.EncryptionKey, v.Secret.HostKey = bytes.Repeat([]byte{4}, 32), hostKey.Seed()
	v.Secret.Purpose, v.Secret.Secret = "file key", []byte("0123456789abcdef")
	inbox := newInbox(t, v.Secret.EncryptionKey)
	prove := func(kms *authority, domain string, key ed25519.PrivateKey) string {
		statement := Statement{domain, Telephone, "gateway", serviceKey.Public().(ed25519.PublicKey), issuedAt, issuedAt.Add(Lifetime)}
		return (&Holder{must.Get(Parse(must.Get(Issue(statement, kms.chain, kms.key))(t)))(t), key}).Prove(inbox, leafKey)
	}
	by := func(kms *authority) func(*vector) {
		return func(c *vector) { c.Proof = prove(kms, v.Domain, serviceKey) }
	}
	seen := func(after time.Duration, wasPresent bool) func(*vector) {
		return func(c *vector) { c.SeenAt, c.WasPresent = issuedAt.Add(after).Unix(), wasPresent }
	}
	genuine := prove(selfSigned, v.Domain, serviceKey)
	add := func(verdict, name string, changes ...func(*vector)) {
		c := vector{name, genuine, Telephone, "room", "p_phone", leafKey, [][]byte{}, issuedAt.Unix(), false, verdict}
		for _, change := range changes {
			change(&c)
		}
		v.Cases = append(v.Cases, c)
	}
	add("certified", "self-signed KMS")
	add("certified", "RSA under a CA", by(newAuthority(t, ca, v.Domain, must.Get(rsa.GenerateKey(rand.Reader, 2048))(t), year, 1)))
	add("certified", "Ed25519 under a CA", by(newAuthority(t, ca, v.Domain, hostKey, year, 1)))
	add("certified", "X.509 certificate expired since", by(newAuthority(t, ca, v.Domain, p256(), time.Minute, 1)), seen(30*time.Minute, false))
	add("certified", "chain from the identity frame", by(large), func(c *vector) { c.Chain = large.chain })
	add("certified", "KMS clock ahead", seen(-maxSkew, false))
	add("certified", "KMS clock behind", seen(Lifetime+maxSkew, false))
	add("certified", "late joiner", seen(Lifetime+maxHeadStart, true))
	add("uncertified", "joiner after more than a day", seen(Lifetime+maxHeadStart+time.Second, true))
	add("uncertified", "no chain while the KMS is down", by(large))
	add("uncertified", "chain of another instance", by(large), func(c *vector) { c.Chain = selfSigned.chain })
	add("invalid", "expired", seen(Lifetime+maxSkew+time.Second, false))
	add("invalid", "not yet valid", seen(-maxSkew-time.Second, true))
	add("invalid", "untrusted KMS", by(newAuthority(t, nil, v.Domain, p256(), year, 1)))
	add("invalid", "genuine chain, another signer", by(&authority{selfSigned.chain, p256()}))
	add("invalid", "X.509 certificate of another domain", by(newAuthority(t, ca, "example.net", p256(), year, 1)))
	add("invalid", "X.509 certificate expired before", by(newAuthority(t, ca, v.Domain, p256(), -time.Minute, 1)))
	add("invalid", "another organization", func(c *vector) { c.Proof = prove(selfSigned, "example.net", serviceKey) })
	add("invalid", "stolen certificate", func(c *vector) { c.Proof = prove(selfSigned, v.Domain, hostKey) })
	add("invalid", "another kind", func(c *vector) { c.Kind = Recorder })
	add("invalid", "another room", func(c *vector) { c.Room = "other" })
	add("invalid", "another participant", func(c *vector) { c.Participant = "p_other" })
	add("invalid", "another leaf", func(c *vector) { c.SignatureKey = make([]byte, 32) })
	add("invalid", "another encryption key", func(c *vector) {
		data := must.Get(base64.RawURLEncoding.DecodeString(c.Proof))(t)
		copy(data[len(data)-64-65:], must.Get(kem.GenerateKey())(t).PublicKey().Bytes())
		c.Proof = base64.RawURLEncoding.EncodeToString(data)
	})
	add("invalid", "truncated", func(c *vector) { c.Proof = c.Proof[:len(c.Proof)-4] })
	add("invalid", "trailing bytes", func(c *vector) { c.Proof += "AAAA" })
	add("invalid", "line break", func(c *vector) { c.Proof = c.Proof[:8] + "\n" + c.Proof[8:] })
	proof := must.Get(CheckProof(genuine, v.Cases[0].describeLeaf()))(t)
	v.Secret.SealedByGo = must.Get(proof.Seal(v.Secret.Purpose, v.Secret.Secret, hostKey))(t)
	must.Succeed(t, os.WriteFile(vectorsFile, append(must.Get(json.MarshalIndent(v, "", " "))(t), '\n'), 0o644))
}

func (c vector) describeLeaf() Leaf { return Leaf{c.Kind, c.Room, c.Participant, c.SignatureKey} }

func loadVectors(t testing.TB) (v vectors) {
	data, err := os.ReadFile(vectorsFile)
	if err = errors.Join(err, json.Unmarshal(data, &v)); err != nil {
		t.Fatal(err)
	}
	return v
}

func TestVectors(t *testing.T) {
	v := loadVectors(t)
	if *update {
		generateVectors(t, &v)
	}
	roots := x509.NewCertPool()
	for _, der := range v.Roots {
		roots.AddCert(must.Get(x509.ParseCertificate(der))(t))
	}
	for _, c := range v.Cases {
		proof, err := CheckProof(c.Proof, c.describeLeaf())
		if err == nil {
			err = proof.Certificate.Verify(Trust{v.Domain, roots, c.Chain}, time.Unix(c.SeenAt, 0), c.WasPresent)
		}
		if !errors.Is(err, map[string]error{"uncertified": ErrUnverifiable, "invalid": ErrInvalid}[c.Verdict]) {
			t.Errorf("%s: want %s, got %v", c.Name, c.Verdict, err)
		}
	}
}

func describeGroup(t *testing.T, participant string, key ed25519.PrivateKey) []mls.Member {
	return []mls.Member{{Credential: must.Get(e2eeformat.Credential{Participant: participant}.Encode())(t), SignatureKey: key.Public().(ed25519.PublicKey)}}
}

func TestOnlyTheHostsSecretOpens(t *testing.T) {
	v := loadVectors(t)
	s, inbox := v.Secret, newInbox(t, v.Secret.EncryptionKey)
	proof := must.Get(CheckProof(v.Cases[0].Proof, v.Cases[0].describeLeaf()))(t)
	if _, err := inbox.Open(s.Purpose, s.SealedByGo); err == nil {
		t.Error("a secret opens before the host's key is known")
	}
	must.Succeed(t, inbox.NoteEpoch(describeGroup(t, "p_host", hostKey), true))
	for _, sealed := range [][]byte{s.SealedByGo, s.SealedByWeb} {
		if got, err := inbox.Open(s.Purpose, sealed); err != nil || !bytes.Equal(got, s.Secret) {
			t.Errorf("%q, %v", got, err)
		}
	}
	unsigned := must.Get(proof.SealUnsigned(s.Purpose, s.Secret))(t)
	if got, err := inbox.OpenUnsigned(s.Purpose, unsigned); err != nil || !bytes.Equal(got, s.Secret) {
		t.Errorf("unsigned: %q, %v", got, err)
	}
	elsewhere := *proof
	elsewhere.leaf.Room = "other"
	for name, sealed := range map[string][]byte{
		"the node's":      must.Get(proof.Seal(s.Purpose, s.Secret, serviceKey))(t),
		"another purpose": must.Get(proof.Seal("stream key", s.Secret, hostKey))(t),
		"another room":    must.Get(elsewhere.Seal(s.Purpose, s.Secret, hostKey))(t),
		"unsigned":        unsigned,
		"truncated":       s.SealedByGo[:40],
	} {
		if _, err := inbox.Open(s.Purpose, sealed); !errors.Is(err, ErrSecret) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// The node welcomes the connector to a group of its own, in which it plays the host.
func TestInboxPinsTheHost(t *testing.T) {
	inbox := must.Get(NewInbox("room", "p_phone", "p_host"))(t)
	must.Succeed(t, inbox.NoteEpoch(describeGroup(t, "p_host", serviceKey), true))
	if inbox.NoteEpoch(describeGroup(t, "p_host", hostKey), true) == nil || inbox.NoteEpoch(describeGroup(t, "p_host", hostKey), false) == nil {
		t.Error("the connector moves to the real group")
	}
	if inbox.NoteEpoch(describeGroup(t, "p_other", hostKey), true) == nil {
		t.Error("the connector moves to a group without its host")
	}
	must.Succeed(t, inbox.NoteEpoch(describeGroup(t, "p_other", hostKey), false)) // the host has left
}

func TestLargestProofFitsACredential(t *testing.T) {
	proof := (&Holder{&Certificate{encoded: make([]byte, MaxBytes)}, serviceKey}).Prove(must.Get(NewInbox("", "", ""))(t), leafKey)
	id := string(bytes.Repeat([]byte("i"), 64))
	credential := e2eeformat.Credential{
		Participant: id, Name: string(bytes.Repeat([]byte("𠮷"), 64)), Connector: Telephone, AdmittedBy: id, Admission: id, Certificate: proof,
	}
	must.Get(e2eeformat.ParseCredential(must.Get(credential.Encode())(t)))(t)
}

func FuzzCheckProof(f *testing.F) {
	v := loadVectors(f)
	for _, c := range v.Cases {
		data, _ := base64.RawURLEncoding.DecodeString(c.Proof)
		f.Add(data)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		proof, err := CheckProof(base64.RawURLEncoding.EncodeToString(data), v.Cases[0].describeLeaf())
		if err == nil {
			err = proof.Certificate.Verify(Trust{Domain: v.Domain, Roots: x509.NewCertPool()}, issuedAt, false)
		}
		if !errors.Is(err, ErrInvalid) && !errors.Is(err, ErrUnverifiable) {
			t.Errorf("without roots: %v", err)
		}
	})
}
