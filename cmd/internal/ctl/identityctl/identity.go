// Package identityctl has the commands of `sotto ctl` for the identity service: organizations,
// accounts, sign-in, applications and policies.
package identityctl

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/apiclient"
	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

// Commands manage a local identity service through its operator socket. The appliance's
// admin token grants no access to them.
type Commands struct {
	IdentitySocket string `help:"Operator socket of the identity service (default: <data>/identity/admin.sock)." placeholder:"PATH"`

	Organisations struct {
		List   organisationsList   `cmd:"" default:"1" help:"List organizations, with the claim codes of those that have no account yet."`
		Create organisationsCreate `cmd:"" help:"Create an organization."`
		Set    organisationsSet    `cmd:"" help:"Change an organization's name or email domains."`
	} `cmd:"" help:"Manage organizations."`
	Users struct {
		List   usersList   `cmd:"" default:"withargs" help:"List accounts."`
		Invite usersInvite `cmd:"" help:"Issue an invitation code for creating an account."`
		Import usersImport `cmd:"" help:"Create and update accounts from a CSV file."`

		Transfer usersTransfer `cmd:"" help:"Give a leaver's scheduled meetings, recordings, bots and grants to another user."`

		Roles   usersRoles   `cmd:"" help:"Set a user's roles: member, moderator, admin, compliance, security, operator, support."`
		Disable usersDisable `cmd:"" help:"Disable an account and sign out all its devices immediately."`
		Enable  usersEnable  `cmd:"" help:"Enable a disabled account."`
		Remove  usersRemove  `cmd:"" help:"Delete an account."`
		Mail    usersMail    `cmd:"" help:"Mail the latest invitation or reset code of an address to it, as a link."`
		Reset   usersReset   `cmd:"" help:"Issue a password reset code."`

		RemovePhoto usersRemovePhoto `cmd:"" help:"Remove the profile photo of an account."`

		Forget usersForget `cmd:"" help:"Erase the name and address that compliance officers still see of a deleted account."`
	} `cmd:"" help:"Manage accounts."`
	Groups       groupCommands       `cmd:"" help:"Manage groups of accounts, which policies can name."`
	Factors      factorCommands      `cmd:"" help:"Manage second factors: authenticator apps and passkeys."`
	SSO          ssoCommands         `cmd:"" name:"sso" help:"Manage single sign-on through OIDC and SAML identity providers."`
	Directories  directoryCommands   `cmd:"" help:"Manage the SCIM, LDAP and CSV directories that provision accounts."`
	Bots         botCommands         `cmd:"" help:"Manage bots."`
	Catalog      catalogCommands     `cmd:"" help:"Manage the catalog of bots and integrations that users see."`
	Integrations integrationCommands `cmd:"" help:"Manage integrations, which act for users through the API gateway."`
	OAuth        oauthCommands       `cmd:"" name:"oauth" help:"Manage OAuth clients."`
	Devices      struct {
		List   devicesList   `cmd:"" default:"withargs" help:"List a user's signed-in devices."`
		Remove devicesRemove `cmd:"" help:"Sign out one of a user's devices, or all of them."`
		Wipe   devicesWipe   `cmd:"" help:"Sign out one of a user's devices, or all of them, and have it erase its local data."`
		Wipes  devicesWipes  `cmd:"" help:"List remote wipes and whether the devices have confirmed them."`

		Policy devicesPolicy      `cmd:"" help:"Show or change the application lock and the access of unmanaged devices."`
		Tokens enrollmentCommands `cmd:"" help:"Manage the tokens that enroll managed devices."`
	} `cmd:"" help:"Manage signed-in devices."`
	Features featureCommands `cmd:"" help:"Turn features on or off for an organization, a group or a user."`
	Policy   struct {
		Get policyGet `cmd:"" default:"withargs" help:"Show an organization's policy."`
		Set policySet `cmd:"" help:"Change an organization's policy. Settings without a flag are kept."`
	} `cmd:"" help:"Manage organization policies."`
	SigningKeys struct {
		List   signingKeysList   `cmd:"" default:"1" help:"List signing keys and their validity periods."`
		Change signingKeysChange `cmd:"" help:"Rotate the signing key. Users stay signed in."`
	} `cmd:"" help:"Manage the keys that sign account tokens."`
	Grants grantCommands `cmd:"" help:"List, revoke and transfer tokens, codes, keys and webhooks."`
	Audit  auditList     `cmd:"" help:"Show the audit log of the identity service."`
}

