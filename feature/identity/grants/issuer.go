package grants

import (
	"errors"
	"net/http"
	"slices"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/bots"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/devices"
	"github.com/sotto-edge/sotto/feature/identity/oauth"
	"github.com/sotto-edge/sotto/feature/identity/provenance"
	"github.com/sotto-edge/sotto/internal/auth/confirmation"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

var (
	insertGrant         = core.Domain.Query(`INSERT INTO id_approval (id, integration, account, thumbprint, created, grant_type, scope, expires) VALUES (?, ?, ?, ?, ?, ?, ?, ?)`)
	extendGrant         = core.Domain.Query(`UPDATE id_approval SET scope = ?, expires = ? WHERE id = ?`)
	deleteExpiredGrants = core.Domain.Query(`DELETE FROM id_approval WHERE expires > 0 AND expires <= ?`)
)

// refuseOAuth returns an OAuth error response, whose description is also the cause in the audit log.
func refuseOAuth(e core.Entry, code, description string) *core.Refusal {
	return core.Refuse(e, core.Cause(description), problem.Coded(http.StatusBadRequest, code, description, ""))
}

// grant is the access that a client is about to receive.
type grant struct {
	client              oauthClient
	grantType           string // one of package wire
	account, thumbprint string
	scope               string
	basis               confirmation.Basis
}

// grantIssuer turns grants into devices and tokens.
type grantIssuer struct {
	core     *core.Core
	sessions *devices.Sessions
}

// open stores a grant and issues its first tokens. It replaces the client's earlier grant for the
// same account and key, except that client_credentials extends it, so that processes can share a key.
func (o *grantIssuer) open(tx *store.Tx, g grant, e core.Entry) (*wire.Session, error) {
	e.Actor = g.account
	if _, err := oauth.ResolveScope(g.scope, g.client.scope); err != nil {
		return nil, refuseOAuth(e, oauth.InvalidScope, err.Error())
	}
	if state, err := readAccess(tx, g.account, ""); err != nil {
		return nil, err
	} else if state != wire.AccessActive {
		return nil, refuseOAuth(e, oauth.InvalidGrant, "the account is disabled, denied or deleted")
	}
	account, err := core.FindAccount(tx, g.account)
	if err != nil {
		return nil, err
	}
	organisation, err := core.FindOrganisation(tx, account.Organisation)
	if err != nil {
		return nil, err
	}
	rules, err := core.ParsePolicy(organisation.Policy)
	if err != nil {
		return nil, err
	}
	previous, err := core.QueryOne(tx, findApproval, scanApproval, g.account, g.thumbprint)
	if err != nil && !errors.Is(err, store.ErrNone) {
		return nil, err
	}
	signedIn, err := devices.ListOpen(tx, g.account)
	if err != nil {
		return nil, err
	}
	same := slices.IndexFunc(signedIn, func(d core.Device) bool { return d.Thumbprint == g.thumbprint })
	if previous.ID != "" && previous.Integration != g.client.id || same >= 0 && !signedIn[same].IsApplication() {
		return nil, refuseOAuth(e, oauth.InvalidGrant, "the DPoP key is in use by another client or device of the account")
	}
	now, ends, granted := store.Micros(o.core.Now()), store.Micros(o.core.Now().Add(rules.Session())), g.scope
	if g.grantType == wire.GrantClientCredentials {
		granted = g.client.scope // its tokens may each have another subset
	}
	d := core.Device{ID: id.New(core.ApplicationDevicePrefix), Account: g.account, Thumbprint: g.thumbprint, Name: g.client.name, Generation: 1, Scope: g.scope}
	if same >= 0 && previous.grantType == g.grantType && g.grantType == wire.GrantClientCredentials {
		d.ID = signedIn[same].ID
		if err = devices.Extend(tx, d.ID, now, ends); err == nil {
			_, err = tx.Exec(extendGrant, granted, ends, previous.ID)
		}
	} else {
		err = o.evictGrants(tx, g, e)
		if err == nil {
			_, err = tx.Exec(insertGrant, id.New("a_"), g.client.id, g.account, g.thumbprint, now, g.grantType, granted, ends)
		}
		if err == nil {
			err = provenance.RecordApproval(tx, g.account, g.thumbprint, g.basis)
		}
		if err == nil {
			err = devices.Insert(tx, d, now, ends)
		}
		if e.Device, e.Object = d.ID, g.client.id+": "+g.grantType+"; "+g.scope; err == nil {
			err = o.core.Record(tx, e)
		}
	}
	if err != nil {
		return nil, err
	}
	return o.sessions.IssueTokens(tx, account, d, rules)
}

// evictGrants revokes the grant that g replaces and, if the account has no approval left, the client's
// oldest grant.
func (o *grantIssuer) evictGrants(tx *store.Tx, g grant, e core.Entry) error {
	if err := o.sessions.ReplaceKey(tx, g.account, g.thumbprint); err != nil {
		return err
	}
	approvals, err := store.All(tx, listApprovals, []any{g.account}, scanApproval)
	if err != nil || len(approvals) < bots.MaxOwned {
		return err
	}
	own := slices.DeleteFunc(approvals, func(a approvalRow) bool { return a.Integration != g.client.id })
	if len(own) == 0 {
		return refuseOAuth(e, oauth.InvalidGrant, "the account has too many authorized applications; the user must revoke one")
	}
	oldest := slices.MinFunc(own, func(a, b approvalRow) int { return a.Created.Compare(b.Created) })
	return o.sessions.EvictKey(tx, g.account, oldest.thumbprint)
}

// refreshRequest is the OAuth part of a refresh. The zero value is that of POST /v1/session/refresh.
type refreshRequest struct {
	client string // authenticated
	scope  string // empty: that of the grant

	granted string // set by authorize
}

// authorize checks that the device belongs to the client, and sets the scope of its next tokens.
// Only a signed sign-in, which lives in a browser without the client secret, needs no client.
func (r *refreshRequest) authorize(tx *store.Tx, d *core.Device, rules *policy.Policy, e core.Entry) error {
	const causeClient core.Cause = "refresh token belongs to another client"
	if !d.IsApplication() {
		if r.client != "" {
			return core.Refuse(e, causeClient, core.Unauthorized())
		}
		return nil
	}
	approval, err := core.QueryOne(tx, findApproval, scanApproval, d.Account, d.Thumbprint)
	switch {
	case errors.Is(err, store.ErrNone):
		return core.Refuse(e, core.CauseEnded, core.Unauthorized())
	case err != nil:
		return err
	case r.client != approval.Integration && (r.client != "" || approval.grantType != wire.GrantSignedSignIn):
		return core.Refuse(e, causeClient, core.Unauthorized())
	}
	if d.Scope, err = oauth.ResolveScope(r.scope, approval.Scope); err != nil {
		return refuseOAuth(e, oauth.InvalidScope, err.Error())
	}
	if d.Scope, err = addImpliedScope(tx, grantImpliesMembers, approval.ID, d.Scope, approval.Scope); err != nil {
		return err
	}
	if r.granted = d.Scope; r.client != "" {
		rules.IdleSeconds = 0 // no person is present
	}
	return nil
}

func (o *grantIssuer) openGrant(tx *store.Tx, r *tokenRequest, grantType, account, scope string, basis confirmation.Basis) (_ *wire.Session, err error) {
	if grantType == wire.GrantClientCredentials || grantType == wire.GrantSignedSignIn { // the registration is the grant
		if scope, err = addImpliedScope(tx, clientImpliesMembers, r.client.id, scope, r.client.scope); err != nil {
			return nil, err
		}
	}
	r.scope = scope
	return o.open(tx, grant{client: r.client, grantType: grantType, account: account, thumbprint: r.thumbprint, scope: scope, basis: basis}, r.entry)
}

// openSecretGrant opens a grant that no user has approved.
func (o *grantIssuer) openSecretGrant(tx *store.Tx, r *tokenRequest, grantType, account, scope string) (*wire.Session, error) {
	basis, err := provenance.UseClientSecret(tx, r.client.id)
	if err != nil {
		return nil, err
	}
	return o.openGrant(tx, r, grantType, account, scope, basis)
}
