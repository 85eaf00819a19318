// Package audit implements the KMS's tamper-evident audit log of key releases and access changes.
//
// There is one hash chain per organisation and one, named "", for the KMS itself. Sink forwards
// records to the organisation's syslog; Spool holds them in a file while the database is
// unavailable. The log contains no messages or keys, but it does contain user IDs and the queries of
// compliance officers, and is as confidential as those.
//
// Guarantees:
//   - A record is written in the transaction that it describes: no key is released before its
//     record is durable.
//   - Each record includes the SHA-256 of its predecessor, and the chain head has a MAC under a key
//     that is stored only wrapped, so Verify detects modified, deleted, reordered and truncated
//     records. Append checks that MAC before it replaces it, and records a mismatch in the chain.
//   - A rollback to an earlier genuine head, or to an empty log that the KMS then continues, is
//     detected only with an Anchor: a chain head that was noted or received over syslog.
package audit

import (
	"crypto/hmac"
	"crypto/sha256"
	"embed"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/seal"
)

//go:embed migrations/*.sql
var migrations embed.FS

// Domain is the tables of this package.
var Domain = store.NewDomain("kms_audit", migrations)

const columns = `seq, at, event, outcome, reason, actor, client, service, via, object, resource, hash`

var (
	getHead  = Domain.Query(`SELECT h.seq, h.hash, h.mac, coalesce(k.kek, ''), k.wrapped FROM audit_head h LEFT JOIN audit_key k ON k.org = h.org WHERE h.org = ?`)
	putHead  = Domain.Query(`INSERT INTO audit_head (org, seq, hash, mac) VALUES (?, ?, ?, ?) ON CONFLICT (org) DO UPDATE SET seq = excluded.seq, hash = excluded.hash, mac = excluded.mac`)
	addRow   = Domain.Query(`INSERT INTO audit_row (org, ` + columns + `) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)`)
	rowsFrom = Domain.Query(`SELECT ` + columns + ` FROM audit_row WHERE org = ? AND seq > ? ORDER BY seq LIMIT ?`)
	lastRows = Domain.Query(`SELECT ` + columns + ` FROM audit_row WHERE org = ? AND seq < ? ORDER BY seq DESC LIMIT ?`)
	getKey   = Domain.Query(`SELECT kek, wrapped FROM audit_key WHERE org = ?`)
	addKey   = Domain.Query(`INSERT INTO audit_key (org, kek, wrapped) VALUES (?, ?, ?)`)
	setKey   = Domain.Query(`UPDATE audit_key SET kek = ?, wrapped = ? WHERE org = ?`)
	chains   = Domain.Query(`SELECT org FROM audit_head UNION SELECT org FROM audit_row UNION SELECT org FROM seal_kek ORDER BY org`)
)

// Outcome is how what a row records went.
type Outcome string

// The outcomes.
const (
	Done    Outcome = "done"
	Refused Outcome = "refused"
)

// Entry is what is recorded. Text that is no UTF-8 is mended, not refused.
type Entry struct {
	Org      string // whose chain; "" is the KMS's own
	Event    string // "key.release", …
	Outcome  Outcome
	Reason   string // for the audit alone; a stranger hears less
	Actor    string // user or service account
	Client   string // the device, or whatever it calls itself
	Service  string // type of a service account
	Via      string // another KMS that asked for the actor
	Object   string // what it is about
	Resource string // and what that belongs to
}

// Row is an entry in its chain.
type Row struct {
	Entry
	Seq  int64 // from 1
	At   time.Time
	Hash [sha256.Size]byte
}

// ErrTooLong is the error of an entry with a text that is too long.
var ErrTooLong = errors.New("audit: entry field too long")

// maxText bounds each text of an entry.
const maxText = 1024

// eventBegin is recorded in the chain of the KMS when that of an organisation begins: a chain that is gone whole is missed.
const eventBegin = "audit.begin"

// eventTamper follows a chain head whose MAC was invalid.
const eventTamper = "audit.tamper"

// Log appends to the chains. All methods may be called from any goroutine.
type Log struct {
	barrier *seal.Barrier
	now     func() time.Time

	mu   sync.Mutex
	keys map[string]seal.Key // by the box that it came in: what is rolled back never comes again
}

