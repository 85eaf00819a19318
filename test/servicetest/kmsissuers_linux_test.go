package servicetest

import (
	"context"
	"crypto/ed25519"
	"errors"
	"net/http"
	"path/filepath"
	"testing"

	account "github.com/sotto-edge/sotto/client/identity"
	client "github.com/sotto-edge/sotto/client/kms"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// Only the KMS token of a session gives access to keys. A device that is signed out loses access at
// once, although its token has not expired (rows TD6, TD7, I10).
func TestLeaver(t *testing.T) {
	t.Parallel()
	people := startIdentity(t)
	l := newKMSLab(t)
	l.issuersFile, l.flags = "", []string{"-identity", filepath.Join(datadir.IdentitySockets(datadir.Identity(people.DataDir)), datadir.IdentitySocket)}
	l.start()
	defer l.stop()

	// at signs a device in, and returns a function that connects it to the KMS with a token of its
	// session.
	at := func(sign func(*account.Client) (wire.Session, error)) (*account.Client, func(of func(wire.Session) string) *client.Client) {
		_, key, err := ed25519.GenerateKey(nil)
		if err != nil {
			t.Fatal(err)
		}
		d := people.newDeviceWithKey(t, key)
		s, err := sign(d)
		if err != nil {
			t.Fatal(err)
		}
		return d, func(of func(wire.Session) string) *client.Client {
			c, err := client.New(client.Config{
				Domain: l.domain, Roots: l.awaitRoots(), Dial: l.dialSocket, Client: "test", Key: key, Token: func(context.Context) (string, error) { return of(s), nil },
			})
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = c.Close() })
			return c
		}
	}
	forKeys := func(s wire.Session) string { return s.KMSToken }
	alice, keys := at(func(d *account.Client) (wire.Session, error) {
		return d.SignUp(t.Context(), wire.SignUp{Email: "alice@example.org", Name: "Alice", Password: appliancelab.Password, Code: people.claim})
	})
	lost, lostKeys := at(func(d *account.Client) (wire.Session, error) {
		return d.SignIn(t.Context(), wire.SignIn{Email: "alice@example.org", Password: appliancelab.Password})
	})
	here, there := keys(forKeys), lostKeys(forKeys)
	l.awaitReady(here)
	if err := there.Ping(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := keys(func(s wire.Session) string { return s.CloudToken }).Ping(t.Context()); !errors.Is(err, errUnauthorized) {
		t.Errorf("the token for the cloud: %v", err)
	}

	s, err := lost.Session(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if err := alice.Do(t.Context(), http.MethodDelete, "/v1/devices/"+s.Device.ID, nil, nil); err != nil {
		t.Fatal(err)
	}
	must.WaitFor(t, "the lost device to be refused", func() bool { return errors.Is(there.Ping(t.Context()), errUnauthorized) })
	if err := here.Ping(t.Context()); err != nil {
		t.Errorf("the other device: %v", err)
	}
}
