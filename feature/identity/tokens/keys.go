// Package tokens manages the token signing keys (id_signer), and publishes them and the revocation
// list to token verifiers.
package tokens

import (
	"context"
	"crypto/ed25519"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// A key is published for publicationLead before it signs, so that verifiers have fetched it even
// without a notification. Tokens of the previous key stay valid for rotationOverlap, which allows
// for clock skew.
const (
	publicationLead = issuer.Again + time.Minute
	rotationOverlap = core.TokenLifetime + time.Minute
)

var (
	allSigners = core.Domain.Query(`SELECT number, salt, signs, ended FROM id_signer ORDER BY number`)
	addSigner  = core.Domain.Query(`INSERT INTO id_signer (number, salt, signs, ended) VALUES (?, ?, ?, ?)`)
)

// keyRow is a token signing key. It derives from the seed and the salt, so neither the seed file
// nor the database alone reveals it.
type keyRow struct {
	number       int64 // 0: the first one, which has no row
	salt         string
	signs, ended int64 // when it starts to sign, and when the tokens of all earlier keys become invalid
}

func scanKeyRow(r store.Row) (s keyRow, err error) {
	err = r.Scan(&s.number, &s.salt, &s.signs, &s.ended)
	return s, err
}

// listKeyRows returns all keys, oldest first.
func listKeyRows(tx *store.Tx) ([]keyRow, error) {
	later, err := store.All(tx, allSigners, nil, scanKeyRow)
	return append([]keyRow{{}}, later...), err
}

// findEnd returns when the tokens of a key become invalid, given the later keys, or 0. Any later
// key can decide it: an immediate rotation also cuts short the overlap of the one before.
func findEnd(later []keyRow) (at int64) {
	for _, r := range later {
		if at == 0 || r.ended < at {
			at = r.ended
		}
	}
	return at
}

// KeySet holds the key that signs tokens, and all keys whose tokens are valid.
type KeySet struct {
	Signer *token.Signer
	Valid  []ed25519.PublicKey
}

type newSigningKeyIn struct {
	Key  string `header:"Idempotency-Key" maxLength:"64"`
	Body wire.SigningKeyChange
}

// Keys derives, lists and rotates the keys that sign tokens.
type Keys struct {
	core *core.Core
	seed token.Seed
}

// NewKeys returns the signing keys that derive from a seed.
func NewKeys(core *core.Core, seed token.Seed) *Keys {
	return &Keys{core: core, seed: seed}
}

// Register adds the operations to the API.
func (s *Keys) Register(api huma.API) {
	huma.Register(api, route.Describe("list-signing-keys", http.MethodGet, "/v1/signing-keys", "List the token signing keys", route.Needs{Level: route.SignedInOrOperator, Right: policy.Organisations}, 200),
		func(ctx context.Context, _ *route.Empty) (*route.Body[wire.SigningKeys], error) {
			list, err := s.list(ctx)
			return route.Respond(wire.SigningKeys{Keys: list}, err)
		})
	huma.Register(api, route.Describe("change-signing-key", http.MethodPost, "/v1/signing-keys", "Rotate the token signing key", route.Needs{Level: route.SignedInOrOperator, Right: policy.Organisations}, 201, 409),
		func(ctx context.Context, in *newSigningKeyIn) (*route.Body[wire.SigningKey], error) {
			return route.Respond(s.rotate(ctx, core.CallerOf(ctx), in.Body.AtOnce, in.Key))
		})
}

func (s *Keys) deriveSigner(r keyRow) *token.Signer {
	purpose := "identity tokens"
	if r.salt != "" {
		purpose += " " + r.salt
	}
	return token.NewSigner(s.seed.Derive(purpose))
}

// Load returns the current keys. It reads them in the caller's transaction, so that all instances
// rotate together.
func (s *Keys) Load(tx *store.Tx) (out KeySet, err error) {
	rows, err := listKeyRows(tx)
	now := store.Micros(s.core.Now())
	for i, r := range rows {
		if at := findEnd(rows[i+1:]); at != 0 && now >= at {
			continue
		}
		key := s.deriveSigner(r)
		out.Valid = append(out.Valid, key.Public())
		if r.signs <= now {
			out.Signer = key
		}
	}
	return out, err
}

// list returns the periods of the keys, newest first.
func (s *Keys) list(ctx context.Context) (out []wire.SigningKey, err error) {
	err = s.core.View(ctx, func(tx *store.Tx) error {
		rows, err := listKeyRows(tx)
		out = make([]wire.SigningKey, len(rows))
		for i, r := range rows {
			k := wire.SigningKey{Number: r.number}
			if r.number > 0 {
				k.Signs = store.Time(r.signs)
			}
			if at := findEnd(rows[i+1:]); at != 0 {
				k.Ends = store.Time(at)
			}
			out[len(rows)-1-i] = k
		}
		return err
	})
	return out, s.core.ReportError(ctx, err)
}

// rotate creates the next signing key. atOnce is for a compromised key: its tokens become invalid,
// and clients refresh them.
func (s *Keys) rotate(ctx context.Context, c *core.Caller, atOnce bool, idempotency string) (wire.SigningKey, error) {
	out, err := core.UpdateOnce(ctx, s.core, c, idempotency, []any{"signing key", atOnce}, func(tx *store.Tx) (out wire.SigningKey, err error) {
		if err := c.Reauthorize(tx, policy.Organisations); err != nil {
			return out, err
		}
		rows, err := listKeyRows(tx)
		if err != nil {
			return out, err
		}
		last, now := rows[len(rows)-1], s.core.Now()
		next := keyRow{number: last.number + 1, salt: id.Secret(), signs: store.Micros(now.Add(publicationLead)), ended: store.Micros(now.Add(publicationLead + rotationOverlap))}
		reason := "announced"
		if atOnce {
			next.signs, next.ended, reason = store.Micros(now), store.Micros(now), "at once"
		} else if last.signs > store.Micros(now) {
			return out, problem.New(http.StatusConflict, "the next signing key is already published and becomes active at "+store.Time(last.signs).Format(time.RFC3339), "")
		}
		if _, err := tx.Exec(addSigner, next.number, next.salt, next.signs, next.ended); err != nil {
			return out, err
		}
		if err := s.core.PublishChange(tx, "", ""); err != nil {
			return out, err
		}
		return wire.SigningKey{Number: next.number, Signs: store.Time(next.signs)}, s.core.Record(tx, c.NewEntry("signer.change", s.core.Name, reason))
	})
	return out, s.core.ReportError(ctx, err)
}
