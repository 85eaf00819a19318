package standby_test

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/test/lab/suite"
)

var (
	firstSeed = flag.Uint64("seed", 1, "the first seed of TestSimulatedRelays")
	seedCount = flag.Uint64("seeds", 0, "the number of its seeds (default: 10, or 200 in the suite turn)")
)

const (
	stepCount = 175
	// settleTime suffices to write the files, and to pass a change on through two links.
	settleTime = 50 * time.Millisecond
)

// TestSimulatedRelays drives real servers, stores and replicators through random steps (steps_test.go), and
// compares them with a model after each (invariants_test.go). A third of the steps follow at once, before the
// last change is saved or sent. The model has only what clients and the operator were told, and the least
// that each relay has learned (A10, C14). While a relay is ready, a new call must succeed and a drain must finish
// (drain_test.go).
//
// The seed decides the steps, but not the order of goroutines. Repeat one with -seed N -seeds 1 -count 20.
func TestSimulatedRelays(t *testing.T) {
	suite.SkipIfShort(t)
	count := *seedCount
	if count == 0 {
		count = map[bool]uint64{false: 10, true: 200}[suite.Selected(suite.TURN)]
	}
	seen := map[string]int{}
	for seed := *firstSeed; seed < *firstSeed+count; seed++ {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { newSimulation(t, seed, seen).run() })
		})
	}
	t.Logf("seeds %d to %d: %v", *firstSeed, *firstSeed+count-1, seen)
	for _, event := range []string{
		"survivals", "packets", "refusals", "moves", "terminations", "interrupted replays", "steps with two holders",
		"calls during a drain", "delayed handovers", "handovers with idle allocations",
	} {
		if count >= 10 && seen[event] <= 0 && !t.Failed() {
			t.Errorf("the simulation has had no %s", event)
		}
	}
}

type simulation struct {
	t           *testing.T
	random      *rand.Rand
	dir         string
	offloads    bool
	machines    []*machine
	links       []*link
	clients     []*client
	allocations []*allocation // all that there have been
	history     strings.Builder
	seen        map[string]int // what the checks have covered

	idleVisitors []*visitor
	visitorCount uint16
}

func newSimulation(t *testing.T, seed uint64, seen map[string]int) *simulation {
	sim := &simulation{t: t, random: rand.New(rand.NewPCG(seed, 0)), dir: t.TempDir(), seen: seen}
	sim.offloads = sim.isChosen(2)
	for i := range 2 + sim.random.IntN(2) {
		m := &machine{
			sim: sim, name: string(rune('A' + i)), own: netip.AddrFrom4([4]byte{198, 18, 0, byte(2 + i)}), rules: defaultRules, hasAddress: i == 0,
			memory: memory{}, confirmed: map[*allocation]bool{}, marks: []mark{{0, memory{}}},
		}
		for _, other := range sim.machines {
			sim.links = append(sim.links, &link{ends: [2]*machine{other, m}})
		}
		sim.machines = append(sim.machines, m)
	}
	for i := range clientCount {
		sim.clients = append(sim.clients, newClient(i))
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("the steps of -seed %d:\n%s", seed, &sim.history)
		}
		for _, m := range sim.machines {
			if _ = m.synced.Close(); m.process != nil {
				m.stop()
			}
		}
		time.Sleep(time.Minute) // for the ends of the sessions
	})
	return sim
}

func (sim *simulation) run() {
	var choices []func(*simulation)
	for _, s := range steps {
		choices = append(choices, slices.Repeat([]func(*simulation){s.run}, s.weight)...)
	}
	for _, m := range sim.machines {
		m.start()
	}
	sim.settle()
	for range stepCount {
		time.Sleep(time.Microsecond) // so that the order of revisions is that of the steps
		sim.check()
		pick(sim, choices)(sim)
		if sim.check(); !sim.isChosen(3) {
			sim.settle()
		}
		if len(sim.listHolders()) > 1 {
			sim.seen["steps with two holders"]++
		}
	}

	// In the end, every machine must show what it has kept.
	sim.heal()
	for _, m := range sim.machines {
		if m.setAddress(true); m.process == nil {
			m.start()
		}
		m.applyAddress()
		sim.check()
	}
	sim.settle()
}

// settle lets the running machines connect, exchange their records and write their files.
func (sim *simulation) settle() {
	sim.log("all settles")
	isNew := map[*link]bool{}
	for _, l := range sim.links {
		isNew[l] = l.connect()
	}
	time.Sleep(settleTime)
	for range sim.machines {
		for _, l := range sim.links {
			for i, from := range l.ends {
				for a, k := range from.memory {
					if to := l.ends[1-i].memory; l.conn != nil {
						k.hasRecord = k.hasRecord && !from.mayWithhold(a)
						to[a] = to[a].learn(k, isNew[l])
					}
				}
			}
		}
	}
	sim.check()
	for _, m := range sim.listRunning() {
		size := len(m.readFile())
		m.marks = append(m.marks, mark{size, maps.Clone(m.memory)})
	}
}

func (sim *simulation) disconnect(m *machine) {
	for _, l := range sim.links {
		if slices.Contains(l.ends[:], m) {
			l.disconnect()
		}
	}
}

func (sim *simulation) listRunning() []*machine {
	return slices.DeleteFunc(slices.Clone(sim.machines), func(m *machine) bool { return m.process == nil })
}

func (sim *simulation) listHolders() []*machine {
	return slices.DeleteFunc(sim.listRunning(), func(m *machine) bool { return !m.hasAddress })
}

func (sim *simulation) log(format string, args ...any) {
	fmt.Fprintln(&sim.history, time.Now().Format("15:04:05.000"), fmt.Sprintf(format, args...))
}

func (sim *simulation) nameAllocation(a *allocation) string {
	return fmt.Sprint("#", slices.Index(sim.allocations, a))
}

func (sim *simulation) isChosen(oneIn int) bool { return sim.random.IntN(oneIn) == 0 }

// pick returns the zero value if there is no choice.
func pick[T any](sim *simulation, from []T) (chosen T) {
	if len(from) > 0 {
		chosen = from[sim.random.IntN(len(from))]
	}
	return chosen
}
