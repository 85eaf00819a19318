package servicetest

import (
	"errors"
	"path/filepath"
	"testing"

	client "github.com/sotto-edge/sotto/client/kms"
	"github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// addIndexer has two officers create a service account of the type index. It returns the service's
// client, and a function with which the officers consent to that type.
func (l *kmsLab) addIndexer() (indexer *client.Client, consent func()) {
	l.t.Helper()
	olga, otto, file := l.addOfficer("olga"), l.addOfficer("otto"), filepath.Join(l.t.TempDir(), "key")
	output := l.expectOps(0, "another officer", "services", "add", "svc-index", "-type", "index", "-key-file", file, olga)
	l.expectOps(0, "", "services", "agree", "svc-index", agreeCommand.FindStringSubmatch(output)[1], otto)
	return l.newServiceClient("svc-index", "index", file), func() {
		l.expectOps(0, "another officer", "consent", "index", "on", olga)
		l.expectOps(0, "now have key access", "consent", "index", "on", otto)
	}
}

// Row P6: in a space with a guest, only the consent of the owning organization releases a key, and
// only to its own service.
func TestOwningOrganizationDecidesOnConsent(t *testing.T) {
	t.Parallel()
	both := federate(t, "a.example", "b.example")
	home, other := both[0], both[1]
	alice, bob := home.newClient("u_alice", home.dialSocket), other.newClient("u_bob", other.dialSocket)
	home.awaitReady(alice)
	other.awaitReady(bob)
	shared := must.Get(alice.CreateResource(t.Context(), wire.NewResource{AuthIDs: []string{"u_bob@b.example"}, Count: 1}))(t)
	local := must.Get(bob.CreateResource(t.Context(), wire.NewResource{Count: 1}))(t)
	for range 2 { // the guest's KMS caches the key at the second request
		must.Get(fetchKey(t, bob, shared.Current))(t)
	}
	homeIndexer, consentAtHome := home.addIndexer()
	otherIndexer, consentAtOther := other.addIndexer()
	expectRefusal := func(who string, service *client.Client) {
		t.Helper()
		if _, err := fetchKey(t, service, shared.Current); !errors.Is(err, errForbidden) {
			t.Errorf("%s: got %v, want a refusal", who, err)
		}
	}

	consentAtOther()
	must.Get(fetchKey(t, otherIndexer, local.Current))(t)
	expectRefusal("the owner's service, with the guest's consent", homeIndexer)
	expectRefusal("the guest's service, with the guest's consent", otherIndexer)

	consentAtHome()
	must.Get(fetchKey(t, homeIndexer, shared.Current))(t)
	expectRefusal("the guest's service, with the consent of both", otherIndexer)
}
