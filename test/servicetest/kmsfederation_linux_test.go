package servicetest

import (
	"bytes"
	"crypto"
	"crypto/aes"
	"crypto/cipher"
	"encoding/pem"
	"errors"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	client "github.com/sotto-edge/sotto/client/kms"
	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/kms/door"
	"github.com/sotto-edge/sotto/kms/known"
	"github.com/sotto-edge/sotto/kms/relay"
	"github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// organization is a KMS behind the relay of an appliance.
type organization struct {
	*kmsLab
	relayURL string
}

// federate starts the KMSs of organizations that are each other's peers.
func federate(t *testing.T, domains ...string) []*organization {
	t.Helper()
	var all []*organization
	var certificates bytes.Buffer
	for _, domain := range domains {
		o := &organization{kmsLab: newKMSLab(t)}
		o.domain = domain
		if err := os.MkdirAll(o.data, 0o700); err != nil {
			t.Fatal(err)
		}
		if _, _, err := known.Certificate(known.Config{Dir: o.data, Domain: domain}); err != nil {
			t.Fatal(err)
		}
		text, err := os.ReadFile(known.CertificateFile(o.data))
		if err != nil {
			t.Fatal(err)
		}
		certificates.Write(text)
		r := relay.New(relay.Config{})
		r.Beside(domain, door.Dial(datadir.KMSSocket(o.data)))
		web := httptest.NewTLSServer(r)
		t.Cleanup(web.Close)
		t.Cleanup(r.Close)
		certificates.Write(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: web.Certificate().Raw}))
		o.relayURL = strings.Replace(web.URL, "https", "wss", 1)
		all = append(all, o)
	}
	peers := lab.WriteFile(t, "peers.pem", certificates.String())
	for _, o := range all {
		o.flags = []string{"-peers", peers}
		for _, other := range all {
			if other != o {
				o.flags = append(o.flags, "-peer", other.domain+"="+other.relayURL)
			}
		}
		o.start()
		t.Cleanup(o.stop)
	}
	return all
}

// connectAsPeer returns a client of this KMS that has the credentials of another organization's.
func (o *organization) connectAsPeer(other *organization) *client.Client {
	o.t.Helper()
	roots, err := certfile.LoadPool(known.CertificateFile(o.data))
	if err != nil {
		o.t.Fatal(err)
	}
	c, err := client.New(client.Config{Domain: o.domain, Roots: roots, Dial: o.dialSocket, Client: other.domain, Certificate: func() ([][]byte, crypto.Signer, error) {
		return known.Certificate(known.Config{Dir: other.data, Domain: other.domain})
	}})
	if err != nil {
		o.t.Fatal(err)
	}
	o.t.Cleanup(func() { _ = c.Close() })
	return c
}

// newAEAD returns the cipher of a key.
func newAEAD(t *testing.T, k wire.Key) cipher.AEAD {
	t.Helper()
	block, err := aes.NewCipher(k.Material.Expose())
	if err != nil {
		t.Fatal(err)
	}
	gcm, err := cipher.NewGCM(block)
	if err != nil {
		t.Fatal(err)
	}
	return gcm
}

// A key of A reaches Bob, and no other user, through the KMS of B (F2, F3, F4). After Bob's
// removal, A refuses the key at once, and B as soon as A has notified it.
func TestTwoOrganisations(t *testing.T) {
	t.Parallel()
	both := federate(t, "a.example", "b.example")
	a, b := both[0], both[1]
	alice, bob, mallory := a.newClient("u_alice", a.dialSocket), b.newClient("u_bob", b.dialSocket), b.newClient("u_mallory", b.dialSocket)
	a.awaitReady(alice)
	b.awaitReady(bob)
	ctx := t.Context()
	space, err := alice.CreateResource(ctx, wire.NewResource{AuthIDs: []string{"u_bob@b.example"}, Count: 1})
	if err != nil {
		t.Fatal(err)
	}
	ofAlice, err := fetchKey(t, alice, space.Current)
	if err != nil {
		t.Fatal(err)
	}
	ofBob, err := fetchKey(t, bob, space.Current)
	if err != nil {
		t.Fatal(err)
	}
	nonce := make([]byte, 12)
	if text, err := newAEAD(t, ofAlice).Open(nil, nonce, newAEAD(t, ofBob).Seal(nil, nonce, []byte("from Bob"), nil), nil); err != nil || string(text) != "from Bob" {
		t.Errorf("Alice reads %q, %v", text, err)
	}
	if _, err := fetchKey(t, mallory, space.Current); !errors.Is(err, errForbidden) {
		t.Errorf("Mallory at B: %v", err)
	}
	asB := a.connectAsPeer(b)
	for _, user := range []string{"u_alice@a.example", "u_alice", "u_bob@c.example"} {
		if _, err := appliancelab.RetryUnavailable(t.Context(), func() (wire.Key, error) { return asB.KeyFor(ctx, user, space.Current) }); !errors.Is(err, errForbidden) {
			t.Errorf("B asks for %s: %v", user, err)
		}
	}

	for range 2 { // B caches the key at the second request, when it is subscribed to changes
		if _, err := fetchKey(t, bob, space.Current); err != nil {
			t.Fatal(err)
		}
	}
	for _, in := range space.Authorizations {
		if in.AuthID != "u_bob@b.example" {
			continue
		}
		if _, err := alice.Deauthorize(ctx, in.URI); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := appliancelab.RetryUnavailable(t.Context(), func() (wire.Key, error) { return asB.KeyFor(ctx, "u_bob", space.Current) }); !errors.Is(err, errForbidden) {
		t.Errorf("A gives a removed user the key: %v", err)
	}
	removed := time.Now()
	must.WaitFor(t, "B to refuse, too", func() bool { _, err := fetchKey(t, bob, space.Current); return errors.Is(err, errForbidden) })
	t.Logf("B refuses %v after the removal", time.Since(removed).Round(time.Millisecond))
	if _, err := fetchKey(t, alice, space.Current); err != nil {
		t.Errorf("Alice: %v", err)
	}
}
