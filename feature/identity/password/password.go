// Package password hashes passwords with Argon2id (RFC 9106) and rejects weak ones. It does not
// count failed attempts.
//
// Guarantees:
//   - The number of concurrent hash operations, each using 64 MiB, is bounded.
//   - Checking a password for an unknown account costs as much as checking a wrong password.
package password

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"encoding/base64"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/crypto/argon2"
	"golang.org/x/text/unicode/norm"
)

// Cost is what a hash takes (RFC 9106 §3.1).
type Cost struct {
	Memory  uint32 // m, in KiB
	Time    uint32 // t, passes
	Threads uint8  // p
}

// Sound is the cost of every hash that is made: the second recommendation of RFC 9106 §4, with two lanes.
var Sound = Cost{Memory: 64 << 10, Time: 3, Threads: 2}

// maxWait is below the 20 seconds after which the web client gives up a request.
const maxWait = 15 * time.Second

// ErrBusy is returned when the queue is full, or an operation has waited in it for 15 seconds.
var ErrBusy = errors.New("password: too many concurrent hash operations")

// Config bounds the work.
type Config struct {
	Cost    Cost // [Sound]
	Beside  int  // how many are hashed at a time [2]
	Waiting int  // how many wait for that [256]
}

// Hasher hashes and compares. All methods may be called from any goroutine.
type Hasher struct {
	cfg     Config
	slots   chan struct{}
	waiting atomic.Int64
	runs    atomic.Int64
	nobody  hash
}

// New returns a hasher.
func New(cfg Config) *Hasher {
	if cfg.Cost == (Cost{}) {
		cfg.Cost = Sound
	}
	if cfg.Beside == 0 {
		cfg.Beside = 2
	}
	if cfg.Waiting == 0 {
		cfg.Waiting = 256
	}
	return &Hasher{cfg: cfg, slots: make(chan struct{}, cfg.Beside), nobody: hash{cost: cfg.Cost, salt: random(saltLen), sum: random(sumLen)}}
}

const (
	saltLen = 16
	sumLen  = 32
)

// hash is a password as it is kept.
type hash struct {
	cost      Cost
	salt, sum []byte
}

var encoding = base64.RawStdEncoding.Strict()

// String returns the form that others use, too: $argon2id$v=19$m=65536,t=3,p=2$salt$hash.
func (h hash) String() string {
	return fmt.Sprintf("$argon2id$v=%d$m=%d,t=%d,p=%d$%s$%s", argon2.Version, h.cost.Memory, h.cost.Time, h.cost.Threads, encoding.EncodeToString(h.salt), encoding.EncodeToString(h.sum))
}

// Bounds of what is read from a database: a row that was tampered with must not take all memory.
const (
	maxMemory = 1 << 20
	maxTime   = 100
)

var errHash = errors.New("password: malformed stored hash")

func parse(text string) (hash, error) {
	var h hash
	var version int
	parts := strings.Split(text, "$")
	if len(parts) != 6 || parts[0] != "" || parts[1] != "argon2id" {
		return h, errHash
	}
	if _, err := fmt.Sscanf(parts[2], "v=%d", &version); err != nil || version != argon2.Version {
		return h, errHash
	}
	if _, err := fmt.Sscanf(parts[3], "m=%d,t=%d,p=%d", &h.cost.Memory, &h.cost.Time, &h.cost.Threads); err != nil {
		return h, errHash
	}
	var err error
	if h.salt, err = encoding.DecodeString(parts[4]); err != nil {
		return h, errHash
	}
	if h.sum, err = encoding.DecodeString(parts[5]); err != nil {
		return h, errHash
	}
	c := h.cost
	if c.Memory == 0 || c.Memory > maxMemory || c.Time == 0 || c.Time > maxTime || c.Threads == 0 || len(h.salt) < 8 || len(h.sum) < 16 || h.String() != text {
		return h, errHash
	}
	return h, nil
}

// Hash returns how a password is kept.
func (h *Hasher) Hash(ctx context.Context, password string) (string, error) {
	out := hash{cost: h.cfg.Cost, salt: random(saltLen)}
	var err error
	out.sum, err = h.run(ctx, out, password, sumLen)
	return out.String(), err
}

// Matches compares a password with a kept one. Without a kept one it does the same work and says no. stale says that it should be
// hashed anew: it was kept at another cost, and no other operation would be delayed.
func (h *Hasher) Matches(ctx context.Context, kept, password string) (ok, stale bool, err error) {
	want := h.nobody
	if kept != "" {
		if want, err = parse(kept); err != nil {
			return false, false, err
		}
	}
	sum, err := h.run(ctx, want, password, len(want.sum))
	if err != nil {
		return false, false, err
	}
	ok = subtle.ConstantTimeCompare(sum, want.sum) == 1 && kept != ""
	return ok, ok && want.cost != h.cfg.Cost && h.waiting.Load() == 0, nil
}

// Runs returns how many hashes were computed since the start.
func (h *Hasher) Runs() int64 { return h.runs.Load() }

// run computes a hash when it is its turn. A password that was typed on another keyboard is the same (RFC 8265 §4.2.2).
func (h *Hasher) run(ctx context.Context, with hash, password string, n int) ([]byte, error) {
	if h.waiting.Add(1) > int64(h.cfg.Waiting+h.cfg.Beside) {
		h.waiting.Add(-1)
		return nil, ErrBusy
	}
	defer h.waiting.Add(-1)
	select {
	case h.slots <- struct{}{}:
		defer func() { <-h.slots }()
	case <-time.After(maxWait):
		return nil, ErrBusy
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	h.runs.Add(1)
	text := norm.NFC.AppendString(nil, password)
	defer clear(text)
	return argon2.IDKey(text, with.salt, with.cost.Time, with.cost.Memory, with.cost.Threads, uint32(n)), nil
}

func random(n int) []byte {
	b := make([]byte, n)
	_, _ = rand.Read(b) // never fails; crypto/rand ends the program instead
	return b
}
