// Package dependency records the last success and the last error of each outside service, such as a
// directory, a bucket or a peer. The appliance turns a lasting failure into a health finding, which
// doctor, /readyz, the console, the metrics and the alert mails all show.
//
// Each process has one [Set]: Host.Dependencies in the appliance, and Process.Dependencies in a
// service, whose statuses the appliance fetches. Pass it to your package in its Config, and then:
//
//	peer := cfg.Dependencies.Track(dependency.Service{
//		Name:   "messaging of the peer " + domain,
//		Remedy: "check its URL and its certificate",
//		Probe:  ping, // unless a loop of yours retries anyway
//	})
//	peer.Record(err) // after each attempt; nil is a success
//	peer.Remove()    // once it is no longer configured, or another node does the job
//
// If the state is in a database that all nodes share, use [Set.AddSource] and [Service.Describe]
// instead. Every node then reports the same, whichever does the job. A [Group] follows a changing list.
//
// Track only what an operator or administrator has configured, and record only failures of the service
// itself. A user's own webhook, or a wrong password of a user, is not the operator's fault.
//
// Guarantees:
//   - A service is failing once all attempts have failed for its Grace. One success ends that.
//   - A failure outlasts a restart of the process, if the service is tracked again.
//   - Nothing stays failing for lack of traffic: a service is probed, or its failure lapses.
//   - Errors are reported without credentials, email addresses and control characters, and URLs only
//     with their scheme and host. Leave out anything else that names a user.
//   - A nil Set reports nothing, a nil Tracker does nothing, and all methods are safe for concurrent use.
package dependency

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"
	"unicode"

	"github.com/sotto-edge/sotto/internal/telemetry/logring"
)

const (
	// DefaultGrace is longer than the restart of most servers.
	DefaultGrace = 30 * time.Second
	// NoGrace is the Grace of a service whose caller has already retried.
	NoGrace = time.Nanosecond
	// Warning is the Finding of a service without which every feature still works.
	Warning = "dependency_warning"
	// NoFinding is the Finding of a service that is never failing, because another check weighs its errors
	// with more, such as the age of the last backup.
	NoFinding = "none"
	// lapse is how long the last failure of a service without a Probe counts.
	lapse = time.Hour
)

// Service describes an outside service.
type Service struct {
	// Name is the subject of the finding, such as "directory corp". It is unique in the installation.
	Name   string
	Remedy string
	// Finding is the health.Kind of a failure; empty: dependency_failing.
	Finding string
	// Grace is how long attempts must fail before the service is failing; zero: DefaultGrace.
	Grace time.Duration
	// Probe, if not nil, tests the service. It is called soon after Track, and repeatedly after a failure.
	Probe func(context.Context) error
	// ProbeInterval, if not zero, repeats the Probe also while the service works.
	ProbeInterval time.Duration
}

// Status is the state of a service. Processes exchange it as JSON.
type Status struct {
	Name    string `json:"name"`
	Remedy  string `json:"remedy,omitempty"`
	Finding string `json:"finding,omitempty"`
	Outcomes
	// Failing is decided by the reporting process, so that the clocks of two machines are never compared.
	Failing bool `json:"failing,omitempty"`
}

// Outcomes summarizes the attempts to use a service.
type Outcomes struct {
	LastSuccess  time.Time `json:"lastSuccess,omitzero"`
	FailingSince time.Time `json:"failingSince,omitzero"` // the first failure after the last success
	Error        string    `json:"error,omitempty"`       // of the last attempt; empty: it succeeded
}

// Describe returns the status of a service with these outcomes. If their FailingSince is zero, an error
// counts at once.
func (s Service) Describe(o Outcomes, now time.Time) Status {
	o.Error = redactError(o.Error)
	return Status{
		Name: s.Name, Remedy: s.Remedy, Finding: s.Finding, Outcomes: o,
		Failing: o.Error != "" && s.Finding != NoFinding && now.Sub(o.FailingSince) >= cmp.Or(s.Grace, DefaultGrace),
	}
}

// redactError makes text from another server fit for a terminal, and for readers without a token.
func redactError(text string) string {
	text = strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return ' '
		}
		return r
	}, fmt.Sprintf("%.2000s", strings.ReplaceAll(text, "\n", "; ")))
	return fmt.Sprintf("%.300s", logring.RedactText(text))
}

// Tracker records the attempts of this process to use one service.
type Tracker struct {
	set     *Set
	service Service

	mu            sync.Mutex
	outcomes      Outcomes
	lastAttemptAt time.Time
	lastProbeAt   time.Time
	probing       bool
}

// Record notes the result of an attempt. It ignores an attempt that the caller has canceled.
func (t *Tracker) Record(err error) {
	if t == nil || errors.Is(err, context.Canceled) {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	now := time.Now()
	t.dropLapsedFailure(now)
	if t.lastAttemptAt = now; err == nil {
		t.outcomes = Outcomes{LastSuccess: now}
		return
	}
	if t.outcomes.Error == "" {
		t.outcomes.FailingSince = now
	}
	t.outcomes.Error = cmp.Or(err.Error(), "unknown error")
}

// Remove stops the tracking, and so ends any finding. Later calls of Record have no effect.
func (t *Tracker) Remove() {
	if t == nil || t.set == nil {
		return
	}
	t.set.mu.Lock()
	defer t.set.mu.Unlock()
	if t.set.trackers[t.service.Name] == t {
		delete(t.set.trackers, t.service.Name)
	}
}

// ReadStatus returns the present status. Its Error is set from the first failure on.
func (t *Tracker) ReadStatus() Status {
	if t == nil {
		return Status{}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	now := time.Now()
	t.dropLapsedFailure(now)
	return t.service.Describe(t.outcomes, now)
}

func (t *Tracker) dropLapsedFailure(now time.Time) {
	if t.service.Probe == nil && now.Sub(t.lastAttemptAt) > lapse {
		t.outcomes = Outcomes{LastSuccess: t.outcomes.LastSuccess}
	}
}

// claimProbe reports whether a probe is due. The caller must then call runProbe.
func (t *Tracker) claimProbe(now time.Time) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	interval := t.service.ProbeInterval
	if t.outcomes.Error != "" {
		interval = min(max(now.Sub(t.outcomes.FailingSince)/10, minRetryInterval), maxRetryInterval)
	}
	if t.service.Probe == nil || t.probing || !t.lastProbeAt.IsZero() && (interval == 0 || now.Sub(t.lastProbeAt) < interval) {
		return false
	}
	t.probing, t.lastProbeAt = true, now
	return true
}

func (t *Tracker) runProbe(ctx context.Context) {
	limited, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	if err := t.service.Probe(limited); ctx.Err() == nil { // otherwise the shutdown has caused the result
		t.Record(err)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.probing = false
}
