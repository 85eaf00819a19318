package regular

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/backup"
)

// maxDepartures bounds Status.Departures, and so the number of rotated disks that it covers.
const maxDepartures = 16

// departure is the step from one full backup to the next, in Unix seconds. A disk that has the first but not
// the second was away meanwhile, so it has no backup of this machine after last. Unlike a gap, that also holds
// for times at which the machine has made backups elsewhere.
type departure struct{ base, last, next int64 }

type departures []departure

// parseDepartures returns none for an invalid text.
func parseDepartures(text string) (list departures) {
	for field := range strings.FieldsSeq(text) {
		var d departure
		if _, err := fmt.Sscanf(field, "%d/%d/%d", &d.base, &d.last, &d.next); err != nil {
			return nil
		}
		list = append(list, d)
	}
	return list
}

func (list departures) format() string {
	fields := make([]string, len(list))
	for i, d := range list {
		fields[i] = fmt.Sprintf("%d/%d/%d", d.base, d.last, d.next)
	}
	return strings.Join(fields, " ")
}

// resolve returns the departures from other disks, and the period in which this machine has not written to
// the disk that has the names. The period is empty unless that disk has just returned.
func (list departures) resolve(names []backup.Name) (others departures, away gaps) {
	hasFull := func(made int64) bool {
		return slices.ContainsFunc(names, func(n backup.Name) bool { return n.On.IsZero() && n.Made.Unix() == made })
	}
	for _, d := range list {
		switch {
		case !hasFull(d.base):
			others = append(others, d)
		case hasFull(d.next):
			away = nil
		default:
			away = gaps{{d.last, endOfTime}}
		}
	}
	return others, away
}

// recordDeparture notes a backup that was stored, before the status names it. newest is the latest time of
// any attempt before it.
func (k *Keeper) recordDeparture(name backup.Name, newest time.Time) {
	previous, found := backup.ParseName(k.status.File)
	if k.cfg.RecordRewind == nil || !found || !name.On.IsZero() {
		return
	}
	list := append(parseDepartures(k.status.Departures), departure{previous.Full().Made.Unix(), newest.Unix(), name.Made.Unix()})
	k.status.Departures = list[max(0, len(list)-maxDepartures):].format()
}
