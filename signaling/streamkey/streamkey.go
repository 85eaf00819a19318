// Package streamkey implements stream keys: credentials that only publish into one room, and are short
// enough for an encoder's settings. Start with [New] and [Verify].
//
// A key has 32 characters: "live_", 100 random bits, and a 35-bit tag over those bits and the room.
//
// Guarantees:
//   - Only a hash of a key is stored, as the ID of its grant.
//   - A key with a wrong tag is refused without a database query.
package streamkey

import (
	"context"
	"crypto/sha256"
	"encoding/base32"
	"errors"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/format/causes"
	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	keyPrefix   = "live_"
	grantPrefix = "gr_live_"

	// Lengths in base32 characters.
	randomChars = 20
	tagChars    = 7
	grantChars  = 24

	tagOffset = len(keyPrefix) + randomChars
)

// New returns a key for a canonical room ID, and the grant that the caller must record. links is the
// generation of the room's links.
func New(signer *token.Signer, room, name string, links int64) (string, grant.Grant) {
	key := appendTag(signer, room, keyPrefix+id.Secret()[:randomChars])
	// The creation time serves as the key's generation, and the node of the last reset may have a faster clock.
	created := time.UnixMilli(max(time.Now().UnixMilli(), links)).UTC()
	return key, grant.Grant{ID: deriveGrantID(key), Kind: grant.StreamKey, Subject: name, Scope: room, CreatedAt: created}
}

// IsKey reports whether a bearer token has the form of a stream key.
func IsKey(bearer string) bool { return strings.HasPrefix(bearer, keyPrefix) }

// MatchesRoom reports whether a key has the tag of a room. That alone authorizes nothing.
func MatchesRoom(signer *token.Signer, key, room string) bool {
	return len(key) == tagOffset+tagChars && token.NewBearer(appendTag(signer, room, key[:tagOffset])).Matches(key)
}

// Verify returns the credential and the display name of a key, or a *wire.Error. As with a signed
// token, the caller then checks whether the credential has ended.
func Verify(ctx context.Context, signer *token.Signer, grants credential.Grants, key, room string) (c credential.Credential, name string, _ error) {
	const hint = "check the URL and the key, or create a key with `sotto ctl stream-keys create`"
	if grants == nil || !MatchesRoom(signer, key, room) {
		return c, "", &wire.Error{Code: wire.Unauthorized, Message: "the stream key is not valid for this room", Hint: hint}
	}
	switch g, err := grants.LookUp(ctx, deriveGrantID(key)); {
	case errors.Is(err, grant.Revoked):
		return c, "", &wire.Error{Code: wire.Unauthorized, Message: "the stream key was revoked", Hint: hint}
	case err != nil:
		return c, "", &wire.Error{Code: wire.Unavailable, Cause: causes.DatabaseUnavailable, Message: "the stream key cannot be verified while the database is unavailable", Hint: "try again later", RetryAfterMs: 2000}
	case !g.ExpiresAt.IsZero() && !time.Now().Before(g.ExpiresAt):
		return c, "", &wire.Error{Code: wire.TokenExpired, Message: "the stream key has expired with the admin token that created it", Hint: hint}
	default:
		return credential.New(grant.Lineage{Grant: g.ID}, g.CreatedAt.UnixMilli()), g.Subject, nil
	}
}

// FindGrantID returns the grant ID of the stream key from which a credential derives, or "".
func FindGrantID(c credential.Credential) string {
	if grantID := c.Lineages[0].Grant; strings.HasPrefix(grantID, grantPrefix) {
		return grantID
	}
	return ""
}

// appendTag hashes a signature that is never disclosed; Ed25519 is deterministic (RFC 8032 §5.1.6).
func appendTag(signer *token.Signer, room, untagged string) string {
	return untagged + hashText(signer.SignDocument("streamkey1", []byte(untagged+room)))[:tagChars]
}

func deriveGrantID(key string) string { return grantPrefix + hashText(key)[:grantChars] }

func hashText(text string) string {
	sum := sha256.Sum256([]byte(text))
	return strings.ToLower(base32.StdEncoding.EncodeToString(sum[:]))
}
