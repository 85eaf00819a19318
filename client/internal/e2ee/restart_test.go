package e2ee

import (
	"testing"

	"github.com/sotto-edge/sotto/signaling/wire"
)

// After the restart of a large group, a member can wait longer for its Welcome than the grace lasts.
func TestDepartedMemberIsHiddenOnlyWhileItsKeyIsInUse(t *testing.T) {
	for sendEpoch, want := range map[int64][]AlarmKind{1: {AlarmHidden}, 2: nil} {
		withMeeting(t, func(t *testing.T, n *node, ann, _ *peer) {
			n.roster, n.peers = n.roster[:1], n.peers[:1]
			ann.Handle(&wire.Left{Participant: "ben", Reason: wire.LeftLeave})
			ann.Handle(&wire.E2EEExcluded{Reason: wire.ResetRestart})
			n.announce(wire.EncryptionRequired, sendEpoch)
			n.wait(2 * rosterGrace)
			if ann.expectAlarms(want...); ann.encrypt() != nil {
				t.Error("sends with a key that the departed member holds")
			}
		})
	}
}
