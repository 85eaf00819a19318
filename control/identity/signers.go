package identity

import (
	"context"
	"crypto/ed25519"
	"net/http"
	"time"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/id"
	"github.com/sotto-edge/sotto/internal/issuer"
	"github.com/sotto-edge/sotto/internal/store"
	"github.com/sotto-edge/sotto/internal/token"
)

// announced is how long a key is published before it signs: whoever follows has heard of it by then, also without being told. Tokens of
// the one before are good for a while after that, by clocks that may differ.
const (
	announced = issuer.Again + time.Minute
	overlap   = TokenLife + time.Minute
)

// signerRow is a key that signs tokens. It comes from the seed and from the salt: neither a stolen file nor a stolen database has it.
type signerRow struct {
	number       int64 // 0: the first one, which has no row
	salt         string
	signs, ended int64 // since when it signs, and when tokens of all before it count no more
}

func scanSigner(r store.Row) (s signerRow, err error) {
	err = r.Scan(&s.number, &s.salt, &s.signs, &s.ended)
	return s, err
}

// signerRows returns all keys there ever were, the first one first.
func signerRows(tx *store.Tx) ([]signerRow, error) {
	later, err := store.All(tx, allSigners, nil, scanSigner)
	return append([]signerRow{{}}, later...), err
}

// ends returns when tokens of a key count no more, by those that came later; 0: there is none. It is not always the next one that says it: a
// stolen key ends at once, also while the change before that has not come to its end.
func ends(later []signerRow) (at int64) {
	for _, r := range later {
		if at == 0 || r.ended < at {
			at = r.ended
		}
	}
	return at
}

func (s *Service) signerOf(r signerRow) *token.Signer {
	purpose := "identity tokens"
	if r.salt != "" {
		purpose += " " + r.salt
	}
	return token.NewSigner(s.cfg.Seed.Derive(purpose))
}

// signers are the keys whose tokens count, and the one that makes them.
type signers struct {
	now   *token.Signer
	count []ed25519.PublicKey
}

// signers reads them in the transaction of what they are for: nodes on one database change keys together.
func (s *Service) signers(tx *store.Tx) (out signers, err error) {
	rows, err := signerRows(tx)
	now := store.Micros(s.cfg.Now())
	for i, r := range rows {
		if at := ends(rows[i+1:]); at != 0 && now >= at {
			continue
		}
		key := s.signerOf(r)
		out.count = append(out.count, key.Public())
		if r.signs <= now {
			out.now = key
		}
	}
	return out, err
}

// signingKeys tells since when keys sign, the newest first.
func (s *Service) signingKeys(ctx context.Context) (out []wire.SigningKey, err error) {
	err = s.cfg.Store.View(ctx, func(tx *store.Tx) error {
		rows, err := signerRows(tx)
		out = make([]wire.SigningKey, len(rows))
		for i, r := range rows {
			k := wire.SigningKey{Number: r.number}
			if r.number > 0 {
				k.Signs = store.Time(r.signs)
			}
			if at := ends(rows[i+1:]); at != 0 {
				k.Ends = store.Time(at)
			}
			out[len(rows)-1-i] = k
		}
		return err
	})
	return out, s.answer(ctx, err)
}

// changeSigner makes the next key that signs tokens. At once is for one that somebody else has: its tokens count no more, and clients
// fetch fresh ones.
func (s *Service) changeSigner(ctx context.Context, c *caller, atOnce bool, idempotency string) (wire.SigningKey, error) {
	out, err := once(ctx, s, c, idempotency, []any{"signing key", atOnce}, func(tx *store.Tx) (out wire.SigningKey, err error) {
		if err := s.still(tx, c, policy.Organisations); err != nil {
			return out, err
		}
		rows, err := signerRows(tx)
		if err != nil {
			return out, err
		}
		last, now := rows[len(rows)-1], s.cfg.Now()
		next := signerRow{number: last.number + 1, salt: id.Secret(), signs: store.Micros(now.Add(announced)), ended: store.Micros(now.Add(announced + overlap))}
		reason := "announced"
		if atOnce {
			next.signs, next.ended, reason = store.Micros(now), store.Micros(now), "at once"
		} else if last.signs > store.Micros(now) {
			return out, problem.New(http.StatusConflict, "the next signing key is already published and becomes active at "+store.Time(last.signs).Format(time.RFC3339), "")
		}
		if _, err := tx.Exec(addSigner, next.number, next.salt, next.signs, next.ended); err != nil {
			return out, err
		}
		if err := s.notify(tx, "", ""); err != nil {
			return out, err
		}
		return wire.SigningKey{Number: next.number, Signs: store.Time(next.signs)}, s.record(tx, c.entry("signer.change", s.cfg.Name, reason))
	})
	return out, s.answer(ctx, err)
}
