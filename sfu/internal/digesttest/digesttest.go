// Package digesttest compares the outputs of seeded simulations with digests in testdata/digests.txt, so that
// a refactoring can show that it changes no behavior. The flag -update records the digests of the tests that run.
package digesttest

import (
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
)

const (
	path = "testdata/digests.txt"
	// minValues is the size below which a test is not a simulation, and is not recorded.
	minValues = 10_000
)

var (
	update  = flag.Bool("update", false, "record the digests of the simulations in "+path)
	mutex   sync.Mutex
	running = map[testing.TB]*Digest{}
)

// Digest is a hash of one test's outputs.
type Digest struct{ sum, values uint64 }

// Add hashes values in order, in the manner of FNV-1a. It does not allocate.
func (d *Digest) Add(values ...uint64) {
	for _, v := range values {
		d.sum = (d.sum ^ v) * 0x100000001b3
		d.sum ^= d.sum >> 32
		d.values++
	}
}

// Open returns the digest of t, which is compared when t ends. Nothing is compared under -short, which runs
// fewer seeds, or on architectures that fuse floating-point operations.
func Open(t testing.TB) *Digest {
	mutex.Lock()
	defer mutex.Unlock()
	if d := running[t]; d != nil {
		return d
	}
	d := new(Digest)
	if _, isTest := t.(*testing.T); isTest && !testing.Short() && runtime.GOARCH == "amd64" {
		running[t] = d
		t.Cleanup(func() { compareDigest(t, d) })
	}
	return d
}

func compareDigest(t testing.TB, d *Digest) {
	mutex.Lock()
	defer mutex.Unlock()
	delete(running, t)
	text, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		t.Fatal(err)
	}
	lines, got := slices.Collect(strings.Lines(string(text))), fmt.Sprintf("%s %016x\n", t.Name(), d.sum)
	isOurs := func(line string) bool { return strings.HasPrefix(line, t.Name()+" ") }
	if *update && d.values >= minValues {
		lines = append(slices.DeleteFunc(lines, isOurs), got)
		slices.Sort(lines)
		if err := os.WriteFile(path, []byte(strings.Join(lines, "")), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if i := slices.IndexFunc(lines, isOurs); i >= 0 && lines[i] != got {
		t.Errorf("the outputs differ from those in %s; if that is intended, run the test with -update", path)
	}
}
