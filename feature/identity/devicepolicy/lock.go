package devicepolicy

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"errors"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/devices"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/feature/identity/secrets"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	maxAttempts = 5
	lockPurpose = "application lock"
)

var (
	upsertLock = core.Domain.Query(`INSERT INTO id_device_lock (device, digest, secret, failures) VALUES (?, ?, ?, 0)
		ON CONFLICT (device) DO UPDATE SET digest = excluded.digest, secret = excluded.secret, failures = 0`)
	selectLock        = core.Domain.Query(`SELECT digest, secret, failures FROM id_device_lock WHERE device = ?`)
	updateFailures    = core.Domain.Query(`UPDATE id_device_lock SET failures = ? WHERE device = ?`)
	deleteClosedLocks = core.Domain.Query(`DELETE FROM id_device_lock
		WHERE EXISTS (SELECT 1 FROM id_device d WHERE d.id = id_device_lock.device AND d.closed > 0)`)
)

type (
	pinVerifier struct {
		Verifier string `json:"verifier" minLength:"43" maxLength:"43" doc:"A hash of the PIN and of a salt that stays on the device."`
	}
	lockSecret struct {
		Secret       []byte `json:"secret,omitempty" doc:"Input to the key of the device's local store. Omitted after a wrong PIN."`
		AttemptsLeft int    `json:"attemptsLeft" doc:"At 0, the device has been signed out."`
	}
)

// Locks keeps a secret for each device that has a PIN, and releases it for that PIN. A PIN is too
// short to be a key, and a browser cannot protect a count of attempts from its user.
//
// A locked device cannot read its tokens, so the operations need only its key. Setting a PIN
// replaces the secret, and therefore opens nothing that an earlier PIN protects.
type Locks struct {
	core     *core.Core
	secrets  secrets.Wrapper
	sessions *devices.Sessions
}

// NewLocks returns the Locks of a service.
func NewLocks(core *core.Core, wrapper secrets.Wrapper, sessions *devices.Sessions) *Locks {
	return &Locks{core, wrapper, sessions}
}

// Register adds the operations to the API.
func (s *Locks) Register(api huma.API) {
	const path = "/v1/session/locks/{id}"
	needs := route.Needs{Level: route.DeviceKey, Secret: true}
	huma.Register(api, route.Describe("set-pin", http.MethodPut, path, "Set the PIN of this device", needs, 200, 401), s.setPIN)
	huma.Register(api, route.Describe("verify-pin", http.MethodPost, path, "Exchange the PIN of this device for its secret", needs, 200, 401), s.verifyPIN)
	huma.Register(api, route.Describe("sign-out-locked", http.MethodDelete, path, "Sign this device out while it is locked", needs, 204, 401), s.signOut)
}

// updateDevice runs and audits a change if the request is signed by the key of a signed-in device.
func (s *Locks) updateDevice(ctx context.Context, c *core.Caller, device, event string, change func(*store.Tx, core.Device, *core.Entry) error) error {
	return s.core.ReportError(ctx, s.core.Update(ctx, func(tx *store.Tx) error {
		e := core.Entry{Event: event}
		d, _, _, err := core.VerifySession(tx, device, &e)
		switch {
		case err != nil:
			return err
		case d.Thumbprint != c.Key.Thumbprint():
			return core.Refuse(e, core.CauseKey, core.Unauthorized())
		case !s.core.Now().Before(store.Time(d.Ends)):
			return core.Refuse(e, core.CauseEnded, core.Unauthorized())
		}
		if err := change(tx, d, &e); err != nil {
			return err
		}
		return s.core.Record(tx, e)
	}))
}

func (s *Locks) setPIN(ctx context.Context, in *route.IDPathWith[pinVerifier]) (*route.Body[lockSecret], error) {
	out := lockSecret{Secret: make([]byte, 32), AttemptsLeft: maxAttempts}
	_, _ = rand.Read(out.Secret) // never fails
	return route.Respond(out, s.updateDevice(ctx, core.CallerOf(ctx), in.ID, "session.pin", func(tx *store.Tx, d core.Device, _ *core.Entry) error {
		_, err := tx.Exec(upsertLock, d.ID, s.secrets.Digest(lockPurpose, in.Body.Verifier), s.secrets.Wrap(lockPurpose, d.ID, out.Secret))
		return err
	}))
}

func (s *Locks) verifyPIN(ctx context.Context, in *route.IDPathWith[pinVerifier]) (*route.Body[lockSecret], error) {
	var out lockSecret
	err := s.updateDevice(ctx, core.CallerOf(ctx), in.ID, "session.unlock", func(tx *store.Tx, d core.Device, e *core.Entry) error {
		var digest, wrapped string
		var failures int64
		err := tx.One(selectLock, []any{d.ID}, &digest, &wrapped, &failures)
		switch {
		case errors.Is(err, store.ErrNone): // as after the restore of an older backup
			return core.Refuse(*e, "device has no PIN", core.Unauthorized())
		case err != nil:
			return err
		case hmac.Equal([]byte(digest), []byte(s.secrets.Digest(lockPurpose, in.Body.Verifier))):
			failures = 0
			if out.Secret, err = s.secrets.Unwrap(lockPurpose, d.ID, wrapped); err != nil {
				return err
			}
		default: // not an error, which would roll the count back
			failures, out.Secret, e.Reason = failures+1, nil, "wrong PIN"
		}
		if out.AttemptsLeft = maxAttempts - int(failures); out.AttemptsLeft == 0 {
			e.Reason = "signed out after too many wrong PINs"
			return s.sessions.SignOut(tx, d)
		}
		_, err = tx.Exec(updateFailures, failures, d.ID)
		return err
	})
	return route.Respond(out, err)
}

func (s *Locks) signOut(ctx context.Context, in *route.IDPath) (*route.Empty, error) {
	return nil, s.updateDevice(ctx, core.CallerOf(ctx), in.ID, "session.close", func(tx *store.Tx, d core.Device, e *core.Entry) error {
		e.Object = d.ID
		return s.sessions.SignOut(tx, d)
	})
}
