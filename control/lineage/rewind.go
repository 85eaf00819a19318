package lineage

import "time"

// Rewind describes backups of a line that their own machine has forgotten.
type Rewind struct {
	From      time.Time // of the last backup before them that it remembers
	Forgotten time.Time // of the newest one
	Resumed   time.Time // of the first backup after them that it remembers; zero: it has made none
	Noticed   time.Time
}

// FindEnd returns the end of the period whose changes are lost. A slow clock does not shorten it.
func (r Rewind) FindEnd() time.Time {
	if !r.Resumed.IsZero() {
		return r.Resumed
	}
	return pickLater(r.Noticed, r.Forgotten.Add(time.Second))
}

// BeginLine returns the line that continues a parent without its forgotten backups.
func (r Rewind) BeginLine(parent Line) Line {
	line := Begin(parent.ID, r.From, pickLater(pickLater(r.Noticed, r.Forgotten), parent.Began.Add(time.Second)))
	line.Rewound, line.Resumed = true, r.Resumed
	return line
}

// Inherits reports whether the line continues the backup that its parent made at a time.
func (l Line) Inherits(made time.Time) bool {
	return !made.After(l.From) || !l.Resumed.IsZero() && !made.Before(l.Resumed) && !made.After(l.Began)
}

func pickLater(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
