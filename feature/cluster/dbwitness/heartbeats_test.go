package dbwitness

import (
	"maps"
	"testing"

	"github.com/sotto-edge/sotto/feature/cluster/directory"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestReportsCarryHeartbeats(t *testing.T) {
	forEachConnectionType(t, func(t *testing.T, database string) {
		storetest.Open(t, database, directory.Domain)
		a, b := startWitness(t, database, "a"), startWitness(t, database, "b")
		want := map[node.ID]int64{}
		for i, w := range []*Witness{a, b, a, b} {
			beat := int64(1<<60 + i)
			want[w.cfg.Self.ID] = beat
			var got map[node.ID]int64
			must.Eventually(t, func() (err error) {
				got, err = w.ExchangeHeartbeats(t.Context(), beat)
				return err
			})
			if !maps.Equal(got, want) {
				t.Errorf("exchange %d: %v, want %v", i, got, want)
			}
		}
	})
}
