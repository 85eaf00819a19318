// Package factors manages second factors: TOTP, passkeys and recovery codes, and the policy that
// requires them (id_factor, id_recovery_code, id_factor_policy).
package factors

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/base32"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"
	"unicode"

	"golang.org/x/text/width"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/accounts"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/devices"
	"github.com/sotto-edge/sotto/feature/identity/flow"
	"github.com/sotto-edge/sotto/feature/identity/lockout"
	"github.com/sotto-edge/sotto/feature/identity/passkey"
	"github.com/sotto-edge/sotto/feature/identity/secrets"
	"github.com/sotto-edge/sotto/feature/identity/totp"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	maxFactors        = 20 // of an account
	recoveryCodeCount = 10
	totpPurpose       = "totp"

	causeCodeWrong    core.Cause = "wrong TOTP code"
	causeCodeReplayed core.Cause = "TOTP code was used before"
	causeCodeLocked   core.Cause = "TOTP is locked after too many wrong codes"
	causeTOTPKey      core.Cause = "TOTP key cannot be decrypted"
	causeRecoveryCode core.Cause = "recovery code is unknown or used"
	causePasskey      core.Cause = "passkey response is invalid"

	factorColumns = `id, account, kind, name, created, used, data, last_step, failures, failed, locked_until`
)

var (
	selectFactors       = core.Domain.Query(`SELECT ` + factorColumns + ` FROM id_factor WHERE account = ? ORDER BY created, id`)
	selectFactorOwner   = core.Domain.Query(`SELECT account FROM id_factor WHERE id = ?`)
	insertFactor        = core.Domain.Query(`INSERT INTO id_factor (` + factorColumns + `) VALUES (?, ?, ?, ?, ?, 0, ?, ?, 0, 0, 0)`)
	updateFactorUse     = core.Domain.Query(`UPDATE id_factor SET used = ?, data = ?, last_step = ?, failures = 0, failed = 0, locked_until = 0 WHERE id = ?`)
	updateFactorFailure = core.Domain.Query(`UPDATE id_factor SET failures = ?, failed = ?, locked_until = ? WHERE id = ?`)
	deleteFactor        = core.Domain.Query(`DELETE FROM id_factor WHERE id = ? AND account = ?`)
	deleteFactors       = core.Domain.Query(`DELETE FROM id_factor WHERE account = ?`)

	countRecoveryCodes  = core.Domain.Query(`SELECT count(*) FROM id_recovery_code WHERE account = ?`)
	insertRecoveryCode  = core.Domain.Query(`INSERT INTO id_recovery_code (account, hash) VALUES (?, ?)`)
	deleteRecoveryCode  = core.Domain.Query(`DELETE FROM id_recovery_code WHERE account = ? AND hash = ?`)
	deleteRecoveryCodes = core.Domain.Query(`DELETE FROM id_recovery_code WHERE account = ?`)
)

// factorRow is an authenticator app or a passkey.
type factorRow struct {
	id, account, kind, name string
	created, used           int64
	data                    string // the wrapped TOTP key, or the passkey's credential in JSON

	lastStep int64            // of the last accepted TOTP code
	failures lockout.Failures // of TOTP codes

	credential passkey.Credential // decoded from data
}

func scanFactor(row store.Row) (f factorRow, err error) {
	var failed, lockedUntil int64
	err = row.Scan(&f.id, &f.account, &f.kind, &f.name, &f.created, &f.used, &f.data, &f.lastStep, &f.failures.Count, &failed, &lockedUntil)
	f.failures.Latest, f.failures.LockedUntil = store.Time(failed), store.Time(lockedUntil)
	if err == nil && f.kind == wire.MethodPasskey {
		err = json.Unmarshal([]byte(f.data), &f.credential)
	}
	return f, err
}

func (f factorRow) describe() wire.Factor {
	out := wire.Factor{ID: f.id, Kind: f.kind, Name: f.name, Host: f.credential.Host, Created: store.Time(f.created)}
	if f.used != 0 {
		out.Used = store.Time(f.used)
	}
	return out
}