type (
	organisationFlag struct {
		Organisation string `help:"Domain of the organization (default: the service's own)." placeholder:"DOMAIN"`
	}

	organisationsList   struct{}
	organisationsCreate struct {
		Domain string   `arg:"" help:"Domain of the organization. It cannot be changed later."`
		Name   string   `help:"Display name (default: the domain)."`
		Mail   []string `help:"Additional email domains of its users."`
	}
	organisationsSet struct {
		organisationFlag
		Name             string   `help:"Display name."`
		AddMailDomain    []string `help:"Add an email domain of its users. Repeatable." placeholder:"DOMAIN"`
		RemoveMailDomain []string `help:"Remove an email domain. Repeatable." placeholder:"DOMAIN"`
	}
	policyGet struct{ organisationFlag }
	policySet struct {
		organisationFlag
		SignUp   string         `help:"Sign-up mode: invitation, or open (any email address of the organization; addresses are not verified)." enum:",invitation,open" default:""`
		Guests   *bool          `help:"Allow guests without an account to join or watch by link." negatable:""`
		Meetings string         `help:"Users allowed to create meetings: everybody or moderators." enum:",everybody,moderators" default:""`
		Session  time.Duration  `help:"Time after which a user must sign in again."`
		Idle     *time.Duration `help:"Idle time after which a device is signed out; 0 means never."`
		Inactive *int           `name:"inactive-days" help:"Days of inactivity after which an account is disabled; 0 means never."`
		Region   *string        `help:"Region to which meetings, files, recordings and keys are pinned; an empty value removes the pin."`
		Force    bool           `help:"Pin to a region even if no running node is known to be in it."`

		FixedNames *bool `help:"Keep users from changing their own names." negatable:""`

		MinimumEncryption string `help:"Weakest encryption policy of the organization's rooms and of those that members host: off, preferred, required or zero-trust." enum:",off,preferred,required,zero-trust" default:""`
		SupportAccess     string `help:"Metadata that the support role can look up: off, account, or devices (also devices and times of activity)." enum:",off,account,devices" default:""`
	}
	signingKeysList   struct{}
	signingKeysChange struct {
		AtOnce bool `help:"Revoke the current key immediately, after a compromise. Clients fetch new tokens."`
	}
	auditList struct {
		organisationFlag
		After *int64 `help:"Start after this record number (default: the latest records; with --json, 0)." placeholder:"NUMBER"`
		Limit int    `help:"Maximum number of records." default:"100"`

		Before int64  `help:"Show only records before this record number." placeholder:"NUMBER"`
		Newest bool   `help:"Show the newest records first."`
		Event  string `help:"Show only events with this prefix, such as support."`
		Search string `help:"Show only records that contain this text."`
	}
)

// query returns a URL query with the organisation and the given name-value pairs.
func (o organisationFlag) query(pairs ...string) string {
	v := url.Values{}
	for i := 0; i < len(pairs); i += 2 {
		v.Set(pairs[i], pairs[i+1])
	}
	if o.Organisation != "" {
		v.Set("organisation", o.Organisation)
	}
	if len(v) == 0 {
		return ""
	}
	return "?" + v.Encode()
}

// Client adds the identity service to the client of the admin API.
type Client struct {
	*ctl.Client
	Socket string // the operator socket; empty: that in the appliance's data directory
}

// callIdentity sends one request to the identity service and prints the response.
func (c *Client) callIdentity(method, path string, body, out any, show func(io.Writer)) error {
	service, err := c.Connect()
	if err != nil {
		return err
	}
	return c.Request(service, method, "/v1"+path, body, out, show)
}