// New returns the log of a KMS. now is the clock that rows are dated by; their order is by number, whatever it says.
func New(b *seal.Barrier, now func() time.Time) *Log {
	return &Log{barrier: b, now: now, keys: map[string]seal.Key{}}
}

// Append records an entry in the transaction of what it is about.
func (l *Log) Append(tx *store.Tx, e Entry) (Row, error) { return l.append(tx, e, l.now()) }

func (l *Log) append(tx *store.Tx, e Entry, at time.Time) (Row, error) {
	for _, s := range e.texts() {
		if len(*s) > maxText {
			return Row{}, ErrTooLong
		}
		*s = strings.ReplaceAll(strings.ToValidUTF8(*s, "\ufffd"), "\x00", "\ufffd")
	}
	r := Row{Entry: e, Seq: 1, At: store.Time(store.Micros(at))}
	var prev, mac []byte
	var box seal.Box // of the key of the head
	var hasHead bool
	switch err := tx.One(getHead, []any{e.Org}, &r.Seq, &prev, &mac, &box.KEK, &box.Bytes); {
	case err == nil:
		r.Seq, hasHead = max(r.Seq+1, 1), true // Verify reads no row before 1
	case !errors.Is(err, store.ErrNone):
		return Row{}, err
	case e.Org != "":
		if _, err := l.append(tx, Entry{Event: eventBegin, Outcome: Done, Object: e.Org}, at); err != nil {
			return Row{}, err
		}
	}
	key, err := l.open(tx, e.Org, box)
	if errors.Is(err, store.ErrNone) {
		key, err = l.fresh(tx, e.Org)
	}
	if err != nil {
		return Row{}, err
	}
	if hasHead && !hmac.Equal(mac, headMAC(key, e.Org, r.Seq-1, prev)) {
		// The next MAC would authenticate the forged chain. Refusing instead would stop all key releases.
		evidence := Row{Entry: Entry{Org: e.Org, Event: eventTamper, Outcome: Refused, Reason: "invalid MAC on the chain head"}, Seq: r.Seq, At: r.At}
		if evidence, err = insertRow(tx, key, evidence, prev); err != nil {
			return Row{}, err
		}
		r.Seq, prev = r.Seq+1, evidence.Hash[:]
	}
	return insertRow(tx, key, r, prev)
}

// insertRow chains a row to the hash of its predecessor, and makes it the head.
func insertRow(tx *store.Tx, key seal.Key, r Row, prev []byte) (Row, error) {
	r.Hash = r.hash(prev)
	// The head is written first, so that concurrent appends conflict there and the later one is retried.
	if _, err := tx.Exec(putHead, r.Org, r.Seq, r.Hash[:], headMAC(key, r.Org, r.Seq, r.Hash[:])); err != nil {
		return Row{}, err
	}
	_, err := tx.Exec(addRow, r.Org, r.Seq, store.Micros(r.At), r.Event, string(r.Outcome), r.Reason, r.Actor, r.Client, r.Service, r.Via, r.Object, r.Resource, r.Hash[:])
	return r, err
}

// texts are all texts of an entry, in the order of the hash.
func (e *Entry) texts() []*string {
	return []*string{&e.Org, &e.Event, (*string)(&e.Outcome), &e.Reason, &e.Actor, &e.Client, &e.Service, &e.Via, &e.Object, &e.Resource}
}

// hash chains the row to the one before: its hash, the number, the time, and each text behind its length.
func (r *Row) hash(prev []byte) [sha256.Size]byte {
	b := []byte("sotto kms audit 1\x00")
	b = append(b, prev...)
	b = binary.BigEndian.AppendUint64(b, uint64(r.Seq))
	b = binary.BigEndian.AppendUint64(b, uint64(store.Micros(r.At)))
	for _, s := range r.texts() {
		b = binary.BigEndian.AppendUint32(b, uint32(len(*s)))
		b = append(b, *s...)
	}
	return sha256.Sum256(b)
}

func headMAC(key seal.Key, org string, seq int64, hash []byte) []byte {
	m := hmac.New(sha256.New, key.Expose())
	m.Write([]byte("sotto kms audit head 1\x00"))
	m.Write(binary.BigEndian.AppendUint64(nil, uint64(seq)))
	m.Write(hash)
	m.Write([]byte(org))
	return m.Sum(nil)
}

func keyPlace(org string) seal.Place { return seal.Place{Org: org, Kind: "audit", ID: "head"} }