var lowerBase32 = base32.NewEncoding("abcdefghijklmnopqrstuvwxyz234567").WithPadding(base32.NoPadding)

// derivePasskeyID returns the factor ID of a credential, so that the primary key keeps a credential
// from being registered twice.
func derivePasskeyID(credentialID []byte) string {
	sum := sha256.Sum256(credentialID)
	return "f_" + lowerBase32.EncodeToString(sum[:20])
}

// factorSet is an account with its second factors, valid for one transaction.
type factorSet struct {
	*Store
	tx      *store.Tx
	account core.Account
	rows    []factorRow
}

// Store loads the second factors of accounts.
type Store struct {
	core     *core.Core
	secrets  secrets.Wrapper
	sessions *devices.Sessions
	grace    Grace
}

// NewStore returns a Store.
func NewStore(core *core.Core, secrets secrets.Wrapper, sessions *devices.Sessions, grace Grace) *Store {
	return &Store{core: core, secrets: secrets, sessions: sessions, grace: grace}
}

func (f *Store) load(tx *store.Tx, account string) (set factorSet, err error) {
	set = factorSet{Store: f, tx: tx}
	if set.account, err = core.FindAccount(tx, account); err == nil {
		set.rows, err = store.All(tx, selectFactors, []any{account}, scanFactor)
	}
	return set, err
}

func (set factorSet) findKind(kind string) (factorRow, bool) {
	for _, f := range set.rows {
		if f.kind == kind {
			return f, true
		}
	}
	return factorRow{}, false
}

func (set factorSet) passkeyUser() passkey.User {
	user := passkey.User{ID: set.account.ID, Email: set.account.Email, Name: set.account.Name}
	for _, f := range set.rows {
		if f.kind == wire.MethodPasskey {
			user.Credentials = append(user.Credentials, f.credential)
		}
	}
	return user
}

func (set factorSet) describe() (out wire.Factors, err error) {
	out.Factors = make([]wire.Factor, len(set.rows))
	for i, f := range set.rows {
		out.Factors[i] = f.describe()
	}
	if out.Required, err = set.isRequired(); err != nil {
		return out, err
	}
	if out.HasPassword, err = accounts.AcceptsPassword(set.tx, set.account); err != nil {
		return out, err
	}
	err = set.tx.One(countRecoveryCodes, []any{set.account.ID}, &out.RecoveryCodes)
	return out, err
}

// normalizeCode removes separators, and folds the full-width characters of Japanese input methods.
func normalizeCode(typed string) string {
	return strings.Map(func(r rune) rune {
		if r == '-' || r == 'ー' || unicode.IsSpace(r) {
			return -1
		}
		return unicode.ToLower(r)
	}, width.Fold.String(typed))
}

func errCodeWrong() *problem.Problem {
	return problem.Coded(http.StatusForbidden, wire.CodeFactorWrong, "the code is wrong or already used", "wait for the next code, and check the clock of the device that shows it")
}

func errPasskeyRefused() *problem.Problem {
	return problem.Coded(http.StatusForbidden, wire.CodePasskeyRefused, "the passkey was not accepted", "try again, or use another method")
}

// countedRefusal is a refusal whose transaction must commit, because it has counted a failure.
type countedRefusal struct{ *core.Refusal }

// verifyCode accepts a TOTP code or a recovery code once, and returns its method.
func (set factorSet) verifyCode(typed string, e core.Entry) (method string, err error) {
	code := normalizeCode(typed)
	if app, enrolled := set.findKind(wire.MethodTOTP); enrolled && len(code) == totp.Digits {
		return wire.MethodTOTP, set.verifyTOTP(app, code, e)
	}
	// Recovery codes are too long to guess. They have no lockout, so that a stolen password cannot
	// keep the owner out.
	code = strings.NewReplacer("0", "o", "1", "l").Replace(code) // base32 has neither digit
	deleted, err := set.tx.Exec(deleteRecoveryCode, set.account.ID, hashRecoveryCode(set.account.ID, code))
	if err == nil && deleted == 0 {
		err = core.Refuse(e, causeRecoveryCode, errCodeWrong())
	}
	return wire.MethodRecovery, err
}

