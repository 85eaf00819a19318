// Package issuance records who issued each credential of the identity service, and whether it has
// ended (the columns issued_by, issued_on, issued_at and ended of other parts' tables).
//
// Call [Record] when a secret is created or replaced. devices.Sessions ends credentials. A code is
// then deleted. A bot's key, a client secret or a SCIM token is marked and stays listed, so that an
// administrator sees why a program has stopped.
package issuance

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	durableCredentials = `SELECT c.id, replace(c.kind, 'reset', 'reset-code') AS kind, c.organisation, c.issued_by, c.issued_on, c.issued_at, c.expires, '' AS ended,
			c.email AS subject, CASE c.kind WHEN 'reset' THEN coalesce((SELECT roles FROM id_account WHERE email = c.email), '') ELSE c.roles END AS scope FROM id_code c
		UNION ALL SELECT b.account, 'bot-key', a.organisation, b.owner, b.issued_on, b.issued_at, 0, b.ended, a.name, a.roles
			FROM id_bot b JOIN id_account a ON a.id = b.account WHERE b.thumbprint <> ''
		UNION ALL SELECT c.integration, 'oauth-client-secret', i.organisation, c.issued_by, c.issued_on, c.issued_at, 0, c.ended, i.name, c.grant_types || ' ' || c.scope
			FROM id_oauth_client c JOIN id_integration i ON i.id = c.integration WHERE c.secret_salt <> ''
		UNION ALL SELECT id, 'scim-token', organisation, issued_by, issued_on, issued_at, 0, ended, settings, 'users groups' FROM id_directory WHERE settings LIKE '%"type":"scim"%'`
	sessionCredentials = ` UNION ALL SELECT p.id, 'oauth-grant', i.organisation, p.account, '', p.created, p.expires, '', i.name, p.scope
			FROM id_approval p JOIN id_integration i ON i.id = p.integration`
	deviceCredentials = ` UNION ALL SELECT d.id, 'device', a.organisation, d.account, d.id, d.created, d.ends, '', d.name, a.roles
			FROM id_device d JOIN id_account a ON a.id = d.account WHERE d.closed = 0 AND substr(d.id, 1, 2) = 'd_'`

	selectFrom = `SELECT g.*, coalesce((SELECT email FROM id_account WHERE id = g.issued_by), '') FROM (`
	selectAll  = selectFrom + durableCredentials + sessionCredentials + deviceCredentials + `) AS g WHERE `
	matchPage  = ` AND ? IN ('', g.kind) AND ? IN ('', g.subject) AND g.id > ? AND (g.expires = 0 OR g.expires > ?) ORDER BY g.id LIMIT ?`
)

var (
	getCredential      = core.Domain.Query(selectAll + `g.id = ?`)
	pageOfIssuer       = core.Domain.Query(selectAll + `g.issued_by = ? AND ? IN ('', g.organisation)` + matchPage)
	pageOfOrganisation = core.Domain.Query(selectAll + `g.organisation = ? AND (g.kind <> 'device' OR g.kind = ?)` + matchPage)
	listDurable        = core.Domain.Query(selectFrom + durableCredentials + `) AS g WHERE g.issued_by = ? ORDER BY g.id`)

	issueCode = core.Domain.Query(`UPDATE id_code SET issued_by = ?, issued_on = ?, issued_at = ? WHERE id = ?`)
	setIssuer = map[grant.Kind]store.Query{
		grant.Invitation:   issueCode,
		grant.ResetCode:    issueCode,
		grant.BotKey:       core.Domain.Query(`UPDATE id_bot SET owner = ?, issued_on = ?, issued_at = ?, ended = '' WHERE account = ?`),
		grant.ClientSecret: core.Domain.Query(`UPDATE id_oauth_client SET issued_by = ?, issued_on = ?, issued_at = ?, ended = '' WHERE integration = ?`),
		grant.SCIMToken:    core.Domain.Query(`UPDATE id_directory SET issued_by = ?, issued_on = ?, issued_at = ?, ended = '' WHERE id = ?`),
	}
	setEnded = map[grant.Kind]store.Query{
		grant.BotKey:       core.Domain.Query(`UPDATE id_bot SET ended = ? WHERE account = ?`),
		grant.ClientSecret: core.Domain.Query(`UPDATE id_oauth_client SET ended = ? WHERE integration = ?`),
		grant.SCIMToken:    core.Domain.Query(`UPDATE id_directory SET ended = ? WHERE id = ?`),
	}
	dropCode     = core.Domain.Query(`DELETE FROM id_code WHERE id = ?`)
	dropCodesBy  = core.Domain.Query(`DELETE FROM id_code WHERE issued_by = ?`)
	dropCodesFor = core.Domain.Query(`DELETE FROM id_code WHERE email = (SELECT email FROM id_account WHERE id = ?)`)

	listSessions = map[grant.Kind]store.Query{
		grant.BotKey: core.Domain.Query(`SELECT ` + core.DeviceColumns + ` FROM id_device WHERE closed = 0 AND account = ?`),
		grant.ClientSecret: core.Domain.Query(`SELECT ` + core.DeviceColumns + ` FROM id_device WHERE closed = 0 AND (account, proof) IN
			(SELECT account, thumbprint FROM id_approval WHERE integration = ? AND grant_type IN ('client_credentials', 'signed_sign_in'))`),
	}
)

