package clienttest

import (
	"context"
	"errors"
	"testing"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// C10: the host role is handed over, and the new host ends the meeting.
func TestHandOverAndEndMeeting(t *testing.T) {
	t.Parallel()
	m := newMeeting(t)
	host, next := m.join("Host", m.host), m.join("Next", nil)
	guest := m.join("Guest", func(cfg *client.Config) { cfg.Rejoin = true })
	if err := client.EndMeeting(t.Context(), next.Client); !errors.Is(err, &wire.Error{Code: wire.Forbidden}) {
		t.Errorf("a participant ends the meeting: %v", err)
	}
	if err := client.HandOverAndLeave(t.Context(), host.Client, "p_absent"); !errors.Is(err, &wire.Error{Code: wire.NotFound}) {
		t.Errorf("handing over to an unknown participant: %v", err)
	}
	callWithTimeout(t, "hand over", func(ctx context.Context) error { return client.HandOverAndLeave(ctx, host.Client, next.Participant()) })
	event[*wire.Left](next, nil)
	callWithTimeout(t, "end the meeting", func(ctx context.Context) error { return client.EndMeeting(ctx, next.Client) })
	must.WaitFor(t, "the end of the guest's session", func() bool { return guest.Err() != nil })
	if err := guest.Err(); !errors.Is(err, client.ErrEnded) || !errors.Is(err, client.ErrRemoved) {
		t.Errorf("the guest ended with %v", err)
	}
	if later := m.join("Later", nil); len(later.Roster()) != 1 {
		t.Errorf("roster of the next meeting: %+v", later.Roster())
	}
}
