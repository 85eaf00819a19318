package gossip

import (
	"testing"
	"time"
)

func TestLargeClusterKeepsItsBudget(t *testing.T) {
	const nodes, seconds, relays, budget = 50, 100, 8, 3 * 1400 * 10 // bytes a second
	interval, current, start := computeLoadInterval(nodes, 100*time.Millisecond), fullProcess(), time.Now()
	current.Load.Sessions, current.Load.MaxSessions = 1000, 2200
	var last announcement
	sent := 0
	for second := range seconds {
		current.Load.Sessions++
		current.Load.CPU = float64(second%2) / 2
		if now := start.Add(time.Duration(second) * time.Second); last.isOutdated(current, now, interval) {
			last, sent = announcement{current, now}, sent+len(encodeMeta(current))
		}
	}
	if rate := nodes * relays * sent / seconds; rate > budget/2 {
		t.Errorf("each node relays %d bytes a second, of %d", rate, budget)
	}
	for name, change := range map[string]func(*process){
		"surge":    func(p *process) { p.Load.Sessions += 250 },
		"overload": func(p *process) { p.Load.Overload++ },
		"stranded": func(p *process) { p.Load.StrandedClients++ },
		"roster":   func(p *process) { p.digest = "other" },
	} {
		current = last.process
		if change(&current); !last.isOutdated(current, last.at.Add(time.Second), interval) {
			t.Errorf("%s waits for the node's turn", name)
		}
	}
}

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
		if got := last.isOutdated(current, last.at.Add(c.age), time.Second); got != c.want {
			t.Errorf("%s: outdated is %v", name, got)
		}
	}
}
