package library

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/sfu/record"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

// addRooms writes and registers one recording in each room from first to last.
func (n *testNode) addRooms(first, last int) {
	for i := first; i <= last; i++ {
		writePart(n.cluster.T, n.cfg.Directory, i, record.Manifest{Conference: fmt.Sprint("room", i), By: "p_ann"}, false)
	}
	earlier := time.Now().Add(-time.Hour + time.Duration(last)*time.Second)
	must.Succeed(n.cluster, os.Chtimes(n.cfg.Directory, earlier, earlier))
	must.Succeed(n.cluster, n.inventory.scan(n.cluster.Context(), true))
}

func TestWorkDoesNotGrowWithOtherRecordings(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		_, a, b := newTestCluster(t, e, nil)
		b.addRooms(1, 1)
		writePart(t, a.cfg.Directory, 0, record.Manifest{Conference: "running", State: record.StateRecording}, false)
		ctx := t.Context()
		actions := map[string]func(){
			"find one":      func() { must.Get(a.FindRecording(ctx, formatID(2)))(t) },
			"list a room":   func() { must.Get(a.ListRecordings(ctx, admin.RecordingQuery{Room: "room2"}))(t) },
			"list a page":   func() { must.Get(a.ListRecordings(ctx, admin.RecordingQuery{Limit: 3}))(t) },
			"start another": func() { must.Succeed(t, a.inventory.scanRoom(ctx, "room2")) },
			"follow one":    func() { must.Succeed(t, a.inventory.scan(ctx, false)) },
		}
		a.addRooms(2, 10)
		few := map[string]float64{}
		for name, action := range actions {
			few[name] = testing.AllocsPerRun(3, action)
		}
		a.addRooms(11, 59)
		for name, action := range actions {
			if many := testing.AllocsPerRun(3, action); many > few[name]+40 {
				t.Errorf("%s: %.0f allocations among 11 recordings, and %.0f among 60", name, few[name], many)
			}
		}
	})
}

func TestPageIsTheStartOfTheWholeList(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		_, a, b := newTestCluster(t, e, nil)
		a.addRooms(1, 6)
		for i := 7; i <= 11; i++ { // one recording
			writePart(t, b.cfg.Directory, i, record.Manifest{Conference: "room2", Continues: &record.Continuation{ID: formatID(i - 1)}}, false)
		}
		b.addRooms(12, 14)
		must.Succeed(t, os.RemoveAll(filepath.Join(b.cfg.Directory, formatID(13))))
		writePart(t, a.cfg.Directory, 15, record.Manifest{Conference: "unregistered"}, false)
		list := func(limit int) (ids []string) {
			for _, r := range must.Get(a.ListRecordings(t.Context(), admin.RecordingQuery{Limit: limit}))(t) {
				ids = append(ids, fmt.Sprint(r.ID, " ", len(r.Parts)))
			}
			return ids
		}
		for limit := 1; limit <= 11; limit++ {
			if page, all := list(limit), list(0); len(all) != 10 || !slices.Equal(page, all[:min(limit, len(all))]) {
				t.Errorf("limit %d: got %v of %v", limit, page, all)
			}
		}
	})
}

func TestStartDoesNotRegisterRecordingsAgain(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		c, a, _ := newTestCluster(t, e, nil)
		a.addRooms(1, 3)
		before := c.db.Stats().Updates
		must.Succeed(t, newInventory(a.Library).scan(t.Context(), true))
		if writes := c.db.Stats().Updates - before; writes != 0 {
			t.Errorf("got %d write transactions, want none", writes)
		}
	})
}
