package directory

import (
	"context"
	"slices"
	"time"
)

const attendanceInterval = time.Second

// attendance says whether a meeting has a connected participant. It is empty in a cluster of one region,
// and for a meeting that has just started or arrived.
type attendance string

const (
	attended attendance = "attended"
	deserted attendance = "deserted"
)

// yieldsTo reports whether a meeting gives way to another instance in its room. The newer one prevails,
// unless it is known to be deserted and the other to be attended. Both owners thus reach the same result.
func (a announcement) yieldsTo(other announcement) bool {
	if a.Attendance == deserted && other.Attendance == attended || a.Attendance == attended && other.Attendance == deserted {
		return a.Attendance == deserted
	}
	return a.Instance < other.Instance
}

// announceAttendance publishes the changes of attendance in this node's meetings.
func (d *Directory) announceAttendance(context.Context) {
	if d.cfg.IsAttended == nil || !d.HasOtherRegion() {
		return
	}
	for _, a := range d.table.listOwned() {
		current := deserted
		if d.cfg.IsAttended(a.Room) {
			current = attended
		}
		if current != a.Attendance && d.table.replaceAttendance(a, current) {
			d.resolveConflict(a.Room)
		}
	}
}

func (t *table) listOwned() (owned []announcement) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, claims := range t.claims {
		for _, c := range claims {
			if c.node == t.self && c.State == stateOwned {
				owned = append(owned, c.announcement)
			}
		}
	}
	return owned
}

// replaceAttendance announces a meeting of this node again, and reports false if it has changed meanwhile.
func (t *table) replaceAttendance(a announcement, current attendance) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !slices.Contains(t.claims[a.Room], claim{announcement: a, node: t.self}) {
		return false
	}
	a.Attendance = current
	return t.publishOwn(a)
}
