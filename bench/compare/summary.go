package main

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/bench/internal/target"
)

// suspectNote explains the mark that labelServer adds.
const suspectNote = "† At least one run was saturated, disturbed, incomplete or not on the stated path."

// listMeasured returns the servers that have a result under a load.
func (t *table) listMeasured(s scenario) []string {
	return slices.DeleteFunc(slices.Clone(t.servers), func(server string) bool { return len(t.cells[cell{s.name, server}]) == 0 })
}

// labelServer returns a server's name, with a mark if one of its runs has a warning.
func (t *table) labelServer(s scenario, server string) string {
	if len(t.collectWarnings(s, server)) > 0 {
		return t.nameServer(server) + " †"
	}
	return t.nameServer(server)
}

func (t *table) hasWarnings(s scenario) bool {
	return slices.ContainsFunc(t.servers, func(server string) bool { return len(t.collectWarnings(s, server)) > 0 })
}

// printSummary writes the results of a load as Markdown, with a row for each server.
func (t *table) printSummary(out io.Writer, s scenario) {
	fmt.Fprintf(out, "\n| `%s`, %s packets/s | CPU per packet, µs | ÷ mediasoup | Cores | Frame completion p50 / p99, ms | Lost, %% | Delivered, %% | Memory, MB |\n%s|\n",
		s.name, t.packets(s), strings.Repeat("|---", 8))
	for _, server := range t.listMeasured(s) {
		medianOf := func(r row) float64 { return t.figure(s, r, server).median }
		ratio, delay := "", "not measured"
		if v, ok := t.divideMedians(s, cpuPerPacket, server, target.Mediasoup); ok {
			ratio = number(v)
		}
		if medianOf(frameCompletion) > 0 {
			delay = number(medianOf(frameCompletion)) + " / " + number(medianOf(slowFrameCompletion))
		}
		fmt.Fprintf(out, "| %s | %s | %s | %.2f | %s | %.2f | %.1f | %.0f |\n", t.labelServer(s, server),
			strings.ReplaceAll(t.figure(s, cpuPerPacket, server).String(), "..", "–"), ratio, medianOf(cores), delay, medianOf(loss), medianOf(delivered), medianOf(memory))
	}
	if v, ok := t.divideMedians(s, cpuPerPacket, protected, target.Sotto); ok {
		fmt.Fprintf(out, "\nWith E2EE and a standby, the owner needs %.2f times the CPU per packet, and the other two nodes together %.2f cores.\n",
			v, t.figure(s, standbyCores, protected).median)
	}
	if t.hasWarnings(s) {
		fmt.Fprintf(out, "\n%s\n", suspectNote)
	}
}
