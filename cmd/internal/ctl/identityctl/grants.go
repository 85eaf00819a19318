package identityctl

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/cmd/internal/apiclient"
	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/cmd/internal/ctl/operationsctl"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
)

// grantCommands present the grants of the appliance, the identity service and the KMS as one list.
type grantCommands struct {
	List      grantsList      `cmd:"" default:"withargs" help:"List grants, newest first."`
	Revoke    grantsRevoke    `cmd:"" help:"Revoke a grant and all that derive from it."`
	RevokeAll grantsRevokeAll `cmd:"" help:"Revoke a user's sign-ins, password and second factors, and all that the account and its bots have issued."`
	Transfer  grantsTransfer  `cmd:"" help:"Make another user the issuer of a grant."`
}

type (
	grantsList struct {
		organisationFlag
		sourceGrants
		User string `help:"Only the grants that this user has issued: an account ID or email address."`
		Kind string `help:"Only this kind, such as admin-token, host-token or invitation."`
	}
	grantsRevoke struct {
		sourceGrants
		ID string `arg:"" help:"ID of the grant."`
	}
	grantsRevokeAll struct{ userArg }
	grantsTransfer  struct {
		ID string `arg:"" help:"ID of the grant."`
		userArg
	}
)

// Run lists the grants. The services may be on different machines, so one of them is enough.
func (v grantsList) Run(c *Client) error {
	if err := grant.CheckKind(v.Kind); err != nil {
		return err
	}
	account, err := userArg{v.User}.resolveID(c)
	if err != nil {
		return err
	}
	filter := []string{"account", account, "kind", v.Kind}
	ofAppliance, applianceErr := operationsctl.FetchGrants(c.ConnectAdmin, "/admin/v1/grants"+organisationFlag{}.query(filter...)+"&limit=1000&cursor")
	ofIdentity, identityErr := operationsctl.FetchGrants(c.Connect, "/v1/grants"+v.query(filter...)+"&all=true&after")
	ofKMS, kmsErr := v.listSources(c, account, grant.Kind(v.Kind))
	if applianceErr != nil && identityErr != nil && len(ofKMS) == 0 {
		return errors.Join(applianceErr, identityErr)
	}
	reportGap := func(service string, err error) {
		if err != nil {
			fmt.Fprintf(c.Stderr, "the %s's grants are not listed: %v\n", service, err)
		}
	}
	reportGap("appliance", applianceErr)
	reportGap("identity service", identityErr)
	reportGap("KMS", kmsErr)
	all := slices.Concat(ofAppliance, ofIdentity, ofKMS)
	if account != "" && len(all) == 0 { // grants can outlast the identity service's record of their issuer
		if _, err := c.FindOrganization(account); errors.Is(err, errUnknownID) {
			return err
		}
	}
	slices.SortStableFunc(all, func(a, b grant.Grant) int { return b.CreatedAt.Compare(a.CreatedAt) })
	names := grantNames{known: map[string]string{}}
	if identityErr == nil {
		names.identity, _ = c.Connect() // it has just succeeded
	}
	return operationsctl.PrintGrants(c.Client, all, names.findName)
}

// grantNames looks up each account of a list once.
type grantNames struct {
	identity *apiclient.Client // nil: unavailable
	known    map[string]string
}

// findName returns the name and address of an account, or "" for an unknown one and any other text.
func (n grantNames) findName(account string) string {
	name, found := n.known[account]
	if found || n.identity == nil || !issuer.IsAccountID(account) {
		return name
	}
	var user wire.User
	if n.identity.Get("/v1/users/"+url.PathEscape(account), &user) == nil {
		if name = user.Name; strings.Contains(user.Email, "@") {
			name += " <" + user.Email + ">"
		}
	}
	n.known[account] = name
	return name
}

// callGrant sends a request to the service that stores a grant, which the prefix of its ID shows.
func (c *Client) callGrant(method, id, subpath string, body any, done string) error {
	call := c.callIdentity
	if strings.HasPrefix(id, "gr_") || strings.HasPrefix(id, "w_") {
		call = c.Call
	}
	return call(method, "/grants/"+url.PathEscape(id)+subpath, body, nil, ctl.PrintLine(done))
}

// Run revokes a grant.
func (v grantsRevoke) Run(c *Client) error {
	if kmswire.IsSource(v.ID) {
		return v.revokeSource(c, v.ID)
	}
	return c.callGrant(http.MethodDelete, v.ID, "", nil, "revoked")
}

const compromiseNote = "note\tthe account's links, tokens, keys and webhooks still work; after a compromise, run sotto ctl grants revoke-all"

// Run revokes the grants of an account. The other services learn of it from the identity service.
func (v grantsRevokeAll) Run(c *Client) error {
	return c.callUser(v.userArg, http.MethodDelete, "/grants", nil, nil, ctl.PrintLine("signed out on all devices, and the password, second factors and all grants revoked\n"+
		"note\t`sotto ctl users reset` creates the code for a new password\n"+
		"note\tan account that signs in through a directory or an identity provider is now disabled; change its password there, and run `sotto ctl users enable`\n"+
		"note\tif this is an administrator, replace their enrollment tokens, which have ended, and the SIP passwords that they set, which still work"))
}

// Run transfers a grant.
func (v grantsTransfer) Run(c *Client) error {
	if kmswire.IsSource(v.ID) {
		return fmt.Errorf("ctl: %w: a member of its space takes it over by regenerating it", grant.ErrNotTransferable)
	}
	to, err := v.resolveID(c)
	if err != nil {
		return err
	}
	return c.callGrant(http.MethodPost, v.ID, "/transfer", map[string]string{"to": to}, "transferred; replace the secret if its former issuer knows it")
}
