package messaging

import (
	"errors"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging/wire"
)

const testSpace = "00000000-0000-4000-8000-000000000001"

func TestDirectSpaceAtAThirdOrganizationIsRefused(t *testing.T) {
	space := newSpace(&Client{account: "u_alice@example.org"}, wire.Space{ID: testSpace, Domain: "example.net", Peer: "u_bob@example.org"})
	if _, err := space.Send(t.Context(), Draft{Text: "secret"}); !errors.Is(err, ErrForeignMember) {
		t.Errorf("got %v, want ErrForeignMember", err)
	}
}

func TestWatcherFollowsARestoredSpace(t *testing.T) {
	w := &Watcher{client: &Client{}, spaces: map[string]*followed{}, cursor: Cursor{testSpace: {Version: 90, Sequence: 70}}}
	if w.follow(wire.Space{ID: testSpace, Version: 80, Unreachable: true}, false); w.Cursor()[testSpace].Version != 90 {
		t.Error("the last known state of an unreachable space moved the cursor")
	}
	w.follow(wire.Space{ID: testSpace, Version: 9, Sequence: 7}, false)
	if err := w.handle(t.Context(), w.client, wire.Event{Type: wire.TypeMessage, Space: testSpace, Message: &wire.Message{Version: 10, Sequence: 8}}); err != nil {
		t.Fatal(err)
	}
	if len(w.pending) != 2 {
		t.Fatalf("got %d events, want one for the space and one for the message", len(w.pending))
	}
	if e, ok := w.pending[1].(*MessageEvent); !ok || !e.New {
		t.Errorf("got %+v, want a new message", w.pending[1])
	}
}

func TestMessageWithoutContentIsUnreadable(t *testing.T) {
	for deletedBy, want := range map[string]error{"": ErrUnreadable, wire.DeletedByPolicy: nil} {
		m, err := new(Space).newDecrypter().decrypt(t.Context(), wire.Message{Kind: wire.Text, Sender: "u_bob@example.org", DeletedBy: deletedBy})
		if err != nil || !errors.Is(m.Err, want) {
			t.Errorf("deleted by %q: got %v and %v, want %v", deletedBy, m.Err, err, want)
		}
	}
}
