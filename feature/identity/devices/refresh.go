package devices

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"strconv"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// refreshPrefix starts a refresh token, followed by the device, the generation and a MAC of them.
// No token is stored, and a repeated request gets the same one.
const refreshPrefix = "sf1."

var mac64 = base64.RawURLEncoding.Strict()

// retryWindow is how long the previous refresh token returns the same unused successor, because the response
// may have been lost. A later retry, as after an outage, replaces that successor, whose use then reveals a copy.
const retryWindow = time.Minute

var (
	selectPrevious = core.Domain.Query(`SELECT CASE WHEN retried_to = generation THEN retried_from ELSE generation - 1 END FROM id_device WHERE id = ?`)
	recordRetry    = core.Domain.Query(`UPDATE id_device SET retried_from = ?, retried_to = generation WHERE id = ?`)
)

// RefreshAuthorizer decides whether a device may be refreshed by the sender of a request. It may set
// the scope of the device and relax the policy for the next tokens.
type RefreshAuthorizer func(tx *store.Tx, d *core.Device, rules *policy.Policy, e core.Entry) error

// Refresh exchanges a refresh token for new tokens. A token that was already used reveals a copy,
// and signs the device out.
func (s *Sessions) Refresh(ctx context.Context, key token.ProofKey, text string, reportedIdle time.Duration, authorize RefreshAuthorizer) (*wire.Session, error) {
	e := core.Entry{Event: "session.refresh"}
	device, generation, ok := s.ParseRefreshToken(text)
	if !ok {
		return nil, s.core.ReportError(ctx, core.Refuse(e, core.CauseRefresh, core.Unauthorized()))
	}
	var out *wire.Session
	var denied error
	err := s.core.Update(ctx, func(tx *store.Tx) error {
		out, denied = nil, nil
		d, a, p, err := core.VerifySession(tx, device, &e)
		if err == nil {
			err = authorize(tx, &d, &p, e)
		}
		if err == nil {
			err = classifySession(tx, &d)
		}
		var previous int64
		if err == nil && generation < d.Generation {
			err = tx.One(selectPrevious, []any{d.ID}, &previous)
		}
		if err != nil {
			return err
		}
		now := s.core.Now()
		switch {
		case d.Thumbprint != key.Thumbprint():
			return core.Refuse(e, core.CauseKey, core.Unauthorized())
		case !now.Before(store.Time(d.Ends)):
			return core.Refuse(e, core.CauseEnded, core.Unauthorized())
		case hasIdledOut(p, d, now, reportedIdle):
			if err := s.SignOut(tx, d); err != nil {
				return err
			}
			e.Reason, denied = core.CauseIdle, core.Unauthorized()
			return s.core.Record(tx, e)
		case awaitsProvider(d, now): // not audited, because clients repeat the request; the refresh token stays valid
			denied = errAwaitsProvider()
			return nil
		case generation >= d.Generation: // a token is ahead of a database that was restored
			d.Generation, d.Seen = generation+1, findLastActivity(d, now, reportedIdle)
			if _, err := tx.Exec(rotateDevice, d.Generation, store.Micros(now), d.Seen, d.ID); err != nil {
				return err
			}
		case generation == previous && now.Sub(store.Time(d.Rotated)) <= retryWindow: // a retry gets the same refresh token
		case generation == previous && !d.IsApplication():
			d.Generation, d.Seen = d.Generation+1, findLastActivity(d, now, reportedIdle)
			if _, err := tx.Exec(rotateDevice, d.Generation, store.Micros(now), d.Seen, d.ID); err != nil {
				return err
			}
			if _, err := tx.Exec(recordRetry, generation, d.ID); err != nil {
				return err
			}
		default:
			if err := s.SignOut(tx, d); err != nil {
				return err
			}
			e.Reason, denied = core.CauseSpent, core.Unauthorized()
			return s.core.Record(tx, e)
		}
		out, err = s.IssueTokens(tx, a, d, p)
		return err
	})
	if err != nil {
		return nil, s.core.ReportError(ctx, err)
	}
	return out, denied
}

func (s *Sessions) formatRefreshToken(device string, generation int64) string {
	signed := refreshPrefix + device + "." + strconv.FormatInt(generation, 10)
	return signed + "." + mac64.EncodeToString(s.computeRefreshMAC(signed))
}

func (s *Sessions) computeRefreshMAC(signed string) []byte {
	key := s.seed.Derive("identity refresh").Key()
	m := hmac.New(sha256.New, key[:])
	m.Write([]byte(signed))
	return m.Sum(nil)
}

// ParseRefreshToken returns the content of a refresh token, and reports whether this service has
// issued it.
func (s *Sessions) ParseRefreshToken(text string) (device string, generation int64, ok bool) {
	if len(text) > 200 {
		return "", 0, false
	}
	at := strings.LastIndexByte(text, '.')
	if at < 0 {
		return "", 0, false
	}
	mark, err := mac64.DecodeString(text[at+1:])
	if err != nil || !hmac.Equal(mark, s.computeRefreshMAC(text[:at])) {
		return "", 0, false
	}
	device, number, ok := strings.Cut(strings.TrimPrefix(text[:at], refreshPrefix), ".")
	if !ok || !strings.HasPrefix(text, refreshPrefix) {
		return "", 0, false
	}
	generation, err = strconv.ParseInt(number, 10, 64)
	return device, generation, err == nil
}