// Credential is a grant with its organization. Its ID is that of its code, bot, client, directory,
// approval or device.
type Credential struct {
	grant.Grant
	Organisation string
}

func scanCredential(row store.Row) (c Credential, err error) {
	var created, expires int64
	err = row.Scan(&c.ID, &c.Kind, &c.Organisation, &c.Issuer.Account, &c.Issuer.Device, &created, &expires, &c.Ended, &c.Subject, &c.Scope, &c.Issuer.Name)
	c.CreatedAt, c.ExpiresAt, c.Scope, c.Transferable = core.DecodeTime(created), core.DecodeTime(expires), strings.TrimSpace(c.Scope), c.Kind.IsTransferable()
	if c.Issuer.Account == "" && created != 0 {
		c.Issuer.Name = "operator"
	}
	if err == nil && c.Kind == grant.SCIMToken {
		var settings wire.DirectorySettings
		err = core.DecodeJSON(c.Subject, &settings)
		c.Subject = settings.Name
	}
	return c, err
}

// CreatesAccounts reports whether the credential is the secret of a client with signed sign-in.
func (c Credential) CreatesAccounts() bool {
	return c.Kind == grant.ClientSecret && slices.Contains(strings.Fields(c.Scope), wire.GrantSignedSignIn)
}

// IsAllowedFor reports whether the roles of an account let it issue such a credential.
func (c Credential) IsAllowedFor(a core.Account) bool {
	switch {
	case a.Organisation != c.Organisation && !a.Roles.May(policy.Organisations):
		return false
	case c.Kind == grant.Invitation || c.Kind == grant.ResetCode:
		return a.Roles.May(policy.Accounts) && a.Roles.MayGive(nil, core.DecodeRoles(c.Scope)) == ""
	case c.Kind == grant.SCIMToken || c.CreatesAccounts():
		return a.Roles.May(policy.Accounts)
	}
	return true
}

// IsRevoked reports whether the credential has ended for a reason that a transfer does not remove.
func (c Credential) IsRevoked() bool { return c.Ended == grant.Revoked || c.Ended == grant.DeviceWiped }

// Record makes the caller the issuer of a new secret. What the operator issues belongs to owner, which
// may be empty. It refuses a restricted device.
func Record(tx *store.Tx, kind grant.Kind, id string, c *core.Caller, owner string, now time.Time) error {
	if err := c.RequireUnrestricted(tx, c.NewEntry("grant.issue", c.Account.Organisation, string(kind))); err != nil {
		return err
	}
	_, err := tx.Exec(setIssuer[kind], cmp.Or(c.Account.ID, owner), c.Device.ID, store.Micros(now), id)
	return err
}

// Transfer gives a credential another issuer. It is then valid, unless it was revoked.
func Transfer(tx *store.Tx, c Credential, to string) error {
	if _, err := tx.Exec(setIssuer[c.Kind], to, "", max(0, store.Micros(c.CreatedAt)), c.ID); err != nil || !c.IsRevoked() {
		return err
	}
	return End(tx, c, c.Ended)
}

// End ends a durable credential. The caller signs out the devices of ListSessions.
func End(tx *store.Tx, c Credential, cause grant.Cause) (err error) {
	if query, kept := setEnded[c.Kind]; kept {
		_, err = tx.Exec(query, string(cause), c.ID)
	} else {
		_, err = tx.Exec(dropCode, c.ID)
	}
	return err
}

// ListSessions returns the signed-in devices that depend on a credential alone.
func ListSessions(tx *store.Tx, kind grant.Kind, id string) ([]core.Device, error) {
	if query, ok := listSessions[kind]; ok {
		return store.All(tx, query, []any{id}, core.ScanDevice)
	}
	return nil, nil
}

// DeleteCodesBy deletes the codes that an account has issued, and returns their number.
func DeleteCodesBy(tx *store.Tx, account string) (int64, error) { return tx.Exec(dropCodesBy, account) }

// DeleteCodesFor deletes the reset codes and invitations for the address of an account.
func DeleteCodesFor(tx *store.Tx, account string) error {
	_, err := tx.Exec(dropCodesFor, account)
	return err
}

// Find returns the credential with an ID, or store.ErrNone.
func Find(tx *store.Tx, id string) (Credential, error) {
	return core.QueryOne(tx, getCredential, scanCredential, id)
}

// ListDurable returns the credentials of an issuer that survive its sessions.
func ListDurable(tx *store.Tx, account string) ([]Credential, error) {
	return store.All(tx, listDurable, []any{account}, scanCredential)
}

// Filter selects a page of credentials. It needs an Account or an Organisation. Without an Account,
// devices are listed only if Kind asks for them.
type Filter struct {
	Organisation, Account, Kind, Subject, After string
	Limit                                       int
}

// List returns unexpired credentials, ordered by ID.
func List(tx *store.Tx, f Filter, now time.Time) ([]Credential, error) {
	query, args := pageOfOrganisation, []any{f.Organisation, f.Kind}
	if f.Account != "" {
		query, args = pageOfIssuer, []any{f.Account, f.Organisation}
	}
	return store.All(tx, query, append(args, f.Kind, f.Subject, f.After, store.Micros(now), f.Limit), scanCredential)
}
