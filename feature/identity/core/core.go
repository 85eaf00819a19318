// Package core is the base of all parts of the identity service: transactions, the audit log, and
// callers with the rows that identify them.
//
// A part is a package in this directory's parent that has its own tables and operations. It may
// read the tables of others, and changes them through their functions. Its imports form no cycle:
// where a lower part needs a higher one, it declares an interface, which feature/identity connects.
//
// A function that takes a transaction returns errors as they are. An operation passes its error
// through ReportError, after the transaction, so that a refusal is audited although its change is
// rolled back.
package core

import (
	"context"
	"embed"
	"encoding/json"
	"log/slog"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/feature/identity/counters"
	"github.com/sotto-edge/sotto/internal/net/ratelimit"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/run"
)

//go:embed migrations/*.sql
var migrations embed.FS

// Domain holds the tables of all parts of the service.
var Domain = store.NewDomain("identity", migrations)

// TokenLifetime is how long a cloud or KMS token is valid.
const TokenLifetime = 5 * time.Minute

// Config holds what every part of the service needs. All fields are required.
type Config struct {
	// Name is the domain of the service, and of its first organisation.
	Name  string
	Store *store.Store
	Now   func() time.Time
	Log   *slog.Logger
}

// Core runs the transactions of one instance of the service, and writes its audit log. It is safe
// for concurrent use.
type Core struct {
	Name string
	Now  func() time.Time
	Log  *slog.Logger

	Counters *counters.Set

	store    *store.Store
	refusals *ratelimit.AuditLimiter
	changed  run.Bell // rings after a transaction that has published a change

	mu        sync.Mutex // serializes write transactions, which would only conflict with each other
	published bool       // the running transaction has published a change; guarded by mu
}

// New returns a Core.
func New(cfg Config) *Core {
	return &Core{Name: cfg.Name, Now: cfg.Now, Log: cfg.Log, Counters: counters.NewSet(), store: cfg.Store, refusals: ratelimit.NewAuditLimiter(cfg.Now)}
}

// FormatURL returns the URL that a DPoP proof names for a path, whatever the transport.
func (s *Core) FormatURL(path string) string { return "identity://" + s.Name + path }

// View runs a read-only transaction.
func (s *Core) View(ctx context.Context, f func(*store.Tx) error) error { return s.store.View(ctx, f) }

// Poll runs queries that need not see the same state.
func (s *Core) Poll(ctx context.Context, f func(*store.Tx) error) error { return s.store.Poll(ctx, f) }

// Update runs a write transaction. f may run more than once, and must not call Update.
func (s *Core) Update(ctx context.Context, f func(*store.Tx) error) error {
	return s.serializeWrite(func() error { return s.store.Update(ctx, f) })
}

func (s *Core) serializeWrite(write func() error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.published = false
	err := write()
	if err == nil && s.published {
		s.changed.Ring()
	}
	return err
}

// UpdateAsCaller runs f if the caller still has a right, audits the entry that f returns, and
// reports any error.
func (s *Core) UpdateAsCaller(ctx context.Context, c *Caller, right policy.Right, f func(*store.Tx) (Entry, error)) error {
	return s.ReportError(ctx, s.Update(ctx, func(tx *store.Tx) error {
		if err := c.Reauthorize(tx, right); err != nil {
			return err
		}
		e, err := f(tx)
		if err != nil {
			return err
		}
		return s.Record(tx, e)
	}))
}

// Read runs a query, and converts its error for the client.
func Read[T any](ctx context.Context, s *Core, query func(*store.Tx) (T, error)) (out T, err error) {
	err = s.View(ctx, func(tx *store.Tx) (err error) {
		out, err = query(tx)
		return err
	})
	return out, s.ReportError(ctx, err)
}

// Write runs a change if the caller is still signed in, and audits it. key may be empty.
func Write[T any](ctx context.Context, s *Core, c *Caller, key string, request any, change func(*store.Tx) (T, Entry, error)) (T, error) {
	out, err := UpdateOnce(ctx, s, c, key, request, func(tx *store.Tx) (out T, err error) {
		if err := c.Reauthorize(tx, policy.Nothing); err != nil {
			return out, err
		}
		out, e, err := change(tx)
		if err != nil {
			return out, err
		}
		return out, s.Record(tx, e)
	})
	return out, s.ReportError(ctx, err)
}

// UpdateOnce runs a write transaction once for each idempotency key of the caller, and returns the
// stored result when the request is repeated. Without a key it runs every time.
func UpdateOnce[T any](ctx context.Context, s *Core, c *Caller, key string, request any, f func(*store.Tx) (T, error)) (out T, err error) {
	if key == "" {
		err = s.Update(ctx, func(tx *store.Tx) (err error) {
			out, err = f(tx)
			return err
		})
		return out, err
	}
	text, err := json.Marshal(request)
	if err != nil {
		return out, err
	}
	var response []byte
	err = s.serializeWrite(func() (err error) {
		response, _, err = s.store.Once(ctx, store.Key{Scope: "identity " + c.Actor(), ID: key, Request: text}, func(tx *store.Tx) ([]byte, error) {
			made, err := f(tx)
			if err != nil {
				return nil, err
			}
			return json.Marshal(made)
		})
		return err
	})
	if err == nil {
		err = json.Unmarshal(response, &out)
	}
	return out, err
}
