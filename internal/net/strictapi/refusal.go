package strictapi

import (
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/sotto-edge/sotto/internal/telemetry/obs"
)

// Refusal says which part of a request is not accepted, and what to send instead.
type Refusal struct{ Problem, Remedy string }

// Error implements error.
func (r *Refusal) Error() string { return r.Problem + "; " + r.Remedy }

// The counters belong to the process, so that an API is counted without being connected to a registry.
var parameters, fields, bodies atomic.Int64

// Stats counts the refusals of this process since its start.
type Stats struct {
	Refused map[string]int64 `json:"refused" metric:"api_unknown_input_total" label:"part" help:"API requests refused for an unknown or repeated query parameter or field, or for an unexpected body."`
}

// ReadStats returns the counters.
func ReadStats() Stats {
	return Stats{map[string]int64{"parameter": parameters.Load(), "field": fields.Load(), "body": bodies.Load()}}
}

// ExposeMetrics adds the counters to the registry of this process.
func ExposeMetrics(metrics *obs.Metrics, prefix string) {
	obs.Expose(metrics, prefix, func() (Stats, error) { return ReadStats(), nil })
}

func refuse(counter *atomic.Int64, problem, remedy string) *Refusal {
	counter.Add(1)
	return &Refusal{problem, remedy}
}

func refuseUnknown(counter *atomic.Int64, kind, path string, unknown, known []string) *Refusal {
	object := "it"
	if len(unknown) > 1 {
		kind, object = kind+"s", "them"
	}
	remedy := "remove " + object
	if len(known) > 0 {
		remedy += ", or use one of: " + strings.Join(known, ", ")
	}
	return refuse(counter, "unknown "+kind+" "+quoteNames(path, unknown), remedy)
}

// Bounds of what a refusal repeats of a request.
const (
	maxNames     = 5
	maxNameBytes = 96
)

func quoteNames(path string, names []string) string {
	var quoted []string
	for _, name := range names[:min(len(names), maxNames)] {
		quoted = append(quoted, quoteName(joinPath(path, name)))
	}
	list := strings.Join(quoted, ", ")
	if len(names) > maxNames {
		list += " and " + strconv.Itoa(len(names)-maxNames) + " more"
	}
	return list
}

func quoteName(name string) string {
	if len(name) > maxNameBytes {
		name = strings.ToValidUTF8(name[:maxNameBytes], "") + "…"
	}
	return strconv.Quote(name)
}

func joinPath(path, name string) string {
	if path == "" {
		return name
	}
	return path + "." + name
}
