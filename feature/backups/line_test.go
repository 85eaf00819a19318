package backups

import (
	"testing"

	"github.com/sotto-edge/sotto/control/lineage"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestNodesAgreeOnTheLatestLine(t *testing.T) {
	shared := store.Config{Database: storetest.Postgres.Fresh(t)}
	restored, survivor, joined := Target{Dir: t.TempDir(), Store: shared}, Target{Dir: t.TempDir(), Store: shared}, Target{Dir: t.TempDir(), Store: shared}
	parent := lineage.Begin("", atSecond(0), atSecond(1))
	want := lineage.Begin(parent.ID, atSecond(2), atSecond(3))
	must.Succeed(t, survivor.writeLine(parent), restored.writeLine(want))
	must.Get(survivor.loadLine(t.Context()))(t)
	for _, node := range []Target{restored, survivor, joined} {
		if got, stored := must.Get(node.loadLine(t.Context()))(t), must.Get(node.readLine())(t); got != want || stored != want {
			t.Errorf("got %+v and stored %+v, want %+v", got, stored, want)
		}
	}
}
