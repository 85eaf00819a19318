package servicetest

import (
	"encoding/json"
	"errors"
	"net/http"
	"testing"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// Row ME3.
func TestGoClientVerifiesMembers(t *testing.T) {
	t.Parallel()
	l := startIdentity(t)
	alice := l.newDevice(t)
	session, err := alice.SignUp(t.Context(), wire.SignUp{Email: "alice@" + l.domain, Name: "Alice", Password: appliancelab.Password, Code: l.claim})
	if err != nil {
		t.Fatal(err)
	}
	var meeting struct{ Room string }
	must.WaitFor(t, "the appliance to follow the identity service", func() bool { // the appliance has the service's keys
		status, body := l.post(t, alice, "/api/v1/meetings", "{}")
		return status < 300 && json.Unmarshal([]byte(body), &meeting) == nil
	})
	join := func(account *client.Account) *client.Client {
		t.Helper()
		c, err := client.Join(t.Context(), client.Config{
			URL: l.URL, TLS: l.HTTP.Transport.(*http.Transport).TLSClientConfig, Room: meeting.Room, Name: "Alice", E2EE: client.E2EEPreferred, Account: account,
		})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = c.Close() })
		return c
	}
	l.newDevice(t) // another device key
	holder := join(&client.Account{Key: l.keys[0], Attestation: session.Attestation})
	observer := client.EncryptionOf(join(nil))
	guest := join(nil)
	otherDevice := join(&client.Account{Key: l.keys[1], Attestation: session.Attestation})
	must.WaitFor(t, "four members", func() bool { return len(observer.Status().Members) == 4 })

	service := &identity.Sealed{Domain: l.domain, Roots: l.roots, Dial: l.Site().NewDialer("identity", l.domain)}
	defer func() { _ = service.Close() }()
	want := client.VerifiedIdentity{Name: "Alice", Email: "alice@" + l.domain, Organization: l.domain}
	if got, err := observer.VerifyMember(t.Context(), service, holder.Participant()); err != nil || got != want {
		t.Errorf("the account holder: %+v, %v; want %+v", got, err, want)
	}
	if _, err := observer.VerifyMember(t.Context(), service, guest.Participant()); !errors.Is(err, client.ErrGuest) {
		t.Errorf("a guest with the same name: %v, want ErrGuest", err)
	}
	if _, err := observer.VerifyMember(t.Context(), service, otherDevice.Participant()); !errors.Is(err, client.ErrUnverified) {
		t.Errorf("another device with the attestation: %v, want ErrUnverified", err)
	}
}
