package insight

import (
	"testing"

	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/control/health"
)

const gib = 1 << 30

func TestAdviceComesBeforeALimit(t *testing.T) {
	for _, c := range []struct {
		bytes, limit int64
		want         health.Kind
	}{{gib, 0, ""}, {39 * gib, 50 * gib, ""}, {41 * gib, 50 * gib, health.StorageLow}, {50*gib - 1000, 50 * gib, health.StorageFull}, {0, 1, health.StorageFull}, {0, 1 << 20, ""}} {
		if got := classifyUse(c.bytes, c.limit); got != c.want {
			t.Errorf("%d of %d: %q, want %q", c.bytes, c.limit, got, c.want)
		}
	}
}

func TestAdviceComesBeforeAFullDisk(t *testing.T) {
	for _, c := range [][3]int64{{2 * gib, 20 * gib, 1}, {4 * gib, 20 * gib, 0}, {100 * gib, 4000 * gib, 0}, {19 * gib, 4000 * gib, 1}} {
		if got := (&stores{cfg: new(Config)}).listFindings([]adminops.DiskUse{{FreeBytes: c[0], TotalBytes: c[1]}}); int64(len(got)) != c[2] {
			t.Errorf("%d of %d free: %v", c[0], c[1], got)
		}
	}
}
