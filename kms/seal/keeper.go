package seal

import (
	"bytes"
	"crypto/cipher"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base32"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/sotto-edge/sotto/internal/format/textfile"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
)

// Keeper wraps and unwraps root keys by what is kept apart from the database: shares, a file, a hardware module.
type Keeper interface {
	// ID names what it wraps by: the same text for the same shares or file, and nothing about them.
	ID() string
	// Wrap returns a box with the key, bound to a place.
	Wrap(key, place []byte) ([]byte, error)
	// Unwrap opens a box into the memory of a key, and writes it nowhere else. ErrDamaged when it does not open.
	Unwrap(into, box, place []byte) error
	// Close forgets. It may be called twice.
	Close() error
}

// sealing is a Keeper by a key in locked memory.
type sealing struct {
	id string
	m  *memory
}

// newSealing takes the key over: its bytes are cleared.
func newSealing(kind string, key []byte) (*sealing, error) {
	m, _, err := lock()
	if err != nil {
		clear(key)
		return nil, err
	}
	copy(m.b, key)
	clear(key)
	zeroizeStack() // grows the stack now, so that no earlier one is left with the key
	id := hashKey(m.b)
	zeroizeStack()
	return &sealing{kind + " " + id, m}, nil
}

// hashKey returns the digest that identifies a seal key. It leaves copies of the key on the stack,
// but none on the heap.
//
//go:noinline
func hashKey(key []byte) string {
	sum := sha256.Sum256(append(append(make([]byte, 0, sha256.BlockSize), "sotto kms keeper 1\x00"...), key...))
	return hex.EncodeToString(sum[:4])
}

func (s *sealing) ID() string { return s.id }

func (s *sealing) Wrap(key, place []byte) (box []byte, err error) {
	err = s.m.use(func(k []byte) error {
		return under(k, func(b cipher.Block) error {
			box, err = wrap(b, key, place)
			return err
		})
	})
	return box, err
}

func (s *sealing) Unwrap(into, box, place []byte) error {
	return s.m.use(func(k []byte) error {
		return under(k, func(b cipher.Block) error { return unwrap(b, into, box, place) })
	})
}

func (s *sealing) Close() error {
	s.m.wipe()
	return nil
}

const alphabet = "abcdefghijklmnopqrstuvwxyz234567"

var encoding = base32.NewEncoding(alphabet).WithPadding(base32.NoPadding)

// fileMark begins the one line of a file with a sealing key.
const fileMark = "sotto-seal-key-1 "

// maxFileBytes is how much of a key file is read.
const maxFileBytes = 200

// NewFile makes a file with a fresh sealing key, readable by its owner only. apart is the folder that it must not be in: who gets hold of
// the database must not get this along with it.
func NewFile(path, apart string) (Keeper, error) {
	if err := outside(path, apart); err != nil {
		return nil, err
	}
	key := make([]byte, keyLen)
	_, _ = rand.Read(key)
	line := append(make([]byte, 0, maxFileBytes), fileMark...) // one buffer, so that clear reaches every copy
	line = append(encoding.AppendEncode(line, key), '\n')
	err := atomicfile.Create(path, line, 0o400)
	if clear(line); err != nil {
		clear(key)
		return nil, fmt.Errorf("seal: %w", err)
	}
	return newSealing("file", key)
}

// OpenFile reads the file with a sealing key. It refuses one in the folder of the data, and one that others may read.
func OpenFile(path, apart string) (Keeper, error) {
	if err := outside(path, apart); err != nil {
		return nil, err
	}
	f, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("seal: %w", err)
	}
	defer func() { _ = f.Close() }() // only read
	info, err := f.Stat()
	if err != nil {
		return nil, fmt.Errorf("seal: %w", err)
	}
	if !info.Mode().IsRegular() || info.Mode().Perm()&0o077 != 0 {
		return nil, fmt.Errorf("seal: %s has mode %v: it must be a regular file readable only by its owner (chmod 0400)", path, info.Mode())
	}
	text := make([]byte, maxFileBytes)
	defer clear(text)
	n, err := f.ReadAt(text, 0)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("seal: %w", err)
	}
	keeper, err := ParseKeyFile(text[:n])
	if errors.Is(err, errNotKeyFile) {
		return nil, fmt.Errorf("seal: %s is not a seal key file", path)
	}
	return keeper, err
}

var errNotKeyFile = errors.New("seal: not a seal key file")

// ParseKeyFile returns the key in the contents of a seal key file.
func ParseKeyFile(text []byte) (Keeper, error) {
	text = textfile.Decode(text)
	defer clear(text)
	key := make([]byte, keyLen)
	defer clear(key)
	if rest, ok := bytes.CutPrefix(text, []byte(fileMark)); !ok || !decodeKey(key, rest) {
		return nil, errNotKeyFile
	}
	return newSealing("file", key)
}

// decodeKey reports whether text is the base32 of a key, and decodes it. Like encoding.Decode it ignores
// line breaks, but that function would leave a copy of the text on the heap.
func decodeKey(key, text []byte) bool {
	var pending uint16
	digits, wanted := 0, encoding.EncodedLen(len(key))
	for _, c := range text {
		if c == '\r' || c == '\n' {
			continue
		}
		value := strings.IndexByte(alphabet, c)
		if digits++; value < 0 || digits > wanted {
			return false
		}
		pending = pending<<5 | uint16(value)
		if bits := 5 * digits; bits%8 < 5 { // this digit completes a byte
			key[bits/8-1] = byte(pending >> (bits % 8))
		}
	}
	return digits == wanted
}

// outside says whether a path is outside a folder, wherever links lead.
func outside(path, folder string) error {
	dir, err := filepath.EvalSymlinks(filepath.Dir(path))
	if err != nil {
		return fmt.Errorf("seal: %w", err)
	}
	if target, err := filepath.EvalSymlinks(path); err == nil {
		dir = filepath.Dir(target)
	}
	if folder, err = filepath.EvalSymlinks(folder); err != nil {
		return fmt.Errorf("seal: %w", err)
	}
	if dir, err = filepath.Abs(dir); err != nil {
		return fmt.Errorf("seal: %w", err)
	}
	if folder, err = filepath.Abs(folder); err != nil {
		return fmt.Errorf("seal: %w", err)
	}
	if rel, err := filepath.Rel(folder, dir); err == nil && rel != ".." && !strings.HasPrefix(rel, ".."+string(filepath.Separator)) {
		return fmt.Errorf("seal: %s is in %s, with the database that it protects: store it elsewhere, ideally on another disk", path, folder)
	}
	return nil
}
