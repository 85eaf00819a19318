package accounts

import (
	"context"
	"errors"
	"net/http"
	"slices"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/devices"
	"github.com/sotto-edge/sotto/feature/identity/input"
	"github.com/sotto-edge/sotto/feature/identity/issuance"
	"github.com/sotto-edge/sotto/feature/identity/lockout"
	"github.com/sotto-edge/sotto/feature/identity/password"
	"github.com/sotto-edge/sotto/feature/identity/provenance"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/internal/format/causes"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

var (
	getPassword   = core.Domain.Query(`SELECT hash FROM id_password WHERE account = ?`)
	putPassword   = core.Domain.Query(`INSERT INTO id_password (account, hash, changed) VALUES (?, ?, ?) ON CONFLICT (account) DO UPDATE SET hash = excluded.hash, changed = excluded.changed`)
	renewPassword = core.Domain.Query(`UPDATE id_password SET hash = ? WHERE account = ? AND hash = ?`)
	voidPassword  = core.Domain.Query(`UPDATE id_password SET hash = '', changed = changed + 1 WHERE account = ?`)
	dropPassword  = core.Domain.Query(`DELETE FROM id_password WHERE account = ?`)
)

// hashers separates the hashing for unknown device keys, so that a flood of them does not delay
// known ones.
type hashers struct{ unknown, known *password.Hasher }

func newHashers(cfg password.Config) hashers {
	single := cfg
	single.Beside = 1
	return hashers{password.New(cfg), password.New(single)}
}

func (h hashers) selectHasher(knownKey bool) *password.Hasher {
	if knownKey {
		return h.known
	}
	return h.unknown
}

// errHashersBusy has its own type, because unlike an outage it is worth waiting for, and the request has
// had no effect.
func errHashersBusy() *problem.Problem {
	p := core.Unavailable()
	p.Type = "/problems/password-queue"
	return p
}

// HasPassword reports whether an account has a password.
func HasPassword(tx *store.Tx, account string) (bool, error) {
	hashes, err := store.All(tx, getPassword, []any{account}, core.ScanText)
	return len(hashes) > 0, err
}

// StorePassword sets the password hash of an account, and spends its reset codes.
func StorePassword(tx *store.Tx, account, hash string, now int64) error {
	if err := issuance.DeleteCodesFor(tx, account); err != nil {
		return err
	}
	_, err := tx.Exec(putPassword, account, hash, now)
	return err
}

// VoidPassword makes an account's password match nothing, also in a sign-in that is verifying it, and
// spends its reset codes. The row stays, because other rules trust an account without a password more.
func VoidPassword(tx *store.Tx, account string) error {
	if err := issuance.DeleteCodesFor(tx, account); err != nil {
		return err
	}
	_, err := tx.Exec(voidPassword, account)
	return err
}

// IsPasswordVoid reports whether no password has been set since VoidPassword.
func IsPasswordVoid(tx *store.Tx, account string) (bool, error) {
	hashes, err := store.All(tx, getPassword, []any{account}, core.ScanText)
	return slices.Contains(hashes, ""), err
}

type newResetIn struct {
	User string `path:"user" maxLength:"64"`
	Key  string `header:"Idempotency-Key" maxLength:"64"`
}

// Passwords verifies, changes and resets passwords.
type Passwords struct {
	core        *core.Core
	lockouts    lockout.Tracker
	sessions    *devices.Sessions
	codes       *Codes
	directories Directories

	hashers hashers
}

// NewPasswords returns the password operations, which hash within the limits of cfg.
func NewPasswords(core *core.Core, lockouts lockout.Tracker, sessions *devices.Sessions, codes *Codes, directories Directories, cfg password.Config) *Passwords {
	return &Passwords{core: core, lockouts: lockouts, sessions: sessions, codes: codes, directories: directories, hashers: newHashers(cfg)}
}

// Register adds the operations to the API.
func (s *Passwords) Register(api huma.API) {
	huma.Register(api, route.Describe("set-password", http.MethodPut, "/v1/password", "Set a password with a reset code", route.Needs{Level: route.DeviceKey, Secret: true}, 204, 400, 409, 410),
		func(ctx context.Context, in *route.Body[wire.PasswordReset]) (*route.Empty, error) {
			return nil, s.reset(ctx, core.CallerOf(ctx), in.Body.Email, in.Body.Code, in.Body.NewPassword)
		})
	huma.Register(api, route.Describe("change-password", http.MethodPut, "/v1/me/password", "Change your password", route.Needs{Level: route.SignedIn, Secret: true}, 204, 400, 403, 409),
		func(ctx context.Context, in *route.Body[wire.PasswordChange]) (*route.Empty, error) {
			return nil, s.change(ctx, core.CallerOf(ctx), in.Body.Password, in.Body.NewPassword)
		})
	huma.Register(api, route.Describe("reset-user", http.MethodPost, "/v1/users/{user}/reset", "Create a password reset code", route.Needs{Level: route.SignedInOrOperator, Right: policy.Accounts, Secret: true}, 201, 404, 409),
		func(ctx context.Context, in *newResetIn) (*route.Body[wire.Reset], error) {
			return route.Respond(s.createResetCode(ctx, core.CallerOf(ctx), in.User, in.Key))
		})
}

// CountHashes returns the number of passwords that were hashed, to store or to verify them.
func (s *Passwords) CountHashes() int64 { return s.hashers.unknown.Runs() + s.hashers.known.Runs() }

// verifyLocal reports whether a password is that of an account, and rehashes it if its cost is outdated.
// An empty account fails after the same work. knownKey says that the device key has been signed in
// to the account before.
func (s *Passwords) verifyLocal(ctx context.Context, account, typed string, knownKey bool) (bool, error) {
	hasher := s.hashers.selectHasher(knownKey)
	var stored string
	err := s.core.View(ctx, func(tx *store.Tx) error {
		stored = ""
		if err := tx.One(getPassword, []any{account}, &stored); !errors.Is(err, store.ErrNone) {
			return err
		}
		return nil
	})
	if err != nil {
		return false, err
	}
	ok, stale, err := hasher.Matches(ctx, stored, typed)
	if err != nil || !stale {
		return ok, err
	}
	fresh, err := hasher.Hash(ctx, typed)
	if err != nil {
		return false, err
	}
	return true, s.core.Update(ctx, func(tx *store.Tx) error {
		_, err := tx.Exec(renewPassword, fresh, account, stored)
		return err
	})
}

// Confirm verifies the password of a signed-in user, and limits the attempts.
func (s *Passwords) Confirm(ctx context.Context, c *core.Caller, typed string, e core.Entry) error {
	_, err := s.Authenticate(ctx, Attempt{
		Account: c.Account, Password: typed, KnownKey: true, Subject: "change " + c.Account.ID,
		Entry: e, Wrong: problem.Coded(http.StatusForbidden, wire.CodePassword, "the current password is wrong", ""),
	})
	return s.core.ReportError(ctx, err)
}

// HashNew hashes a new password, and refuses a weak one. own is what others know of its owner.
func (s *Passwords) HashNew(ctx context.Context, knownKey bool, chosen string, own ...string) (string, error) {
	if err := password.Check(chosen, own...); err != nil {
		return "", problem.Coded(http.StatusBadRequest, wire.CodeWeak, err.Error(), "")
	}
	hash, err := s.hashers.selectHasher(knownKey).Hash(ctx, chosen)
	if errors.Is(err, password.ErrBusy) {
		return "", errHashersBusy()
	}
	return hash, s.core.ReportError(ctx, err)
}

// change replaces the caller's password, given the current one, and signs out the other devices.
func (s *Passwords) change(ctx context.Context, c *core.Caller, current, chosen string) error {
	e := c.NewEntry("password.change", c.Account.Organisation, c.Account.ID)
	if err := s.core.View(ctx, func(tx *store.Tx) error { return checkLocalPassword(tx, c.Account, e) }); err != nil {
		return s.core.ReportError(ctx, err)
	}
	if err := s.Confirm(ctx, c, current, e); err != nil {
		return err
	}
	if chosen == current {
		return problem.Coded(http.StatusBadRequest, wire.CodeWeak, "the new password is the current one", "choose another one").WithCause(causes.PasswordUnchanged)
	}
	hash, err := s.HashNew(ctx, true, chosen, c.Account.Email, c.Account.Name)
	if err != nil {
		return err
	}
	return s.core.ReportError(ctx, s.core.Update(ctx, func(tx *store.Tx) error {
		if _, _, _, err := core.VerifySession(tx, c.Device.ID, &e); err != nil {
			return err
		}
		if err := StorePassword(tx, c.Account.ID, hash, store.Micros(s.core.Now())); err != nil {
			return err
		}
		if err := provenance.RecordPasswordChange(tx, c.Device); err != nil {
			return err
		}
		if err := s.sessions.SignOutAll(tx, c.Account.ID, c.Device.ID); err != nil {
			return err
		}
		return s.core.Record(tx, e)
	}))
}

// createResetCode issues a code with which a user sets a new password.
func (s *Passwords) createResetCode(ctx context.Context, c *core.Caller, account, key string) (wire.Reset, error) {
	made, err := core.UpdateOnce(ctx, s.core, c, key, []string{"reset", account}, func(tx *store.Tx) (codeReference, error) {
		if err := c.Reauthorize(tx, policy.Accounts); err != nil {
			return codeReference{}, err
		}
		a, err := c.FindAccount(tx, account)
		if err != nil {
			return codeReference{}, err
		}
		if core.IsBot(a.ID) {
			return codeReference{}, core.ErrBotCredentials()
		}
		e := c.NewEntry("password.reset.offer", a.Organisation, a.ID)
		if err := c.CheckAuthority(a, e); err != nil {
			return codeReference{}, err
		}
		if err := checkLocalPassword(tx, a, e); err != nil {
			return codeReference{}, err
		}
		r, err := s.codes.Create(tx, c, Code{Kind: ResetCode, Organisation: a.Organisation, Email: a.Email}, resetLifetime)
		if err != nil {
			return codeReference{}, err
		}
		return codeReference{r.ID}, s.core.Record(tx, e)
	})
	if err != nil {
		return wire.Reset{}, s.core.ReportError(ctx, err)
	}
	row, err := s.codes.read(ctx, made.ID)
	return wire.Reset{Code: s.codes.Format(ResetCode, made.ID), Expires: store.Time(row.expires)}, err
}

// reset sets a password, given a reset code.
func (s *Passwords) reset(ctx context.Context, c *core.Caller, email, code, chosen string) error {
	email, _, err := input.ParseEmail(email)
	if err != nil {
		return core.BadRequest(err)
	}
	e := core.Entry{Event: "password.reset"}
	check := func(tx *store.Tx) (a core.Account, err error) {
		if a, err = core.FindAccountByEmail(tx, email); err == nil {
			e.Organisation, e.Actor, e.Object = a.Organisation, a.ID, a.ID
			_, err = s.codes.findValid(tx, ResetCode, email, code)
		}
		if errors.Is(err, store.ErrNone) {
			err = core.Refuse(e, core.CauseCode, errCodeSpent())
		} else if err == nil {
			err = checkLocalPassword(tx, a, e)
		}
		return a, err
	}
	var a core.Account
	if err := s.core.View(ctx, func(tx *store.Tx) (err error) { a, err = check(tx); return err }); err != nil {
		return s.core.ReportError(ctx, err)
	}
	hash, err := s.HashNew(ctx, false, chosen, a.Email, a.Name)
	if err != nil {
		return err
	}
	return s.core.ReportError(ctx, s.core.Update(ctx, func(tx *store.Tx) error {
		a, err := check(tx)
		if err != nil {
			return err
		}
		if err := StorePassword(tx, a.ID, hash, store.Micros(s.core.Now())); err != nil {
			return err
		}
		if err := provenance.RecordPasswordReset(tx, a.ID, c.Key.Thumbprint(), s.core.Now()); err != nil {
			return err
		}
		if err := devices.KeepConfirmers(tx, a.ID, s.core.Now(), func() error { return s.sessions.SignOutAll(tx, a.ID, "") }); err != nil {
			return err
		}
		return s.core.Record(tx, e)
	}))
}
