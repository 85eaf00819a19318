package clienttest

import (
	"context"
	"maps"
	"testing"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func awaitParticipants(t *testing.T, m *member, want map[string]client.Presence) {
	t.Helper()
	must.WaitFor(t, "the participant list", func() bool {
		got := map[string]client.Presence{}
		for _, row := range client.EncryptionOf(m.Client).Participants() {
			if row.KeyHolder == nil || (row.Entry != nil) != (row.KeyHolder.Presence == client.PresenceHere) {
				return false
			}
			got[row.Name] = row.KeyHolder.Presence
		}
		return maps.Equal(got, want)
	})
}

// Row ME8.
func TestKeyHoldersInOtherBreakoutRoomsAreListed(t *testing.T) {
	t.Parallel()
	const here, elsewhere = client.PresenceHere, client.PresenceElsewhere
	m := newMeeting(t)
	host, ann := m.join("Host", with(m.host, encrypted)), m.join("Ann", encrypted)
	awaitGroup(t, host, ann)
	callWithTimeout(t, "open breakout rooms", func(ctx context.Context) error {
		return host.OpenBreakouts(ctx, 0, wire.BreakoutPlan{Name: "One", Participants: []string{ann.Participant()}})
	})
	awaitParticipants(t, ann, map[string]client.Presence{"Host": elsewhere, "Ann": here})

	// Ann gets no joined event for Bob.
	bob := m.join("Bob", encrypted)
	event(ann, func(e *client.KeyHoldersAdded) bool { return len(e.Holders) == 1 && e.Holders[0].Name == "Bob" })
	awaitParticipants(t, ann, map[string]client.Presence{"Host": elsewhere, "Ann": here, "Bob": elsewhere})
	awaitParticipants(t, bob, map[string]client.Presence{"Host": here, "Ann": elsewhere, "Bob": here})
	if roster := ann.Roster(); len(roster) != 1 {
		t.Errorf("the roster of the breakout room: %+v", roster)
	}

	callWithTimeout(t, "close breakout rooms", func(ctx context.Context) error { return host.CloseBreakouts(ctx, 0) })
	awaitParticipants(t, ann, map[string]client.Presence{"Host": here, "Ann": here, "Bob": here})
	bob.Close()
	for _, p := range []*member{host, ann} {
		awaitParticipants(t, p, map[string]client.Presence{"Host": here, "Ann": here})
		if status := p.encryption(); len(status.AlarmCounts) > 0 || status.Restarts > 0 {
			t.Errorf("an honest server caused %+v", status)
		}
	}
}
