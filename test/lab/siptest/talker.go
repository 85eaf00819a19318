package siptest

import (
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// Talker is a scripted caller in a meeting that sends PhoneTone.
type Talker struct {
	*Line
	ID string // of its first participant session
}

// AddTalkerTrunk makes loopback a trunk, which a Line needs because it is asymmetric.
func AddTalkerTrunk(t testing.TB, node *lab.Node) {
	t.Helper()
	must.Eventually(t, func() error {
		_, err := node.Ctl(t.Context(), "sip", "trunks", "set", "talkers", "networks=127.0.0.1")
		return err
	})
}

// DialTalker places a call from that trunk, which the host admits if it arrives in the waiting room.
func (h *Host) DialTalker(t testing.TB, a *Appliance, m Meeting) Talker {
	t.Helper()
	before, script, talker := h.Roster(), a.NewScript(t, m.Code, "tcp"), Talker{Line: NewLine(t)}
	talker.Connect(script.Expect(t, 200, "INVITE", talker.SDP(true)).Body)
	script.Ack(t, "")
	talker.PlayTone(3 * time.Minute)
	admitted := false
	must.WaitFor(t, "the caller in the roster", func() bool {
		if waiting := h.Waiting(); len(waiting) > 0 && !admitted {
			admitted = true
			must.Succeed(t, client.AdmitTelephones(t.Context(), h.Client, waiting[0].Knock))
		}
		for _, p := range h.Roster() {
			if p.Telephone && !slices.ContainsFunc(before, func(old wire.Participant) bool { return old.ID == p.ID }) {
				talker.ID = p.ID
			}
		}
		return talker.ID != ""
	})
	return talker
}

// AwaitTalkers waits until the host hears each talker on its own track, and each hears the host.
func (h *Host) AwaitTalkers(t testing.TB, talkers ...Talker) {
	t.Helper()
	for _, talker := range talkers {
		h.Heard(talker.ID).AwaitTones(t, []int{PhoneTone}, nil)
		talker.Heard().AwaitTones(t, []int{HostTone}, nil)
	}
}
