package main

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// A journal lets a run continue the previous one with the same selection, if that was interrupted
// or failed. It holds the hashes of the source files, and then each result as it arrives. A result
// stays valid until a file changes that can affect it. A nil journal records nothing.
type journal struct {
	path    string
	files   map[string]string
	earlier []journalEntry

	file *os.File
	err  error // the first failure to write
}

type journalEntry struct {
	Job, Unit string
	Result    result
}

func newJournal(files map[string]string, selection ...string) *journal {
	return &journal{files: files, path: fmt.Sprintf("bin/test-all/%.6x.jsonl", sha256.Sum256([]byte(strings.Join(selection, "\n"))))}
}

// load keeps the results of the previous run that need not be repeated.
func (h *journal) load(findAffected func(paths []string) map[string]bool) error {
	file, err := os.Open(h.path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	defer file.Close()
	decoder := json.NewDecoder(file)
	var files map[string]string
	var entries []journalEntry
	for err = decoder.Decode(&files); err == nil; { // an interruption may have cut the last line
		var e journalEntry
		if err = decoder.Decode(&e); err == nil {
			entries = append(entries, e)
		}
	}
	affected := findAffected(compareHashes(files, h.files))

	type jobTest struct{ job, test string }
	outcomes := map[jobTest]string{}
	for _, e := range entries {
		outcomes[jobTest{e.Job, e.Result.Test}] = e.Result.Outcome
	}
	// A Go package continues with the tests that have not passed. The tests of a browser file depend
	// on each other, and a failure outside tests may be the effect of any test.
	h.earlier = slices.DeleteFunc(entries, func(e journalEntry) bool {
		isPassedGoTest := isGoPackage(e.Unit) && e.Result.Test != wholeJob &&
			outcomes[jobTest{e.Job, e.Result.getTopLevelTest()}] == pass && outcomes[jobTest{e.Job, outsideTests}] == ""
		return affected[e.Unit] || outcomes[jobTest{e.Job, wholeJob}] != pass && !isPassedGoTest
	})
	return nil
}

// compareHashes returns the files that were changed, added or removed.
func compareHashes(before, after map[string]string) (paths []string) {
	for name, hash := range before {
		if after[name] != hash {
			paths = append(paths, name)
		}
	}
	for name := range after {
		if _, ok := before[name]; !ok {
			paths = append(paths, name)
		}
	}
	return paths
}

// findPassed returns the valid earlier results of a job, their top-level tests, and whether the
// whole job has passed.
func (h *journal) findPassed(j job) (results []result, tests []string, done bool) {
	if h == nil {
		return nil, nil, false
	}
	for _, e := range h.earlier {
		if e.Job != j.name {
			continue
		}
		results = append(results, e.Result)
		done = done || e.Result.Test == wholeJob
		if e.Result.Test == e.Result.getTopLevelTest() {
			tests = append(tests, e.Result.Test)
		}
	}
	return results, tests, done
}

// start replaces the journal of the previous run.
func (h *journal) start(out io.Writer) (err error) {
	if h == nil {
		return nil
	}
	if len(h.earlier) > 0 {
		fmt.Fprintf(out, "Continuing the previous run, of which %d results are still valid. FRESH=1 starts afresh.\n", len(h.earlier))
	} else {
		fmt.Fprintln(out, "If this run is interrupted, the same command continues it.")
	}
	if err := os.MkdirAll(filepath.Dir(h.path), 0o755); err != nil {
		return err
	}
	if h.file, err = os.Create(h.path); err != nil {
		return err
	}
	h.writeLine(h.files)
	for _, e := range h.earlier {
		h.writeLine(e)
	}
	return h.err
}

func (h *journal) record(j job, r result) {
	if h != nil && !j.required {
		h.writeLine(journalEntry{j.name, j.unit, r})
	}
}

func (h *journal) writeLine(value any) {
	if h.err == nil {
		h.err = json.NewEncoder(h.file).Encode(value)
	}
}

// finish removes the journal of a run that has passed, so that the next one starts afresh.
func (h *journal) finish(out io.Writer, passed bool) error {
	if h == nil {
		return nil
	}
	err := errors.Join(h.err, h.file.Close())
	if passed {
		return errors.Join(err, os.Remove(h.path))
	}
	fmt.Fprintln(out, "The same command now repeats only what failed, and what later changes affect. FRESH=1 starts afresh.")
	return err
}
