package sdp_test

import (
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling/sdp"
)

// Firefox needs the standby first in an offer, and ffmpeg tries only the first candidate of an answer.
func TestCandidateOrder(t *testing.T) {
	o := sfu.Offer{
		ICE:      sfu.ICEParams{Candidates: []sfu.Candidate{{Foundation: "owner", Priority: 1}, {Foundation: "standby", Priority: 2}}},
		Sections: []sfu.Section{{MID: "0", Kind: sfu.Audio}},
	}
	for first, text := range map[string]string{"standby": sdp.WriteOffer(o), "owner": sdp.WriteAnswer(o, nil)} {
		if _, candidates, _ := strings.Cut(text, "a=candidate:"); !strings.HasPrefix(candidates, first) {
			t.Errorf("the %s is not first in:\n%s", first, text)
		}
	}
}