// Connect returns a client of the operator socket.
func (c *Client) Connect() (*apiclient.Client, error) {
	_, dir, err := c.Locate()
	if err != nil {
		return nil, err
	}
	return c.ShareVersions(apiclient.Identity(cmp.Or(c.Socket, filepath.Join(datadir.Identity(dir), datadir.IdentityAdminSocket)))), nil
}

// Run lists organisations.
func (organisationsList) Run(c *Client) error {
	var out wire.Organisations
	return c.callIdentity(http.MethodGet, "/organisations", nil, &out, func(w io.Writer) {
		fmt.Fprintln(w, "DOMAIN\tNAME\tEMAIL DOMAINS\tCLAIM CODE")
		for _, o := range out.Organisations {
			fmt.Fprintf(w, "%s\t%q\t%s\t%s\n", o.Domain, o.Name, strings.Join(o.MailDomains, ", "), o.Claim)
		}
	})
}

// Run creates an organisation.
func (v organisationsCreate) Run(c *Client) error {
	var out wire.Organisation
	body := wire.NewOrganisation{Domain: v.Domain, Name: cmp.Or(v.Name, v.Domain), MailDomains: v.Mail}
	return c.callIdentity(http.MethodPost, "/organisations", body, &out, func(w io.Writer) { fmt.Fprintf(w, "claim code\t%s\n", out.Claim) })
}

// Run changes an organization.
func (v organisationsSet) Run(c *Client) error {
	domain, err := v.resolveDomain(c)
	if err != nil {
		return err
	}
	service, err := c.Connect()
	if err != nil {
		return err
	}
	var o wire.OrganisationChange
	if err := service.Get("/v1/organisations/"+domain, &o); err != nil {
		return err
	}
	for _, name := range v.RemoveMailDomain {
		i := slices.Index(o.MailDomains, strings.ToLower(name))
		if i < 0 || strings.EqualFold(name, domain) {
			return fmt.Errorf("ctl: %s is not an additional email domain of %s", name, domain)
		}
		o.MailDomains = slices.Delete(o.MailDomains, i, i+1)
	}
	o.Name, o.MailDomains = cmp.Or(v.Name, o.Name), append(o.MailDomains, v.AddMailDomain...)
	return c.callIdentity(http.MethodPut, "/organisations/"+domain, o, &o, func(w io.Writer) {
		fmt.Fprintf(w, "name\t%q\nemail domains\t%s\n", o.Name, strings.Join(o.MailDomains, ", "))
	})
}

// resolveDomain returns the selected organisation, or the only one.
func (o organisationFlag) resolveDomain(c *Client) (string, error) {
	if o.Organisation != "" {
		return url.PathEscape(o.Organisation), nil
	}
	service, err := c.Connect()
	if err != nil {
		return "", err
	}
	var all wire.Organisations
	if err := service.Get("/v1/organisations", &all); err != nil {
		return "", err
	}
	if len(all.Organisations) != 1 {
		return "", fmt.Errorf("ctl: there are %d organisations; select one with --organisation", len(all.Organisations))
	}
	return all.Organisations[0].Domain, nil
}

// Run shows a policy.
func (v policyGet) Run(c *Client) error {
	domain, err := v.resolveDomain(c)
	if err != nil {
		return err
	}
	var out policy.Policy
	return c.callIdentity(http.MethodGet, "/policies/"+domain, nil, &out, showPolicy(&out))
}

func showPolicy(p *policy.Policy) func(io.Writer) {
	return func(w io.Writer) {
		fmt.Fprintf(w, "sign-up\t%s\nguests\t%t\nmeetings\t%s\nsession\t%s\nidle\t%s\ninactive\t%d days\n", p.SignUp, p.Guests, p.Meetings, p.Session(), p.Idle(), p.InactiveDays)
		fmt.Fprintf(w, "minimum encryption\t%s\n", cmp.Or(p.MinimumEncryption, "off"))
		fmt.Fprintf(w, "region\t%s\n", cmp.Or(p.Region, "not pinned"))
		fmt.Fprintf(w, "support access\t%s\n", cmp.Or(p.SupportAccess, policy.SupportOff))
		fmt.Fprintf(w, "fixed names\t%t\n", p.FixedNames)
	}
}

