// Package store implements the database of the SIP gateway: trunks, routes, registrar accounts, the
// dial-out policy, blocks, the checkpoints of calls in progress, and call detail records (CDRs).
//
// Call [Open], keep [Store.Run] running, and read settings from [Store.Snapshot].
//
// Guarantees:
//   - Reading settings does no I/O, so calls are routed during a database outage. With Config.Dir,
//     a gateway also starts during one; see [Fallback].
//   - Passwords are stored encrypted and bound to their row: changing a trunk's address in the
//     database does not redirect its password.
//   - Gateways that share a PostgreSQL database see a change within two seconds.
package store

import (
	"context"
	"crypto/cipher"
	"embed"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	db "github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	pollInterval  = 2 * time.Second
	pruneInterval = time.Hour
	keyCheckLabel = "sotto sip key check"
)

// Errors to match with errors.Is.
var (
	ErrNotFound = errors.New("not found")
	ErrInvalid  = errors.New("invalid")
	ErrConflict = errors.New("conflict")
	ErrWrongKey = errors.New("sip store: the secrets key is not the one that encrypts the database")
)

//go:embed migrations
var migrations embed.FS

// Domain holds the tables and queries of the gateway.
var Domain = db.NewDomain("sip", migrations)

// Domains returns all tables of the database. The shared state holds the lease of scheduled backups.
func Domains() []*db.Domain { return []*db.Domain{Domain, sharedstate.Domain} }

var (
	insertState    = Domain.Query(`INSERT INTO sip_state (id, revision, key_check) VALUES (1, 0, ?) ON CONFLICT DO NOTHING`)
	selectState    = Domain.Query(`SELECT revision, key_check FROM sip_state WHERE id = 1`)
	bumpRevision   = Domain.Query(`UPDATE sip_state SET revision = revision + 1 WHERE id = 1`)
	selectSettings = Domain.Query(`SELECT kind, name, body, secret FROM sip_settings`)
)

// Config configures a Store.
type Config struct {
	Database  string        // an SQLite file or a PostgreSQL address
	Key       [32]byte      // encrypts passwords
	Retention time.Duration // how long CDRs are kept; 0 is forever
	Log       *slog.Logger  // nil discards

	Dir      string        // for local copies and spooled CDRs; empty keeps none
	Site     string        // cluster.region
	Autonomy time.Duration // cluster.autonomy_hours
	// GuardOpen, if set, wraps each attempt to open the database.
	GuardOpen func(ctx context.Context, open func() error) error
}

// Store is the open database. It is safe for concurrent use.
type Store struct {
	Bindings *BindingTable
	Peers    *PeerTable
	Fallback *Fallback
	Ledger   *Ledger
	Spool    *Spool

	db        *connection
	aead      cipher.AEAD
	id        string
	owner     string // of checkpoints; see Lease
	shared    bool
	retention time.Duration
	clock     func() *db.RetentionClock // once the database is open
	log       *slog.Logger

	publishMu sync.Mutex // orders replacements of snapshot
	snapshot  atomic.Pointer[Snapshot]
	// ahead is a snapshot whose revision the database has lost. That revision can recur with other settings.
	ahead atomic.Pointer[Snapshot]
}

// Open opens or creates the database and loads the settings. If it starts from a local copy instead, it
// keeps trying until the context ends.
func Open(ctx context.Context, cfg Config) (_ *Store, err error) {
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	s := &Store{aead: newCipher(cfg.Key), owner: newOwner(cfg), shared: db.Remote(cfg.Database), retention: cfg.Retention, log: cfg.Log}
	if cfg.GuardOpen == nil {
		cfg.GuardOpen = func(_ context.Context, open func() error) error { return open() }
	}
	if s.Fallback, err = newFallback(s, cfg); err != nil {
		return nil, err
	}
	if s.Spool, err = openSpool(s, cfg.Dir); err != nil {
		return nil, err
	}
	s.Ledger = newLedger(s)
	if err := s.Fallback.openDatabase(ctx, cfg); err != nil {
		return nil, errors.Join(err, s.db.Close())
	}
	s.Bindings = &BindingTable{s.db, s.aead, s.owner, s.Snapshot, s.Shared()}
	startedAt := time.Now()
	s.clock = sync.OnceValue(func() *db.RetentionClock { return s.db.store.NewRetentionClock(startedAt, cfg.Log) })
	return s, nil
}

// ID identifies the database. Gateways that share one have the same ID.
func (s *Store) ID() string { return s.id }

// Snapshot returns the current settings.
func (s *Store) Snapshot() *Snapshot { return s.snapshot.Load() }

// Refresh loads the settings if another gateway has changed them.
func (s *Store) Refresh(ctx context.Context) error {
	database := s.db.findStore()
	if database == nil {
		return db.ErrUnavailable
	}
	var next *Snapshot
	err := database.View(ctx, func(tx *db.Tx) (err error) {
		next, err = s.loadSnapshot(tx)
		return err
	})
	if err == nil {
		s.publishSnapshot(next)
	}
	return err
}

// Run follows changes by other gateways and deletes expired records until the context ends.
func (s *Store) Run(ctx context.Context) error {
	tasks := run.NewGroup(ctx)
	if s.shared {
		tasks.Go("settings", s.Fallback.followDatabase)
	}
	tasks.Go("retention", func(ctx context.Context) error {
		for ; ctx.Err() == nil; run.Sleep(ctx, pruneInterval) {
			if err := s.Prune(ctx, time.Now()); err != nil && ctx.Err() == nil {
				s.log.Warn("SIP database maintenance failed", "err", err)
			}
		}
		return nil
	})
	return tasks.Wait()
}

