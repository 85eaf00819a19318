package accounts

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base32"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/telemetry/redact"
)

// Kinds of codes.
const (
	ClaimCode      = "claim"      // for the first account of an organisation
	invitationCode = "invitation" // for any further account
	ResetCode      = "reset"      // for a new password
)

// The lifetimes of codes.
const (
	InvitationLifetime = 7 * 24 * time.Hour
	resetLifetime      = 24 * time.Hour
)

const codeColumns = `id, kind, organisation, email, roles, expires, issued_by`

var (
	getCode               = core.Domain.Query(`SELECT ` + codeColumns + ` FROM id_code WHERE id = ?`)
	codesFor              = core.Domain.Query(`SELECT ` + codeColumns + ` FROM id_code WHERE email = ? AND kind = ? AND expires > ? ORDER BY id`)
	codesOf               = core.Domain.Query(`SELECT ` + codeColumns + ` FROM id_code WHERE organisation = ? AND kind = ? AND expires > ? ORDER BY email, id LIMIT 1000`)
	addCode               = core.Domain.Query(`INSERT INTO id_code (` + codeColumns + `, issued_on, issued_at) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)`)
	dropCode              = core.Domain.Query(`DELETE FROM id_code WHERE id = ?`)
	dropCodesOfKind       = core.Domain.Query(`DELETE FROM id_code WHERE email = ? AND kind = ?`)
	dropCodes             = core.Domain.Query(`DELETE FROM id_code WHERE expires <= ?`)
	dropOrganisationCodes = core.Domain.Query(`DELETE FROM id_code WHERE organisation = ?`)
)

// Codes issues and verifies claim, invitation and password reset codes. A code is a MAC of its kind
// and ID, so none is stored and each can be shown again.
type Codes struct {
	core *core.Core

	redact.Guard
	key [32]byte
}

// NewCodes returns the codes that derive from a seed.
func NewCodes(core *core.Core, seed token.Seed) *Codes {
	return &Codes{core: core, key: seed.Derive("identity codes").Key()}
}

var lowerBase32 = base32.NewEncoding("abcdefghijklmnopqrstuvwxyz234567").WithPadding(base32.NoPadding)

// Format returns a code: 100 bits in four groups, so that it can be read aloud.
func (s *Codes) Format(kind, id string) string {
	text := s.derive(kind, id)
	return text[:5] + "-" + text[5:10] + "-" + text[10:15] + "-" + text[15:]
}

func (s *Codes) derive(kind, id string) string {
	m := hmac.New(sha256.New, s.key[:])
	m.Write([]byte(kind + "\x00" + id))
	return lowerBase32.EncodeToString(m.Sum(nil))[:20]
}

// verify reports whether a typed text is the code with a kind and ID.
func (s *Codes) verify(kind, id, typed string) bool {
	typed = strings.ReplaceAll(strings.ToLower(strings.TrimSpace(typed)), "-", "")
	return id != "" && subtle.ConstantTimeCompare([]byte(typed), []byte(s.derive(kind, id))) == 1
}

// Code is a row of id_code. It does not contain the code.
type Code struct {
	ID, Kind, Organisation, Email string
	roles                         policy.Roles
	expires                       int64
	issuer                        string // an account; empty: the operator
}

func scanCode(r store.Row) (c Code, err error) {
	var roles string
	err = r.Scan(&c.ID, &c.Kind, &c.Organisation, &c.Email, &roles, &c.expires, &c.issuer)
	c.roles = core.DecodeRoles(roles)
	return c, err
}

func (c Code) toInvitation() wire.Invitation {
	return wire.Invitation{ID: c.ID, Email: c.Email, Roles: c.roles.Names(), Expires: store.Time(c.expires), Issuer: c.issuer}
}

// codeReference is the stored response to an idempotency key, which must not contain the code.
type codeReference struct {
	ID string `json:"id"`
}

func errCodeSpent() *problem.Problem {
	return problem.Coded(http.StatusGone, wire.CodeSpent, "the code is unknown, already used or expired", "ask an administrator of your organisation for a new one")
}

// Create stores a code that ends with its issuer, and returns it with its ID and expiry.
func (s *Codes) Create(tx *store.Tx, issuer *core.Caller, c Code, lifetime time.Duration) (Code, error) {
	c.ID, c.expires = id.New("c_"), store.Micros(s.core.Now().Add(lifetime))
	_, err := tx.Exec(addCode, c.ID, c.Kind, c.Organisation, c.Email, encodeRoles(c.roles), c.expires, issuer.Account.ID, issuer.Device.ID, store.Micros(s.core.Now()))
	return c, err
}

func (s *Codes) read(ctx context.Context, id string) (c Code, err error) {
	err = s.core.View(ctx, func(tx *store.Tx) (err error) {
		c, err = core.QueryOne(tx, getCode, scanCode, id)
		return err
	})
	if errors.Is(err, store.ErrNone) {
		return c, errCodeSpent()
	}
	return c, s.core.ReportError(ctx, err)
}

// findValid returns the unexpired code of a kind and address that matches a typed text, or
// store.ErrNone.
func (s *Codes) findValid(tx *store.Tx, kind, email, typed string) (Code, error) {
	all, err := store.All(tx, codesFor, []any{email, kind, store.Micros(s.core.Now())}, scanCode)
	if err != nil {
		return Code{}, err
	}
	for _, c := range all {
		if s.verify(kind, c.ID, typed) {
			return c, nil
		}
	}
	return Code{}, store.ErrNone
}

// HasResetCode reports whether an address has an unexpired password reset code.
func (s *Codes) HasResetCode(tx *store.Tx, email string) (bool, error) {
	all, err := store.All(tx, codesFor, []any{email, ResetCode, store.Micros(s.core.Now())}, scanCode)
	return len(all) > 0, err
}

// RevokeResetCodes deletes the password reset codes of an address.
func RevokeResetCodes(tx *store.Tx, email string) error {
	_, err := tx.Exec(dropCodesOfKind, email, ResetCode)
	return err
}

// DeleteExpiredCodes deletes the codes that have expired.
func DeleteExpiredCodes(tx *store.Tx, now time.Time) error {
	_, err := tx.Exec(dropCodes, store.Micros(now))
	return err
}