// fresh makes the key of a chain's head.
func (l *Log) fresh(tx *store.Tx, org string) (seal.Key, error) {
	key := seal.RandomKey()
	box, err := l.barrier.Wrap(tx, keyPlace(org), key)
	if err == nil {
		_, err = tx.Exec(addKey, org, box.KEK, box.Bytes)
	}
	return key, err
}

// open returns the key of a chain's head from its box.
func (l *Log) open(tx *store.Tx, org string, box seal.Box) (seal.Key, error) {
	if box.KEK == "" {
		return seal.Key{}, store.ErrNone
	}
	if sealed, _ := l.barrier.Sealed(); sealed {
		return seal.Key{}, seal.ErrSealed
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if key, ok := l.keys[string(box.Bytes)]; ok {
		return key, nil
	}
	key, err := l.barrier.Unwrap(tx, keyPlace(org), box)
	if err != nil {
		return seal.Key{}, err
	}
	if len(l.keys) >= 1000 {
		clear(l.keys)
	}
	l.keys[string(box.Bytes)] = key
	return key, nil
}

// RotateKey replaces the MAC key of a chain, unless the organisation's newest KEK wraps it already.
// Only the head has a MAC, and every node reads the key with the head, so nothing else changes.
func (l *Log) RotateKey(tx *store.Tx, org string) error {
	var old seal.Box
	switch err := tx.One(getKey, []any{org}, &old.KEK, &old.Bytes); {
	case errors.Is(err, store.ErrNone):
		return nil
	case err != nil:
		return err
	}
	if newest, err := l.barrier.Newest(tx, org); err != nil || newest == old.KEK {
		return err
	}
	oldKey, err := l.open(tx, org, old)
	if err != nil {
		return err
	}
	key := seal.RandomKey()
	defer key.Wipe()
	var seq int64
	var hash, mac []byte
	switch err := tx.One(getHead, []any{org}, &seq, &hash, &mac, &old.KEK, &old.Bytes); {
	case err != nil && !errors.Is(err, store.ErrNone):
		return err
	case err == nil && hmac.Equal(mac, headMAC(oldKey, org, seq, hash)): // an invalid MAC stays, for Append and Verify to find
		if _, err := tx.Exec(putHead, org, seq, hash, headMAC(key, org, seq, hash)); err != nil {
			return err
		}
	}
	box, err := l.barrier.Wrap(tx, keyPlace(org), key)
	if err == nil {
		_, err = tx.Exec(setKey, box.KEK, box.Bytes, org)
	}
	return err
}

// Rows returns rows of a chain after a number, the oldest first, at most limit.
func Rows(tx *store.Tx, org string, after int64, limit int) ([]Row, error) {
	return store.All(tx, rowsFrom, []any{org, after, limit}, func(r store.Row) (Row, error) { return scan(r, org) })
}

// Last returns rows of a chain before a number, the newest first, at most limit.
func Last(tx *store.Tx, org string, before int64, limit int) ([]Row, error) {
	return store.All(tx, lastRows, []any{org, before, limit}, func(r store.Row) (Row, error) { return scan(r, org) })
}

func scan(r store.Row, org string) (Row, error) {
	out := Row{Entry: Entry{Org: org}}
	var at int64
	var outcome string
	var hash []byte
	err := r.Scan(&out.Seq, &at, &out.Event, &outcome, &out.Reason, &out.Actor, &out.Client, &out.Service, &out.Via, &out.Object, &out.Resource, &hash)
	if err == nil && len(hash) != len(out.Hash) {
		hash = make([]byte, len(out.Hash)) // no hash of any row
	}
	copy(out.Hash[:], hash)
	out.At, out.Outcome = store.Time(at), Outcome(outcome)
	return out, err
}

// String is the row on one line, for people.
func (r Row) String() string {
	s := fmt.Sprintf("%d %s %s %s", r.Seq, r.At.Format(time.RFC3339Nano), r.Event, r.Outcome)
	for _, f := range [...]struct{ name, value string }{
		{"reason", r.Reason}, {"actor", r.Actor}, {"client", r.Client}, {"service", r.Service}, {"via", r.Via}, {"object", r.Object}, {"resource", r.Resource},
	} {
		if f.value != "" {
			s += fmt.Sprintf(" %s=%q", f.name, f.value)
		}
	}
	return s
}
