// Package localcopy keeps on a node's disk what its site needs while it is cut off from the database
// (docs/operate/sites.md). A copy is a JSON value with the time at which it was current, under AES-256-GCM.
//
// Guarantees:
//   - Read returns no copy that is damaged, expired, from the future or of another name.
//   - A crash during Write leaves the previous copy.
package localcopy

import (
	"crypto/aes"
	"crypto/cipher"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
)

const (
	maxBytes = 256 << 20
	// maxSkew is how far a clock may have gone back. Beyond it, the age of a copy is unknown.
	maxSkew = 5 * time.Minute
	// label is authenticated, followed by the name.
	label     = "sotto local copy v1 "
	timeBytes = 8
	forever   = time.Duration(math.MaxInt64)
)

// Errors of Read, besides fs.ErrNotExist.
var (
	ErrDamaged = errors.New("it is damaged")
	ErrExpired = errors.New("it is older than cluster.autonomy_hours, or the clock is wrong")
)

// Dir holds the copies of one process. It is safe for concurrent use. A nil Dir holds and stores nothing.
type Dir struct {
	path     string
	aead     cipher.AEAD
	lifetime time.Duration

	mu       sync.Mutex
	problems map[string]error
	times    map[string]time.Time // of the copies that expire
}

// Open returns the copies in a data directory. For a lifetime of 0, it deletes them and returns nil.
func Open(dataDir string, key [32]byte, lifetime time.Duration) (*Dir, error) {
	path := filepath.Join(dataDir, "local-copy")
	if lifetime <= 0 {
		return nil, os.RemoveAll(path)
	}
	return openDir(path, key, lifetime)
}

// OpenLasting returns a directory of copies that never expire, for what admits nobody.
func OpenLasting(path string, key [32]byte) (*Dir, error) { return openDir(path, key, forever) }

func openDir(path string, key [32]byte, lifetime time.Duration) (*Dir, error) {
	block, _ := aes.NewCipher(key[:]) // the size is valid
	aead, err := cipher.NewGCMWithRandomNonce(block)
	return &Dir{path: path, aead: aead, lifetime: lifetime, problems: map[string]error{}, times: map[string]time.Time{}}, err
}

// Write replaces a copy with a value that was current at the given time.
func (d *Dir) Write(name string, at time.Time, value any) error {
	if d == nil {
		return nil
	}
	text, err := json.Marshal(value)
	if err == nil {
		err = os.MkdirAll(d.path, 0o700)
	}
	if err == nil {
		plain := append(binary.BigEndian.AppendUint64(nil, uint64(at.UnixMilli())), text...)
		err = atomicfile.Put(filepath.Join(d.path, name), d.aead.Seal(nil, nil, plain, []byte(label+name)), 0o600)
	}
	d.mu.Lock()
	if _, expires := d.times[name]; expires && err == nil {
		d.times[name] = at
	}
	d.mu.Unlock()
	return d.record(name, err)
}

// Read fills value from a copy, and returns the time at which that was current.
func (d *Dir) Read(name string, value any) (time.Time, error) {
	at, err := d.ReadAnyAge(name, value)
	if err == nil {
		err = d.CheckAge(name, at)
	}
	return at, err
}

// ReadAnyAge is Read for what admits nobody, such as the routes of emergency calls.
func (d *Dir) ReadAnyAge(name string, value any) (time.Time, error) {
	if d == nil {
		return time.Time{}, fs.ErrNotExist
	}
	sealed, err := atomicfile.Read(filepath.Join(d.path, name), maxBytes)
	if errors.Is(err, fs.ErrNotExist) {
		return time.Time{}, err
	} else if err != nil {
		return time.Time{}, d.record(name, err)
	}
	plain, err := d.aead.Open(nil, nil, sealed, []byte(label+name))
	if err != nil || len(plain) < timeBytes || json.Unmarshal(plain[timeBytes:], value) != nil {
		return time.Time{}, d.record(name, ErrDamaged)
	}
	return time.UnixMilli(int64(binary.BigEndian.Uint64(plain))), nil
}

// CheckAge returns ErrExpired unless a copy of that time may still be used. Call it before each use of
// a copy in memory.
func (d *Dir) CheckAge(name string, at time.Time) error {
	if d == nil || at.IsZero() {
		return fs.ErrNotExist
	}
	d.mu.Lock()
	d.times[name] = at
	d.mu.Unlock()
	if age := time.Since(at); d.lifetime != forever && (age > d.lifetime || age < -maxSkew) {
		return d.record(name, ErrExpired)
	}
	return nil
}

// FindExpiry returns when the first of the copies that CheckAge has seen expires.
func (d *Dir) FindExpiry() time.Time {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.MinFunc(slices.AppendSeq([]time.Time{time.Now()}, maps.Values(d.times)), time.Time.Compare).Add(d.lifetime)
}

// ReportMissing makes FindProblems report the absence of a copy on which the others depend.
func (d *Dir) ReportMissing(name string) {
	if d != nil {
		_ = d.record(name, fs.ErrNotExist) // for FindProblems
	}
}

// List returns the sorted names of the copies that match a pattern of [filepath.Match].
func (d *Dir) List(pattern string) (names []string) {
	if d != nil {
		names, _ = fs.Glob(os.DirFS(d.path), pattern) // an invalid pattern matches nothing
	}
	return names
}

// Remove deletes a copy and its problem.
func (d *Dir) Remove(name string) error {
	if d == nil {
		return nil
	}
	return d.record(name, os.RemoveAll(filepath.Join(d.path, name)))
}

// FindProblems reports the copies that could not be used or written, until they are written again.
func (d *Dir) FindProblems() (err error) {
	if d == nil {
		return nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(d.problems)) {
		err = errors.Join(err, d.problems[name])
	}
	return err
}

func (d *Dir) record(name string, err error) error {
	if err != nil {
		err = fmt.Errorf("the local copy of the %s cannot be used: %w", name, err)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.problems[name] = err; err == nil {
		delete(d.problems, name)
	}
	return err
}
