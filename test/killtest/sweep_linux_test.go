package killtest

import (
	"cmp"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// suitePoints is the number of points in each scenario of the suite.
const suitePoints = 60

// A scenario is something that a program does to an installation.
type scenario struct {
	program  string
	postgres bool
	// shortPoints is the number of points outside the suite; 0 skips the scenario there.
	shortPoints int
	// prepare creates the state from which each run begins. It may be nil.
	prepare func(*testing.T, *installation)
	// run starts the program with the tracer, and waits for it.
	run func(*testing.T, *installation, *tracer)
	// recover does what an operator would do next, and checks the result.
	recover func(*testing.T, *installation)
}

func requireTracing(t *testing.T) {
	suite.SkipIfShort(t)
	suite.RequireTool(t, "strace")
	suite.RequireRoot(t) // the services are not dumpable
}

// countPoints returns how many points of a scenario to kill.
func (s scenario) countPoints(t *testing.T) int {
	switch text := os.Getenv("KILL_POINTS"); {
	case text == "all":
		return math.MaxInt
	case text != "":
		return must.Get(strconv.Atoi(text))(t)
	case s.shortPoints > 0 && !suite.Selected(suite.Storage):
		return s.shortPoints
	}
	suite.Require(t, suite.Storage)
	return suitePoints
}

// sweep runs a scenario once to its end, and then once for each selected point.
func (s scenario) sweep(t *testing.T) {
	requireTracing(t)
	count, seed := s.countPoints(t), must.Get(strconv.ParseUint(cmp.Or(os.Getenv("KILL_SEED"), "1"), 10, 64))(t)
	t.Parallel()
	original := newInstallation(t, s.program, s.postgres)
	if s.prepare != nil {
		s.prepare(t, original)
	}
	saved := lab.TempDir(t)
	copyFiles(t, original.root, saved)
	runOnce := func(t *testing.T, tr *tracer) []point {
		in := original.reset(t, saved)
		tr.root, tr.sockets = in.root, s.postgres
		s.run(t, in, tr)
		s.recover(t, in)
		in.checkNothingIsLeft(t)
		return tr.points
	}
	points := runOnce(t, new(tracer))
	if t.Failed() {
		t.Fatal("the scenario fails without a kill")
	}
	var killed, missed int
	for _, p := range selectPoints(points, count, seed) {
		t.Run(p.String(), func(t *testing.T) {
			tr := &tracer{target: p}
			defer func() {
				if tr.died {
					killed++
				} else {
					missed++ // the number of some calls varies, for example with the timing of a background job
				}
			}()
			runOnce(t, tr)
		})
	}
	t.Logf("seed %d: killed at %d of %d points; %d runs ended before their point", seed, killed, len(points), missed)
	if !t.Failed() && killed <= missed {
		t.Error("too few runs were killed")
	}
}

// selectPoints returns up to count points. Most calls write a page of a database, so two of three points are the
// first call of their kind while there are such.
func selectPoints(points []point, count int, seed uint64) (selected []point) {
	points = slices.SortedFunc(slices.Values(points), func(a, b point) int { return cmp.Compare(a.String(), b.String()) })
	rand.New(rand.NewPCG(seed, 0)).Shuffle(len(points), func(i, j int) { points[i], points[j] = points[j], points[i] })
	for len(selected) < count && len(points) > 0 {
		wantFirst := len(selected)%3 < 2
		i := max(0, slices.IndexFunc(points, func(p point) bool { return (p.ordinal == 1) == wantFirst }))
		selected, points = append(selected, points[i]), slices.Delete(points, i, i+1)
	}
	return selected
}