// Run changes a policy.
func (v policySet) Run(c *Client) error {
	domain, err := v.resolveDomain(c)
	if err != nil {
		return err
	}
	service, err := c.Connect()
	if err != nil {
		return err
	}
	var p policy.Policy
	if err := service.Get("/v1/policies/"+domain, &p); err != nil {
		return err
	}
	p.SignUp, p.Meetings = cmp.Or(v.SignUp, p.SignUp), cmp.Or(v.Meetings, p.Meetings)
	p.MinimumEncryption = cmp.Or(v.MinimumEncryption, p.MinimumEncryption)
	p.SupportAccess = cmp.Or(v.SupportAccess, p.SupportAccess)
	if v.Region != nil && *v.Region != "" && !v.Force {
		if err := checkRegion(c, *v.Region); err != nil {
			return err
		}
	}
	p.Region = *cmp.Or(v.Region, &p.Region)
	p.FixedNames = *cmp.Or(v.FixedNames, &p.FixedNames)
	if v.Guests != nil {
		p.Guests = *v.Guests
	}
	if v.Session != 0 {
		p.SessionSeconds = int64(v.Session.Seconds())
	}
	if v.Idle != nil {
		p.IdleSeconds = int64(v.Idle.Seconds())
	}
	if v.Inactive != nil {
		p.InactiveDays = *v.Inactive
	}
	return c.callIdentity(http.MethodPut, "/policies/"+domain, p, &p, showPolicy(&p))
}

// Run lists the signing keys.
func (signingKeysList) Run(c *Client) error {
	var out wire.SigningKeys
	return c.callIdentity(http.MethodGet, "/signing-keys", nil, &out, func(w io.Writer) {
		fmt.Fprintln(w, "NUMBER\tSIGNS FROM\tTOKENS EXPIRE")
		for _, k := range out.Keys {
			fmt.Fprintf(w, "%d\t%s\t%s\n", k.Number, ctl.FormatTime(k.Signs), ctl.FormatTime(k.Ends))
		}
	})
}

// Run rotates the signing key.
func (v signingKeysChange) Run(c *Client) error {
	var out wire.SigningKey
	return c.callIdentity(http.MethodPost, "/signing-keys", wire.SigningKeyChange{AtOnce: v.AtOnce}, &out, func(w io.Writer) {
		fmt.Fprintf(w, "signs from\t%s\n", ctl.FormatTime(out.Signs))
	})
}

// Run shows the audit log.
func (v auditList) Run(c *Client) error {
	var out wire.Records
	order, continuation := "oldest", "--after"
	showsTail := v.After == nil && !v.Newest && !c.JSON
	if v.Newest || showsTail {
		order, continuation = "newest", "--before"
	}
	path := "/audit" + v.query("after", fmt.Sprint(*cmp.Or(v.After, new(int64))), "before", fmt.Sprint(v.Before), "limit", fmt.Sprint(v.Limit), "order", order, "event", v.Event, "search", v.Search)
	return c.callIdentity(http.MethodGet, path, nil, &out, func(w io.Writer) {
		fmt.Fprintln(w, "NUMBER\tTIME\tEVENT\tOUTCOME\tREASON\tACTOR\tDEVICE\tOBJECT")
		if showsTail {
			slices.Reverse(out.Rows)
		}
		for _, r := range out.Rows {
			fmt.Fprintf(w, "%d\t%s\t%s\t%s\t%s\t%s\t%s\t%q\n", r.Number, r.At.Local().Format(time.DateTime), r.Event, r.Outcome, r.Reason, r.Actor, r.Device, r.Object)
		}
		if out.Next != 0 {
			fmt.Fprintf(w, "(there may be more records; continue with %s %d)\n", continuation, out.Next)
		}
	})
}