// Stats returns the counters of the database.
func (s *Store) Stats() db.Stats {
	if database := s.db.findStore(); database != nil {
		return database.Stats()
	}
	return db.Stats{}
}

// Close closes the database.
func (s *Store) Close() error { return s.db.Close() }

func (s *Store) publishSnapshot(next *Snapshot) {
	s.publishMu.Lock()
	defer s.publishMu.Unlock()
	previous := s.snapshot.Load()
	if previous != nil && previous.Revision >= next.Revision {
		return
	}
	s.snapshot.Store(next)
	if previous != nil {
		close(previous.Replaced)
	}
}

// loadSnapshot returns the settings as the transaction sees them.
func (s *Store) loadSnapshot(tx *db.Tx) (*Snapshot, error) {
	var revision int64
	var check []byte
	current := s.snapshot.Load() // first, so that it is not newer than the transaction
	if err := tx.One(selectState, nil, &revision, &check); err != nil {
		return nil, err
	}
	if current != nil && current.Revision > revision {
		s.ahead.Store(current)
	} else if current != nil && current.Revision == revision && current != s.ahead.Load() {
		return current, nil
	}
	if _, err := s.aead.Open(nil, nil, check, []byte(keyCheckLabel)); err != nil {
		return nil, ErrWrongKey
	}
	rows, err := readSettingRows(tx)
	if err != nil {
		return nil, err
	}
	return decodeSettings(s.aead, revision, rows)
}

func readSettingRows(tx *db.Tx) ([]*settingRow, error) {
	rows, err := db.All(tx, selectSettings, nil, func(r db.Row) (*settingRow, error) {
		row := new(settingRow)
		return row, r.Scan(&row.kind, &row.name, &row.body, &row.secret)
	})
	if err != nil {
		return nil, err
	}
	// PostgreSQL's ORDER BY depends on the collation.
	slices.SortFunc(rows, compareRows)
	return rows, nil
}

func decodeSettings(aead cipher.AEAD, revision int64, rows []*settingRow) (*Snapshot, error) {
	for _, row := range rows {
		if err := row.decode(aead); err != nil {
			return nil, fmt.Errorf("sip store: read %s %q: %w", row.kind, row.name, err)
		}
	}
	return buildSnapshot(revision, rows), nil
}

// buildSnapshot takes decoded rows.
func buildSnapshot(revision int64, rows []*settingRow) *Snapshot {
	next := &Snapshot{
		Revision: revision, Policy: DefaultPolicy(), Access: DefaultAccess(), Calling: defaultCalling,
		Replaced: make(chan struct{}), rows: rows,
	}
	for _, row := range rows {
		switch value := row.value.(type) {
		case Trunk:
			next.Trunks = append(next.Trunks, value)
		case Route:
			next.Routes = append(next.Routes, value)
		case Account:
			next.Accounts = append(next.Accounts, value)
		case Block:
			next.Blocks = append(next.Blocks, value)
		case Extension:
			next.Extensions = append(next.Extensions, value)
		case ApplicationLimits:
			next.Applications = append(next.Applications, value)
		case Calling:
			next.Calling = value
		case Access:
			next.Access = value
		case Policy:
			next.Policy = value
		}
	}
	return next
}

var defaultCalling = Calling{RingSeconds: defaultRingSeconds}

// Values of sip_settings.kind.
const (
	kindTrunk   = "trunk"
	kindRoute   = "route"
	kindAccount = "account"
	kindPolicy  = "policy"
	kindAccess  = "access"
	kindBlock   = "block"

	kindExtension   = "extension"
	kindCalling     = "calling"
	kindApplication = "application"
)

// settingRow is immutable once it is decoded, and successive snapshots share it.
type settingRow struct {
	kind, name, body string
	secret           []byte
	value            any // set by decode; nil for a kind that this version does not know
}

func (r *settingRow) additionalData() []byte {
	return []byte(r.kind + "\x00" + r.name + "\x00" + r.body)
}

// passwords is the plaintext of sip_settings.secret.
type passwords struct {
	Password string   `json:"password,omitempty"`
	Inbound  string   `json:"inbound,omitempty"`
	Headers  []string `json:"headers,omitempty"`
}

func (r *settingRow) decode(aead cipher.AEAD) error {
	plaintext, err := aead.Open(nil, nil, r.secret, r.additionalData())
	if err != nil {
		return errors.New("the row was modified outside the gateway")
	}
	var secret passwords
	if err := json.Unmarshal(plaintext, &secret); err != nil {
		return err
	}
	switch r.kind {
	case kindTrunk:
		return decodeBody(r, Trunk{
			Password: secret.Password, InboundPassword: secret.Inbound,
			TrunkIdentity: TrunkIdentity{Headers: secret.Headers}, TrunkBehavior: legacyTrunkBehavior,
		})
	case kindRoute:
		return decodeBody(r, Route{})
	case kindAccount:
		return decodeBody(r, Account{Password: secret.Password, RequireTLS: new(false), SRTP: SRTPOptional})
	case kindBlock:
		return decodeBody(r, Block{})
	case kindExtension:
		return decodeBody(r, Extension{})
	case kindApplication:
		return decodeBody(r, ApplicationLimits{})
	case kindCalling:
		return decodeBody(r, defaultCalling)
	case kindAccess:
		return decodeBody(r, DefaultAccess())
	case kindPolicy:
		return decodeBody(r, DefaultPolicy())
	}
	return nil
}

// decodeBody takes a value with the defaults for members that the body lacks.
func decodeBody[T any](r *settingRow, value T) error {
	err := json.Unmarshal([]byte(r.body), &value)
	r.value = value
	return err
}