func (set factorSet) verifyTOTP(app factorRow, code string, e core.Entry) error {
	now := set.core.Now()
	if wait := app.failures.LockedUntil.Sub(now); wait > 0 {
		hint := fmt.Sprintf("try again in %s, or use a passkey or a recovery code", wait.Truncate(time.Second)+time.Second)
		return core.Refuse(e, causeCodeLocked, problem.Coded(http.StatusTooManyRequests, wire.CodeFactorLocked, "too many wrong codes", hint))
	}
	key, err := set.secrets.Unwrap(totpPurpose, app.account, app.data)
	if err != nil {
		set.core.Log.Error("identity: TOTP is unusable; the user needs a recovery code or a reset", "account", app.account, "err", err)
		return core.Refuse(e, causeTOTPKey, errCodeWrong())
	}
	step, valid := totp.Key(key).Verify(code, now)
	switch {
	case !valid:
		state := app.failures.Add(now)
		if _, err := set.tx.Exec(updateFactorFailure, state.Count, store.Micros(now), max(store.Micros(state.LockedUntil), 0), app.id); err != nil {
			return err
		}
		return countedRefusal{core.Refuse(e, causeCodeWrong, errCodeWrong())}
	case step <= app.lastStep:
		return core.Refuse(e, causeCodeReplayed, errCodeWrong())
	}
	_, err = set.tx.Exec(updateFactorUse, store.Micros(now), app.data, step, app.id)
	return err
}

// verifyPasskey checks an assertion and stores the new signature counter.
func (set factorSet) verifyPasskey(ceremony *passkey.Ceremony, response []byte, e core.Entry) error {
	if ceremony == nil {
		return core.BadRequest(errors.New("request the passkey options first"))
	}
	credential, err := ceremony.Assert(set.passkeyUser(), response)
	if err != nil {
		return refusePasskey(e, err)
	}
	data, err := core.EncodeJSON(credential)
	if err == nil {
		_, err = set.tx.Exec(updateFactorUse, store.Micros(set.core.Now()), data, 0, derivePasskeyID(credential.ID))
	}
	return err
}

// refusePasskey records the start of the library's error, which can quote the client's text.
func refusePasskey(e core.Entry, cause error) error {
	return core.Refuse(e, causePasskey+core.Cause(fmt.Sprintf(": %.120q", cause.Error())), errPasskeyRefused())
}

// hashRecoveryCode uses no key, so that the codes still work if the seed file is lost.
func hashRecoveryCode(account, normalized string) string {
	sum := sha256.Sum256([]byte("sotto recovery code\x00" + account + "\x00" + normalized))
	return base64.RawURLEncoding.EncodeToString(sum[:])
}

// replaceRecoveryCodes returns new codes of 80 bits each.
func (set factorSet) replaceRecoveryCodes() ([]string, error) {
	if _, err := set.tx.Exec(deleteRecoveryCodes, set.account.ID); err != nil {
		return nil, err
	}
	out := make([]string, recoveryCodeCount)
	for i := range out {
		code := strings.ToLower(rand.Text()[:16])
		if _, err := set.tx.Exec(insertRecoveryCode, set.account.ID, hashRecoveryCode(set.account.ID, code)); err != nil {
			return nil, err
		}
		out[i] = code[:4] + "-" + code[4:8] + "-" + code[8:12] + "-" + code[12:]
	}
	return out, nil
}

// clear deletes all factors and recovery codes. Open sessions no longer count as multi-factor.
func (set factorSet) clear() error {
	for _, query := range []store.Query{deleteFactors, deleteRecoveryCodes} {
		if _, err := set.tx.Exec(query, set.account.ID); err != nil {
			return err
		}
	}
	if err := flow.DeleteOfAccount(set.tx, set.account.ID); err != nil {
		return err
	}
	return devices.ClearMultiFactor(set.tx, set.account.ID)
}
