package hub

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/sotto-edge/sotto/client/messaging/wire"
)

func TestLargeDeliveriesNameOnlyConnectedAccounts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var members []string
		for i := range wire.MaxMembers {
			members = append(members, fmt.Sprint("u_", i))
		}
		h, backlog := New(), &peer{}
		h.peers["b"] = backlog
		receive := func(body string) {
			if err := (Peers{Hub: h}).Receive("b", []byte(body)); err != nil {
				t.Fatal(err)
			}
		}
		receive(`{"resync": true, "presence": {"u_1": "away"}}`)
		h.Publish(members, wire.Event{Type: wire.TypeSpace})
		receive(`{"presence": {"u_1": "active", "u_2": "away"}}`)
		var got []string
		for _, d := range backlog.pending.Deliveries {
			got = append(got, fmt.Sprintf("%s %s", d.Recipients, d.Frame))
		}
		if want := []string{`[u_1] {"type":"space"}`, `[u_2] {"type":"resync"}`}; !slices.Equal(got, want) {
			t.Errorf("forwarded %.200q, want %q", got, want)
		}
	})
}
