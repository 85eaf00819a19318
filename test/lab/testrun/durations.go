package main

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
)

// durationsFile has a row for each job of `make test-all`: its name, and its seconds of wall and CPU time.
const durationsFile = "test/lab/testrun/durations.tsv"

type duration struct{ wall, cpu int }

// unknownDuration is assumed for a job without a row.
var unknownDuration = duration{wall: 30, cpu: 30}

type durations map[string]duration

func readDurations(path string) (durations, error) {
	rows, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	table := durations{}
	for row := range strings.Lines(string(rows)) {
		var d duration
		name, times, _ := strings.Cut(row, "\t")
		if _, err := fmt.Sscan(times, &d.wall, &d.cpu); err != nil {
			return nil, fmt.Errorf("%s: row %q: %w", path, row, err)
		}
		table[name] = d
	}
	return table, nil
}

// recordDurations replaces the rows of the measured jobs, and keeps the others.
func recordDurations(path string, measured durations) error {
	table, err := readDurations(path)
	if err != nil {
		return err
	}
	maps.Copy(table, measured)
	var rows []byte
	for _, name := range slices.Sorted(maps.Keys(table)) {
		rows = fmt.Appendf(rows, "%s\t%d\t%d\n", name, table[name].wall, table[name].cpu)
	}
	return os.WriteFile(path, rows, 0o644)
}

func (d durations) lookUp(j job) duration { return cmp.Or(d[j.name], unknownDuration) }

func (d durations) compareLongestFirst(a, b job) int {
	return cmp.Compare(d.lookUp(b).wall, d.lookUp(a).wall)
}

// schedule starts the long jobs of each stage first, and lets those that mostly wait share a core.
func (d durations) schedule(p plan) {
	for _, stage := range p {
		if slices.ContainsFunc(stage, func(j job) bool { return j.required }) {
			continue
		}
		slices.SortStableFunc(stage, d.compareLongestFirst)
		for i, j := range stage {
			if took := d.lookUp(j); j.slots == oneCore && 2*took.cpu < took.wall {
				stage[i].slots = halfCore
			}
		}
	}
}

// selectShard returns part i of n of a plan, for a shard of the form "i/n". The parts take about equally long.
func (d durations) selectShard(p plan, shard string) (plan, error) {
	first, second, _ := strings.Cut(shard, "/")
	i, _ := strconv.Atoi(first)
	n, _ := strconv.Atoi(second)
	if i < 1 || i > n || n > p.countTestJobs() {
		return nil, fmt.Errorf("SHARD=%s: write i/n, with i from 1 to n, and n at most %d", shard, p.countTestJobs())
	}
	loads, selected := make([]int, n), map[string]bool{}
	for _, j := range slices.SortedStableFunc(slices.Values(slices.Concat(p...)), d.compareLongestFirst) {
		if !j.required {
			lightest := slices.Index(loads, slices.Min(loads))
			loads[lightest] += d.lookUp(j).wall
			selected[j.name] = lightest == i-1
		}
	}
	return p.selectJobs(func(j job) bool { return selected[j.name] }), nil
}
