package ldapdir

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/sotto-edge/sotto/control/identity/wire"
)

const (
	requestTimeout = 2 * time.Minute
	// failoverTimeout replaces requestTimeout while another server remains to be tried.
	failoverTimeout = 30 * time.Second
)

// Pool chooses among the servers of one directory. It stays with a server until that fails, because
// replicas differ while a change replicates. The zero value is ready and safe for concurrent use.
type Pool struct {
	mu       sync.Mutex
	failedAt map[string]time.Time // by URL
}

func (p *Pool) orderServers(settings wire.LDAPSettings) []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	servers := ListServers(settings)
	slices.SortStableFunc(servers, func(a, b string) int { return p.failedAt[a].Compare(p.failedAt[b]) })
	return servers
}

func (p *Pool) recordFailure(server string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.failedAt == nil {
		p.failedAt = map[string]time.Time{}
	}
	p.failedAt[server] = time.Now()
}

// tryServers calls attempt until it succeeds. Its error is an *Error with the failure of each server.
func (p *Pool) tryServers(ctx context.Context, settings wire.LDAPSettings, attempt func(server string, isLast bool) *Error) error {
	var all *Error
	servers := p.orderServers(settings)
	for i, server := range servers {
		failure := attempt(server, i == len(servers)-1)
		if failure == nil {
			return nil
		}
		if len(servers) > 1 {
			failure.Detail = server + ": " + failure.Detail
		}
		if all == nil {
			all = failure
		} else {
			all.Detail += "; " + failure.Error()
		}
		if ctx.Err() != nil {
			break
		}
		p.recordFailure(server)
	}
	return all
}

// Ping reports whether a server accepts the connection and the bind. Its error is an *Error.
func (p *Pool) Ping(ctx context.Context, settings wire.LDAPSettings) error {
	return p.tryServers(ctx, settings, func(server string, _ bool) *Error {
		ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
		defer cancel()
		return (&reader{settings: settings}).useServer(ctx, server, attemptTimeout, func(*ldap.Conn) *Error { return nil })
	})
}

// Read returns the content of the directory. After a failure it starts over on the next server, because
// paging cookies are valid only on their connection. Its error is an *Error.
func (p *Pool) Read(ctx context.Context, settings wire.LDAPSettings) (snapshot Snapshot, err error) {
	err = p.tryServers(ctx, settings, func(server string, isLast bool) *Error {
		r, timeout := &reader{settings: settings}, failoverTimeout
		if isLast {
			timeout = requestTimeout
		}
		return r.useServer(ctx, server, timeout, func(*ldap.Conn) (failure *Error) {
			snapshot, failure = r.readSnapshot()
			return failure
		})
	})
	if err != nil {
		return Snapshot{}, err
	}
	return snapshot, nil
}

// Check reads all servers at once until the context ends, and describes the steps of each. A server
// that has sent entries but not finished by then passes with a warning.
func Check(ctx context.Context, settings wire.LDAPSettings) wire.DirectoryTest {
	servers := ListServers(settings)
	results := make([][]wire.DirectoryTestStep, len(servers))
	identifiers := make([]map[string]string, len(servers))
	var checks sync.WaitGroup
	for i, server := range servers {
		identifiers[i] = map[string]string{}
		checks.Go(func() {
			results[i] = checkServer(ctx, &reader{settings: settings, identifiers: identifiers[i]}, server)
		})
	}
	checks.Wait()
	steps := append(slices.Concat(results...), compareIdentifiers(servers, identifiers)...)
	return wire.DirectoryTest{Steps: steps, OK: !slices.ContainsFunc(steps, func(s wire.DirectoryTestStep) bool { return s.Status == "fail" })}
}

// compareIdentifiers fails each server that identifies an entry differently from an earlier server,
// because a failover would make that user a leaver.
func compareIdentifiers(servers []string, identifiers []map[string]string) (steps []wire.DirectoryTestStep) {
	for i, own := range identifiers {
		for j, earlier := range identifiers[:i] {
			var differing []string
			for dn, id := range own {
				if earlier[dn] != "" && earlier[dn] != id {
					differing = append(differing, dn)
				}
			}
			if len(differing) > 0 {
				steps = append(steps, wire.DirectoryTestStep{
					Step: "server", Status: "fail",
					Detail: fmt.Sprintf("%s and %s have different identifiers for %d entries, such as %q", servers[j], servers[i], len(differing), slices.Min(differing)),
					Hint:   "list only replicas of one directory, or set an ID attribute (--id-attribute) that is the same on all servers",
				})
				break
			}
		}
	}
	return steps
}

func checkServer(ctx context.Context, r *reader, server string) []wire.DirectoryTestStep {
	failure := r.useServer(ctx, server, requestTimeout, func(*ldap.Conn) *Error {
		_, failure := r.readSnapshot()
		return failure
	})
	if unknown := r.explainUnknownStatus(); unknown != nil {
		r.steps = append(r.steps, wire.DirectoryTestStep{Step: unknown.Step, Status: "fail", Detail: unknown.Detail, Hint: unknown.Hint})
	}
	switch {
	case failure == nil:
		return r.steps
	case ctx.Err() != nil && r.entries > 0:
		r.noteStep(failure.Step, fmt.Sprintf("read %d entries before the test's time limit", r.entries),
			"the directory is large or slow; a dry run of the synchronization reads all of it")
		return r.steps
	case ctx.Err() != nil && failure.Step == "users":
		failure.Hint = "the search is slow: index the attributes of the user filter, or narrow the base DN; a dry run of the synchronization waits longer"
	case failure.Step == "connect":
		failure.Detail = server + ": " + failure.Detail
	}
	return append(r.steps, wire.DirectoryTestStep{Step: failure.Step, Status: "fail", Detail: failure.Detail, Hint: failure.Hint})
}
