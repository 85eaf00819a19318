package dependency

import (
	"context"
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/system/cadence"
)

const (
	tickInterval  = 5 * time.Second
	probeTimeout  = 20 * time.Second
	sourceTimeout = 4 * time.Second
	// The probes of a service whose last attempt failed become rarer as the failure lasts.
	minRetryInterval, maxRetryInterval = 10 * time.Second, time.Minute
	// carryOver is how long a failure from before a restart waits for its Track, and how long the last
	// answer of a Source stands.
	carryOver = 5 * time.Minute

	// stateFile exists only while an attempt has failed.
	stateFile = "failing-dependencies.json"
)

// A Source returns statuses that are kept elsewhere: in a database, or in another process.
type Source func(context.Context) ([]Status, error)

// Set holds the outside services of one process.
type Set struct {
	file     string
	openedAt time.Time

	mu       sync.Mutex
	trackers map[string]*Tracker
	restored map[string]Outcomes // from the file, until their services are tracked
	sources  []*source
}

type source struct {
	fetch Source
	// The last answer, guarded by Set.mu.
	statuses  []Status
	fetchedAt time.Time
}

// OpenSet returns a Set that keeps its failures in the data directory of the process. Call [Set.Run].
func OpenSet(dir string) *Set {
	s := &Set{file: filepath.Join(dir, stateFile), openedAt: time.Now(), trackers: map[string]*Tracker{}}
	if text, err := atomicfile.Read(s.file, 1<<20); err == nil {
		_ = json.Unmarshal(text, &s.restored) // without the file, the next attempts find the failures again
	}
	return s
}

// Track begins to track a service. It replaces a Tracker of the same name, and takes over its outcomes.
func (s *Set) Track(service Service) *Tracker {
	if s == nil {
		return &Tracker{service: service}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	t := &Tracker{set: s, service: service, outcomes: s.restored[service.Name], lastAttemptAt: time.Now()}
	if old := s.trackers[service.Name]; old != nil {
		t.outcomes = old.ReadStatus().Outcomes
	}
	delete(s.restored, service.Name)
	s.trackers[service.Name] = t
	return t
}

// AddSource adds a Source, which each List calls. While it fails, its last answer stands for five minutes,
// so that the restart of another process ends no finding.
func (s *Set) AddSource(fetch Source) {
	if s == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sources = append(s.sources, &source{fetch: fetch})
}

// List returns one status for each name, in the order of the names. If several processes use a service,
// a failing status is preferred.
func (s *Set) List(ctx context.Context) (statuses []Status) {
	if s == nil {
		return nil
	}
	s.refreshSources(ctx)
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, src := range s.sources {
		if time.Since(src.fetchedAt) < carryOver {
			statuses = append(statuses, src.statuses...)
		}
	}
	for _, t := range s.trackers {
		statuses = append(statuses, t.ReadStatus())
	}
	byName := map[string]Status{}
	for _, status := range statuses {
		if other, found := byName[status.Name]; !found || other.isSupersededBy(status) {
			byName[status.Name] = status
		}
	}
	return slices.SortedFunc(maps.Values(byName), func(a, b Status) int { return strings.Compare(a.Name, b.Name) })
}

func (s Status) isSupersededBy(other Status) bool {
	if s.Failing || other.Failing {
		return !s.Failing
	}
	return other.LastSuccess.After(s.LastSuccess)
}

func (s *Set) refreshSources(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, sourceTimeout)
	defer cancel()
	s.mu.Lock()
	sources := s.sources
	s.mu.Unlock()
	var fetches sync.WaitGroup
	defer fetches.Wait()
	for _, src := range sources {
		fetches.Go(func() {
			if statuses, err := src.fetch(ctx); err == nil {
				s.mu.Lock()
				defer s.mu.Unlock()
				src.statuses, src.fetchedAt = statuses, time.Now()
			}
		})
	}
}

// Run probes the services and saves their failures until the context ends. It returns nil.
func (s *Set) Run(ctx context.Context) error {
	var probes sync.WaitGroup
	defer probes.Wait()
	var saved map[string]Outcomes // nil: the file's contents are unknown
	for cadence.Await(ctx, tickInterval) {
		trackers, failures := s.listTrackers()
		for _, t := range trackers {
			if status := t.ReadStatus(); status.Error != "" {
				failures[status.Name] = status.Outcomes
			}
			if t.claimProbe(time.Now()) {
				probes.Go(func() { t.runProbe(ctx) })
			}
		}
		// The text of an error may change with each attempt, which is no reason to write.
		isSaved := saved != nil && maps.EqualFunc(saved, failures, func(a, b Outcomes) bool { return a.FailingSince.Equal(b.FailingSince) })
		if !isSaved && s.saveFailures(failures) == nil { // a full disk is a finding of its own
			saved = failures
		}
	}
	return nil
}

// listTrackers also returns a copy of the failures that still wait for their Track.
func (s *Set) listTrackers() ([]*Tracker, map[string]Outcomes) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if time.Since(s.openedAt) > carryOver {
		s.restored = nil
	}
	waiting := map[string]Outcomes{}
	maps.Copy(waiting, s.restored)
	return slices.Collect(maps.Values(s.trackers)), waiting
}

func (s *Set) saveFailures(failures map[string]Outcomes) error {
	if len(failures) == 0 {
		if _, err := os.Lstat(s.file); err != nil {
			return nil
		}
		return os.Remove(s.file)
	}
	text, err := json.Marshal(failures)
	if err != nil {
		return err
	}
	return atomicfile.Put(s.file, text, 0o600)
}
