package member

import (
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/feature/cluster/node"
)

func TestPromotionWarnsOfSilentWitness(t *testing.T) {
	silent := []node.Info{{ID: "stopped"}, {ID: "w1", WitnessOnly: true}, {ID: "w2", WitnessOnly: true}}
	if got := describeSilentWitnesses(silent, []string{"w1"}); len(got) != 1 || !strings.Contains(got[0], "node w2 ") {
		t.Errorf("got %q, want one warning about w2", got)
	}
}
