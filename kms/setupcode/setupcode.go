// Package setupcode implements the one-time code with which an administrator appoints the first
// officer of a new KMS in the console. Start with [Verifier.Issue].
//
// Guarantees:
//   - Only a digest of the code is stored, in a file that no backup contains.
//   - The code ends with the first officer of any domain, with a restore, with the root key for
//     which it was issued, and after [LifetimeDays].
//   - The services chosen with it are listed only to the same account and device, for [ChoiceLifetime].
package setupcode

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/keyring"
)

// LifetimeDays limits the value of a code that remains on a screen.
const LifetimeDays = 7

const groups, groupLength = 6, 4 // 120 bits

var (
	selectRoot = keyring.Domain.Query(`SELECT id FROM seal_root ORDER BY version DESC LIMIT 1`)
	countEnds  = keyring.Domain.Query(`SELECT (SELECT count(*) FROM kr_officer) + (SELECT count(*) FROM kr_restore)`)
)

// ErrInvalid is the refusal of [Verifier.Verify].
var ErrInvalid = errors.New("the setup code is wrong, used or expired")

// ErrTooLate is the refusal of [Verifier.Issue].
var ErrTooLate = errors.New("a KMS that has an officer, or was restored, takes no setup code; use `sotto kms officers`")

// Verifier issues and checks the code of one KMS. The zero value accepts none.
type Verifier struct {
	Dir   string // the KMS's data directory
	Store *store.Store
}

type record struct {
	Digest  []byte    `json:"digest"`
	Root    string    `json:"root"`
	Expires time.Time `json:"expires"`
}

func (v Verifier) locateFile() string { return filepath.Join(v.Dir, "setup-code.json") }

// IsNew reports whether the database has no root key yet.
func (v Verifier) IsNew(ctx context.Context) (bool, error) {
	err := v.Store.View(ctx, func(tx *store.Tx) error { return tx.One(selectRoot, nil, new(string)) })
	if errors.Is(err, store.ErrNone) {
		return true, nil
	}
	return false, err
}

// Issue returns a new code, which replaces the previous one.
func (v Verifier) Issue(ctx context.Context, now time.Time) (string, error) {
	parts := make([]string, groups)
	for i := range parts {
		parts[i] = rand.Text()[:groupLength]
	}
	code := strings.Join(parts, "-")
	r := record{Digest: hashCode(code), Expires: now.AddDate(0, 0, LifetimeDays)}
	root, ended, err := v.readState(ctx)
	if err != nil {
		return "", err
	} else if ended {
		return "", ErrTooLate
	}
	r.Root = root
	text, err := json.Marshal(r)
	if err != nil {
		return "", err
	}
	return code, atomicfile.Put(v.locateFile(), text, 0o600)
}

// IsPending reports whether a code can be used.
func (v Verifier) IsPending(ctx context.Context) (bool, error) {
	digest, err := v.readDigest(ctx)
	return digest != nil, err
}

// Verify checks a code, and ignores case, hyphens and white space.
func (v Verifier) Verify(ctx context.Context, code string) error {
	digest, err := v.readDigest(ctx)
	if err == nil && subtle.ConstantTimeCompare(digest, hashCode(code)) != 1 {
		return ErrInvalid
	}
	return err
}

// readDigest returns nil if no code is valid.
func (v Verifier) readDigest(ctx context.Context) ([]byte, error) {
	if v.Dir == "" {
		return nil, nil
	}
	text, err := atomicfile.Read(v.locateFile(), 1<<10)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("read the digest of the setup code: %w", err)
	}
	var r record
	if json.Unmarshal(text, &r) != nil || time.Now().After(r.Expires) {
		return nil, nil
	}
	if root, ended, err := v.readState(ctx); err != nil || root != r.Root || ended {
		return nil, err
	}
	return r.Digest, nil
}

// readState returns the ID of the root key, and whether an officer or a restore has ended all codes.
func (v Verifier) readState(ctx context.Context) (root string, ended bool, err error) {
	var ends int
	err = v.Store.View(ctx, func(tx *store.Tx) error {
		if err := tx.One(selectRoot, nil, &root); err != nil {
			return err
		}
		return tx.One(countEnds, nil, &ends)
	})
	return root, ends > 0, err
}

func hashCode(code string) []byte {
	parts := strings.Fields(strings.ReplaceAll(strings.ToUpper(code), "-", " "))
	sum := sha256.Sum256([]byte(strings.Join(parts, "")))
	return sum[:]
}
