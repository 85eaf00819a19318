package signaling

import (
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/sfu"
)

func TestWipeAffectsOnlyItsCheckpoint(t *testing.T) {
	m := &Meeting{room: &room{id: "room"}}
	assemble := func(keys []byte) Checkpoint {
		c, err := m.assembleCheckpoint(&export{sessions: 3}, sfu.NewHandover(keys))
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	keys := []byte("keys")
	first := assemble(keys)
	if first.Wipe(); slices.Max(keys) != 0 || slices.Max(first.Expose()) != 0 {
		t.Error("the keys were not zeroized")
	}
	second := assemble([]byte("next"))
	if first.Wipe(); second.Sessions() != 3 {
		t.Error("a repeated Wipe damaged a later checkpoint")
	}
}
