// Package store implements the database of the SIP gateway: trunks, routes, registrar accounts, the
// dial-out policy, blocks, the checkpoints of calls in progress, and call detail records (CDRs).
//
// Call [Open], keep [Store.Run] running, and read settings from [Store.Snapshot].
//
// Guarantees:
//   - Reading settings does no I/O, so calls are routed during a database outage.
//   - Passwords are stored encrypted and bound to their row: changing a trunk's address in the
//     database does not redirect its password.
//   - Gateways that share a PostgreSQL database see a change within two seconds.
package store

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/sha256"
	"embed"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/id"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	db "github.com/sotto-edge/sotto/internal/store"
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
	ErrWrongKey = errors.New("sip store: the secrets key is not the one that the database was created with")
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
}

// Store is the open database. It is safe for concurrent use.
type Store struct {
	Bindings *BindingTable
	Peers    *PeerTable

	db        *db.Store
	aead      cipher.AEAD
	id        string
	owner     string // of checkpoints; see Lease
	shared    bool
	retention time.Duration
	clock     *db.RetentionClock
	log       *slog.Logger

	publishMu sync.Mutex // orders replacements of snapshot
	snapshot  atomic.Pointer[Snapshot]
}

// Open opens or creates the database and loads the settings.
func Open(ctx context.Context, cfg Config) (*Store, error) {
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	block, err := aes.NewCipher(cfg.Key[:])
	if err != nil {
		return nil, fmt.Errorf("sip store: %w", err)
	}
	s := &Store{owner: id.New("gw_"), shared: db.Remote(cfg.Database), retention: cfg.Retention, log: cfg.Log}
	if s.aead, err = cipher.NewGCMWithRandomNonce(block); err != nil {
		return nil, fmt.Errorf("sip store: %w", err)
	}
	s.db, err = db.Open(ctx, db.Config{
		Database: cfg.Database, Domains: Domains(), Connections: 4, SmallCache: true, Log: cfg.Log,
	})
	if err != nil {
		return nil, err
	}
	s.Bindings = &BindingTable{s.db, s.aead, s.owner, s.Snapshot, s.Shared()}
	s.Peers = &PeerTable{s.db, s.aead, s.owner}
	location := ""
	if !s.shared {
		host, _ := os.Hostname() // the path alone is enough on one machine
		location = host + cfg.Database
	}
	s.clock = s.db.NewRetentionClock(time.Now(), cfg.Log)
	err = s.db.Update(ctx, func(tx *db.Tx) error {
		if _, err := tx.Exec(insertState, s.aead.Seal(nil, nil, nil, []byte(keyCheckLabel))); err != nil {
			return err
		}
		var check []byte
		err := tx.One(selectState, nil, new(int64), &check)
		// The nonce of the check value is random. A restored copy differs in its location.
		s.id = fmt.Sprintf("%.8x", sha256.Sum256(append(check, location...)))
		return err
	})
	if err == nil {
		err = s.Refresh(ctx)
	}
	if err != nil {
		return nil, errors.Join(err, s.db.Close())
	}
	return s, nil
}

// ID identifies the database. Gateways that share one have the same ID.
func (s *Store) ID() string { return s.id }

// Snapshot returns the current settings.
func (s *Store) Snapshot() *Snapshot { return s.snapshot.Load() }

// Refresh loads the settings if another gateway has changed them.
func (s *Store) Refresh(ctx context.Context) error {
	var next *Snapshot
	err := s.db.View(ctx, func(tx *db.Tx) (err error) {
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
	var poll <-chan time.Time
	if s.shared {
		poll = time.Tick(pollInterval)
	}
	prune := time.NewTimer(0)
	defer prune.Stop()
	for {
		var err error
		select {
		case <-ctx.Done():
			return nil
		case <-poll:
			err = s.Refresh(ctx)
		case now := <-prune.C:
			err = s.Prune(ctx, now)
			prune.Reset(pruneInterval)
		}
		if err != nil && ctx.Err() == nil {
			s.log.Warn("SIP database maintenance failed", "err", err)
		}
	}
}

// Stats returns the counters of the database.
func (s *Store) Stats() db.Stats { return s.db.Stats() }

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
	next := &Snapshot{Policy: DefaultPolicy(), Access: DefaultAccess(), Calling: Calling{RingSeconds: defaultRingSeconds}, Replaced: make(chan struct{})}
	var check []byte
	if err := tx.One(selectState, nil, &next.Revision, &check); err != nil {
		return nil, err
	}
	if current := s.snapshot.Load(); current != nil && current.Revision == next.Revision {
		return current, nil
	}
	if _, err := s.aead.Open(nil, nil, check, []byte(keyCheckLabel)); err != nil {
		return nil, ErrWrongKey
	}
	rows, err := db.All(tx, selectSettings, nil, func(r db.Row) (row settingRow, err error) {
		err = r.Scan(&row.kind, &row.name, &row.body, &row.secret)
		return row, err
	})
	if err != nil {
		return nil, err
	}
	// PostgreSQL's ORDER BY depends on the collation.
	slices.SortFunc(rows, func(a, b settingRow) int { return strings.Compare(a.name, b.name) })
	for _, row := range rows {
		if err := decodeSetting(s.aead, next, row); err != nil {
			return nil, fmt.Errorf("sip store: read %s %q: %w", row.kind, row.name, err)
		}
	}
	return next, nil
}

// Values of sip_settings.kind.
const (
	kindTrunk   = "trunk"
	kindRoute   = "route"
	kindAccount = "account"
	kindPolicy  = "policy"
	kindAccess  = "access"
	kindBlock   = "block"

	kindExtension = "extension"
	kindCalling   = "calling"
)

type settingRow struct {
	kind, name, body string
	secret           []byte
}

func (r settingRow) additionalData() []byte {
	return []byte(r.kind + "\x00" + r.name + "\x00" + r.body)
}

// passwords is the plaintext of sip_settings.secret.
type passwords struct {
	Password string   `json:"password,omitempty"`
	Inbound  string   `json:"inbound,omitempty"`
	Headers  []string `json:"headers,omitempty"`
}

func decodeSetting(aead cipher.AEAD, into *Snapshot, row settingRow) error {
	plaintext, err := aead.Open(nil, nil, row.secret, row.additionalData())
	if err != nil {
		return errors.New("the row was modified outside the gateway")
	}
	var secret passwords
	if err := json.Unmarshal(plaintext, &secret); err != nil {
		return err
	}
	body := []byte(row.body)
	switch row.kind {
	case kindTrunk:
		return appendDecoded(&into.Trunks, body, Trunk{
			Password: secret.Password, InboundPassword: secret.Inbound,
			TrunkIdentity: TrunkIdentity{Headers: secret.Headers}, TrunkBehavior: legacyTrunkBehavior,
		})
	case kindRoute:
		return appendDecoded(&into.Routes, body, Route{})
	case kindAccount:
		return appendDecoded(&into.Accounts, body, Account{Password: secret.Password, SRTP: SRTPOptional})
	case kindBlock:
		return appendDecoded(&into.Blocks, body, Block{})
	case kindExtension:
		return appendDecoded(&into.Extensions, body, Extension{})
	case kindCalling:
		return json.Unmarshal(body, &into.Calling)
	case kindAccess:
		return json.Unmarshal(body, &into.Access)
	case kindPolicy:
		return json.Unmarshal(body, &into.Policy)
	}
	return nil
}

func appendDecoded[T any](list *[]T, body []byte, value T) error {
	if err := json.Unmarshal(body, &value); err != nil {
		return err
	}
	*list = append(*list, value)
	return nil
}
