package federation

import (
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

var hostedAtPeer = membership{"u_alice@example.org", "00000000-0000-4000-8000-000000000001"}

// openWithRoute returns a SQLite database in which example.net hosts one space of a local account.
func openWithRoute(t *testing.T) *store.Store {
	db := storetest.SQLite.Open(t, spaces.Domain, Domain)
	if err := (routes{db}).add(t.Context(), "example.net", []membership{hostedAtPeer}); err != nil {
		t.Fatal(err)
	}
	return db
}

func TestNewSpaceCannotHideAForeignOne(t *testing.T) {
	admit := func(*store.Tx, wire.Space, string, string) error { return nil }
	local := spaces.New(spaces.Config{Database: openWithRoute(t), CheckMember: GuardSpaceIDs(admit)}).Spaces
	if _, err := local.Create(t.Context(), "u_bob@example.org", wire.NewSpace{ID: hostedAtPeer.Space, Kind: wire.Group}); !hasCode(err, wire.CodeNotFound) {
		t.Errorf("with the foreign ID: got %v, want not_found", err)
	}
	if _, err := local.Create(t.Context(), "u_bob@example.org", wire.NewSpace{ID: "00000000-0000-4000-8000-000000000002", Kind: wire.Group}); err != nil {
		t.Error(err)
	}
}

type eventCounter int

func (c *eventCounter) Publish([]string, wire.Event) { *c++ }

func TestEventBeyondTheClientsFrameLimitIsDropped(t *testing.T) {
	var published eventCounter
	s := New(Config{Domain: "example.org", Peers: map[string]string{"example.net": ""}, Database: openWithRoute(t), Clients: &published})
	for _, sender := range []string{"u_carol@example.net", strings.Repeat("x", 1<<20)} {
		event := wire.Event{Type: wire.TypeMessage, Space: hostedAtPeer.Space, Message: &wire.Message{Sender: sender}}
		if err := s.deliver(t.Context(), s.peers["example.net"], delivery{[]string{hostedAtPeer.Account}, event}); err != nil {
			t.Fatal(err)
		}
	}
	if published != 1 {
		t.Errorf("%d events were published, want only the small one", published)
	}
}
