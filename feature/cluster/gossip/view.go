package gossip

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/cluster/roster"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// observation is what this node knows of a process of another node.
type observation struct {
	process
	// unconfirmed marks a process that the running memberlist does not monitor yet.
	unconfirmed bool
	// suspected marks an unconfirmed process whose failure is being verified.
	suspected bool
}

// view derives the list of nodes from the roster and the observed processes.
type view struct {
	roster  *roster.File
	list    atomic.Pointer[[]node.Info]
	changed run.Bell

	mu        sync.Mutex
	self      process
	processes map[string]*observation // by memberlist name
	suspects  []suspect               // whose verification has yet to start
}

// change runs f under the lock and publishes the result.
func (v *view) change(f func()) {
	v.mu.Lock()
	defer v.mu.Unlock()
	f()

	state := v.roster.State()
	current := map[node.ID]*observation{}
	for _, o := range v.processes {
		member, _ := state.Find(o.key)
		if best := current[o.ID]; !member.Removed && (best == nil || o.supersedes(best)) {
			current[o.ID] = o
		}
	}
	for name, o := range v.processes {
		if !o.Reachable() && current[o.ID] != o {
			delete(v.processes, name)
		}
	}
	list := []node.Info{v.self.Info}
	for id, o := range current {
		if id != v.self.ID {
			list = append(list, o.Info)
		}
	}
	for _, m := range state.Active() {
		if m.Name != v.self.ID && current[m.Name] == nil {
			list = append(list, node.Info{ID: m.Name, State: node.Failed, WitnessOnly: m.WitnessOnly, Link: m.Addr})
		}
	}
	slices.SortFunc(list, func(a, b node.Info) int { return cmp.Compare(a.ID, b.ID) })
	node.MarkLastResorts(list)
	old := v.list.Swap(&list)
	if old == nil || !slices.EqualFunc(*old, list, func(a, b node.Info) bool {
		return a.ID == b.ID && a.State == b.State && a.Incarnation == b.Incarnation && a.Avoided() == b.Avoided()
	}) {
		v.changed.Ring()
	}
}

// supersedes reports whether o represents its node rather than other: a running process is
// preferred, and then the newer one.
func (o *observation) supersedes(other *observation) bool {
	if o.Reachable() != other.Reachable() {
		return o.Reachable()
	}
	return cmp.Or(cmp.Compare(o.started, other.started), cmp.Compare(o.Incarnation, other.Incarnation)) > 0
}

// observe records a running process. An unconfirmed report does not replace what gossip says.
func (v *view) observe(p process, unconfirmed bool) {
	v.change(func() {
		name := p.memberlistName()
		if name != v.self.memberlistName() && (!unconfirmed || v.processes[name] == nil) {
			v.processes[name] = &observation{process: p, unconfirmed: unconfirmed}
		}
	})
}

func (o *observation) fail() {
	if o.Reachable() {
		o.State = node.Failed
	}
	o.Load, o.unconfirmed, o.suspected = node.Load{MaxSessions: o.Load.MaxSessions}, false, false
}

// markUnconfirmed is called when a memberlist starts, which knows none of the processes.
func (v *view) markUnconfirmed() {
	v.change(func() {
		for _, o := range v.processes {
			o.unconfirmed, o.suspected = o.Reachable(), false
		}
	})
}

func (v *view) failUnconfirmed() {
	v.change(func() {
		for _, o := range v.processes {
			if o.unconfirmed && !o.suspected {
				o.fail()
			}
		}
	})
}

// snapshot returns this process and the running processes of all nodes.
func (v *view) snapshot() (self process, running []observation) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, o := range v.processes {
		if o.Reachable() {
			running = append(running, *o)
		}
	}
	return v.self, running
}

func (v *view) selfProcess() process {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.self
}
