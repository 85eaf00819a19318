package cascade

import (
	"bytes"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/feature/cluster/delta"
	"github.com/sotto-edge/sotto/internal/format/plain"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/probe"
)

// The names of the participants stand for their keys, beside which a real checkpoint has them. One
// participant's text becomes a guess of another's, and the size of the delta must not tell how close it is.
func TestRealDeltaDoesNotRevealAnotherParticipantsSecret(t *testing.T) {
	c := newCluster(t, 1)
	// The texts have no letter in common, so nothing matches by chance.
	names, wrongGuess := []string{"ABCDEFGHIJKL", "MNOPQRSTUVWX", "0123456789+="}, strings.Repeat("~", 48)
	var people []*probe.Participant
	for _, name := range names {
		people = append(people, c.join(strings.Repeat(name, 4), c.nodes[0], withE2EE, withoutVideo))
	}
	waitForMedia(t, 2, people...)
	meeting := c.ownerMeeting()
	meeting.Hold()
	checkpoint := must.Get(meeting.Export(t.Context(), sfu.Copy))(t)
	whole, parts := bytes.Clone(checkpoint.Expose()), checkpoint.Parts
	must.Succeed(t, meeting.Commit(t.Context(), checkpoint))

	base := delta.NewBase(whole, parts)
	for _, guesser := range people {
		measure := func(guess string) int {
			next := delta.NewBase(bytes.ReplaceAll(whole, []byte(guesser.Name), []byte(guess)), parts)
			return len(delta.Encode(&base, &next))
		}
		for _, victim := range people {
			if victim == guesser {
				continue
			}
			if near, far := measure(victim.Name), measure(wrongGuess); near != far {
				t.Errorf("%d bytes for a right guess, %d for a wrong one", near, far)
			}
		}
	}

	// Each participant owns an endpoint, a session and a member of the MLS group, and none of them has another's ID.
	owners := map[plain.Owner]bool{}
	for i, part := range parts[:len(parts)-1] {
		if part.Owner == (plain.Owner{}) {
			continue
		}
		owners[part.Owner] = true
		named := 0
		for _, p := range people {
			if bytes.Contains(whole[part.Start:parts[i+1].Start], []byte(p.Participant())) {
				named++
			}
		}
		if named != 1 {
			t.Errorf("the part of %c %s names %d participants", part.Owner.Kind, part.Owner.ID, named)
		}
	}
	if len(owners) != 3*len(people) {
		t.Errorf("the parts have %d owners: %v", len(owners), owners)
	}
}
