package access

import (
	"context"
	"log/slog"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/net/ratelimit"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/seal"
	"github.com/sotto-edge/sotto/kms/wire"
)

const (
	maxQueued    = 1024            // entries
	drainTimeout = 5 * time.Second // for queued entries at shutdown
)

// AuditLog records opened and refused sessions in the audit chain. It writes asynchronously: a
// session releases no key by itself, and each release is audited in its own transaction. Refusals
// are rate-limited, and the next record carries the number of suppressed ones.
type AuditLog struct {
	keys   *keyring.Keyring
	org    string
	log    *slog.Logger
	sealed func() bool
	queue  chan audit.Entry

	// Separate limits, so that anonymous clients cannot hide attempts made with a valid token.
	anonymous, authenticated *ratelimit.AuditLimiter
}

// NewAuditLog returns the audit log of an organisation. sealed reports whether the KMS is sealed, in
// which case nothing can be written. Entries are written while Run runs.
func NewAuditLog(keys *keyring.Keyring, org string, sealed func() bool, log *slog.Logger) *AuditLog {
	return &AuditLog{
		keys: keys, org: org, log: log, sealed: sealed, queue: make(chan audit.Entry, maxQueued),
		anonymous: ratelimit.NewAuditLimiter(time.Now), authenticated: ratelimit.NewAuditLimiter(time.Now),
	}
}

// SessionOpened records a new session. It fails if the KMS is sealed.
func (j *AuditLog) SessionOpened(caller wire.Caller) error {
	if j.sealed() {
		return seal.ErrSealed
	}
	j.enqueue("session.open", caller, audit.Done, "")
	return nil
}

// SessionRefused records a refused session, and reports whether the rate limit allowed that.
func (j *AuditLog) SessionRefused(caller wire.Caller, cause string) bool {
	note, ok := j.allowRefusal(caller)
	if ok {
		j.enqueue("session.open", caller, audit.Refused, cause+note)
	}
	return ok
}

// AdminRefused records a refused request to the key administration API.
func (j *AuditLog) AdminRefused(caller wire.Caller, reason string) {
	note, ok := j.allowRefusal(caller)
	if !ok {
		return
	}
	j.enqueue("keys.administer", caller, audit.Refused, reason+note)
	j.log.Warn("administrator refused", slog.String("user", caller.User), slog.String("device", caller.Device), slog.String("cause", reason))
}

// allowRefusal reports whether a refusal may be recorded, and returns a suffix for its reason.
func (j *AuditLog) allowRefusal(caller wire.Caller) (note string, ok bool) {
	if caller.User == "" {
		return j.anonymous.Admit("")
	}
	return j.authenticated.Admit(caller.User + "@" + caller.Domain)
}

func (j *AuditLog) enqueue(event string, caller wire.Caller, outcome audit.Outcome, reason string) {
	actor := caller.User
	if actor != "" {
		actor = strings.TrimSuffix(actor, "@"+caller.Domain) + "@" + caller.Domain // the keyring's form
	}
	e := audit.Entry{
		Org: j.org, Event: event, Outcome: outcome, Reason: reason, Actor: actor, Client: caller.Client, Service: caller.Service,
		Via: caller.Peer, Object: caller.Session, Resource: caller.Suite,
	}
	select {
	case j.queue <- e:
	default:
		j.log.Error("audit entry dropped: queue full", slog.String("event", event), slog.String("session", caller.Session))
	}
}

// Run writes entries until the context ends, and then writes the queued ones. End the context after
// all producers have stopped.
func (j *AuditLog) Run(ctx context.Context) error {
	writing, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(drainTimeout, cancel) })()
	for {
		select {
		case e := <-j.queue:
			j.write(writing, j.drain(e)...)
		case <-ctx.Done():
			if len(j.queue) > 0 {
				j.write(writing, j.drain(<-j.queue)...)
			}
			return nil
		}
	}
}

// drain returns first and the entries queued behind it.
func (j *AuditLog) drain(first audit.Entry) []audit.Entry {
	entries := []audit.Entry{first}
	for range len(j.queue) {
		entries = append(entries, <-j.queue)
	}
	return entries
}

func (j *AuditLog) write(ctx context.Context, entries ...audit.Entry) {
	if j.sealed() { // the entries appear only in the process log
		return
	}
	err := j.keys.Record(ctx, entries...)
	if err != nil && len(entries) > 1 { // a single entry may be the cause
		for _, e := range entries {
			j.write(ctx, e)
		}
	} else if err != nil {
		j.log.Error("audit entry not written", slog.String("event", entries[0].Event), slog.String("session", entries[0].Object), slog.Any("err", err))
	}
}
