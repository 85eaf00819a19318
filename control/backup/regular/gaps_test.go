package regular

import (
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/backup"
)

func FuzzStatusPeriods(f *testing.F) {
	f.Add("10/20 30/253402300799", int64(15))
	f.Add("10/20/30 30/40/50", int64(10))
	f.Fuzz(func(t *testing.T, text string, made int64) {
		list := parseGaps(text).split(time.Unix(made, 0), time.Hour)
		if again := parseGaps(list.format()); !slices.Equal(again, list) {
			t.Errorf("the gaps %v became %v", list, again)
		}
		others, _ := parseDepartures(text).resolve([]backup.Name{{Made: time.Unix(made, 0)}})
		if again := parseDepartures(others.format()); !slices.Equal(again, others) {
			t.Errorf("the departures %v became %v", others, again)
		}
	})
}
