// Package join implements the admission of a node to a cluster with a join token.
//
// A member calls [Issue] and runs a [Server]; the new node calls [ParseToken] and [Redeem]. A token
// pins the cluster CA, so that the new node authenticates the member before it sends the secret. It
// is redeemed at the node that issued it, which makes it single-use without any agreement.
package join

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/pki"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/telemetry/redact"
)

const (
	// MaxLifetime is the longest validity of a token.
	MaxLifetime = 7 * 24 * time.Hour

	tokenPrefix    = "sotto-join-1."
	maxTokenLength = 256
	secretSize     = 16
	// keepExpired is how long an expired token is remembered, to tell its holder that it expired.
	keepExpired = 7 * 24 * time.Hour
)

var (
	errUnknownToken = errors.New("the join token is unknown or was already used")
	errExpiredToken = errors.New("the join token has expired")
)

// Token is a join token.
type Token struct {
	redact.Guard
	Addr   netip.AddrPort // of the issuer's links
	Pin    pki.Pin
	secret *[secretSize]byte
}

// Expose returns the token's text: a prefix and, in base64url, the pin, the secret, the address and
// a CRC-32, which tells a copying mistake from an attack.
func (t Token) Expose() string {
	addr, _ := t.Addr.MarshalBinary() // cannot fail
	b := slices.Concat(t.Pin[:], t.secret[:], addr)
	return tokenPrefix + base64.RawURLEncoding.EncodeToString(binary.BigEndian.AppendUint32(b, crc32.ChecksumIEEE(b)))
}

// ParseToken parses the result of [Token.Expose]. The error never quotes the input.
func ParseToken(text string) (Token, error) {
	encoded, ok := strings.CutPrefix(strings.TrimSpace(text), tokenPrefix)
	if !ok || len(text) > maxTokenLength {
		return Token{}, errors.New("not a join token: create one on a member with `sotto ctl cluster token`")
	}
	errDamaged := errors.New("the join token is damaged or incomplete: copy it again")
	t := Token{secret: new([secretSize]byte)}
	b, err := base64.RawURLEncoding.DecodeString(encoded)
	end := len(b) - crc32.Size
	if err != nil || end < len(t.Pin)+secretSize || crc32.ChecksumIEEE(b[:end]) != binary.BigEndian.Uint32(b[end:]) {
		return Token{}, errDamaged
	}
	n := copy(t.Pin[:], b)
	n += copy(t.secret[:], b[n:])
	if t.Addr.UnmarshalBinary(b[n:end]) != nil || !t.Addr.IsValid() || t.Addr.Port() == 0 {
		return Token{}, errDamaged
	}
	return t, nil
}

// Issue creates a token for the node whose cluster directory is dir and whose links are at addr.
// Only a hash of the secret is stored.
func Issue(dir string, addr netip.AddrPort, pin pki.Pin, expires time.Time, lineage grant.Lineage) (Token, error) {
	t := Token{Addr: addr, Pin: pin, secret: new([secretSize]byte)}
	rand.Read(t.secret[:])
	path := tokenPath(dir, t.secret[:])
	if err := atomicfile.Folder(filepath.Dir(path)); err != nil {
		return Token{}, fmt.Errorf("join: store the token: %w", err)
	}
	pruneTokens(filepath.Dir(path))
	encoded, _ := json.Marshal(lineage) // cannot fail
	if err := atomicfile.Put(path, fmt.Appendf(nil, "%s\n%s", expires.UTC().Format(time.RFC3339Nano), encoded), 0o600); err != nil {
		return Token{}, fmt.Errorf("join: store the token: %w", err)
	}
	return t, nil
}

func tokenPath(dir string, secret []byte) string {
	sum := sha256.Sum256(secret)
	return filepath.Join(dir, "tokens", hex.EncodeToString(sum[:]))
}

// readToken reads a token's file: its expiry and, on an optional second line, its lineage.
func readToken(path string) (expires time.Time, lineage grant.Lineage, err error) {
	text, err := os.ReadFile(path)
	first, second, hasLineage := strings.Cut(string(text), "\n")
	if err == nil && hasLineage {
		err = json.Unmarshal([]byte(second), &lineage)
	}
	if err == nil {
		expires, err = time.Parse(time.RFC3339Nano, first)
	}
	return expires, lineage, err
}

func pruneTokens(dir string) {
	entries, _ := os.ReadDir(dir)
	for _, e := range entries {
		path := filepath.Join(dir, e.Name())
		if expires, _, err := readToken(path); err == nil && time.Since(expires) > keepExpired {
			os.Remove(path)
		}
	}
}

func checkToken(dir string, secret []byte) (grant.Lineage, error) {
	if matchesSharedKey(dir, secret) {
		return grant.Lineage{}, nil
	}
	expires, lineage, err := readToken(tokenPath(dir, secret))
	switch {
	case err != nil:
		return lineage, errUnknownToken
	case time.Now().After(expires):
		return lineage, errExpiredToken
	}
	return lineage, nil
}

// Spend uses up a token that the node with the cluster directory dir has issued, and admits nobody.
// It ignores the token's lineage.
func Spend(dir string, t Token) error {
	if _, err := checkToken(dir, t.secret[:]); err != nil {
		return err
	}
	return consumeToken(dir, t.secret[:])
}

// consumeToken succeeds once per token, because only one caller can remove the file. A shared
// key is not consumed.
func consumeToken(dir string, secret []byte) error {
	if matchesSharedKey(dir, secret) {
		return nil
	}
	path := tokenPath(dir, secret)
	if err := os.Remove(path); errors.Is(err, fs.ErrNotExist) {
		return errUnknownToken
	} else if err != nil {
		return err
	}
	return atomicfile.Sync(filepath.Dir(path))
}
