package gossip

import (
	"testing"
	"time"
)

func TestOnlySmallLoadChangesWait(t *testing.T) {
	last := announcement{fullProcess(), time.Now()}
	for name, c := range map[string]struct {
		change func(*process)
		age    time.Duration
		want   bool
	}{
		"small change": {func(p *process) { p.Load.CPU += 0.04 }, time.Second, false},
		"large change": {func(p *process) { p.Load.CPU -= 0.06 }, time.Second, true},
		"session":      {func(p *process) { p.Load.Sessions++ }, time.Second, true},
		"overload":     {func(p *process) { p.Load.Overload = 0 }, time.Second, true},
		"age":          {func(*process) {}, maxAnnouncementAge, true},
	} {
		current := last.process
		c.change(&current)
		if got := last.isOutdated(current, last.at.Add(c.age)); got != c.want {
			t.Errorf("%s: outdated is %v", name, got)
		}
	}
}
