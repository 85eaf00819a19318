package main

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path/filepath"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/datadir"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/internal/unixsock"
)

// identityVerbs look after an identity service on this machine, by the socket that its operator alone can open: the token of the
// appliance's administrator opens none of it.
type identityVerbs struct {
	IdentitySocket string `help:"Operator's socket of the identity service [identity/admin.sock, in the data folder]." placeholder:"PATH"`

	Organisations struct {
		List   organisationsList   `cmd:"" default:"1" help:"All organisations; with the claim code of those that have no account yet."`
		Create organisationsCreate `cmd:"" help:"Make an organisation."`
	} `cmd:"" help:"Organisations."`
	Users struct {
		List    usersList    `cmd:"" default:"withargs" help:"Who has an account."`
		Invite  usersInvite  `cmd:"" help:"Let somebody make an account."`
		Roles   usersRoles   `cmd:"" help:"Say what somebody is: member, moderator, admin, compliance, security, operator."`
		Disable usersDisable `cmd:"" help:"Shut somebody out at once, everywhere."`
		Enable  usersEnable  `cmd:"" help:"Let him in again."`
		Remove  usersRemove  `cmd:"" help:"Delete an account."`
		Reset   usersReset   `cmd:"" help:"Make a code to set a new password with."`
	} `cmd:"" help:"Accounts."`
	Devices struct {
		List   devicesList   `cmd:"" default:"withargs" help:"Where somebody is signed in."`
		Remove devicesRemove `cmd:"" help:"Sign a lost device out, or all of somebody's."`
	} `cmd:"" help:"Devices of accounts."`
	Policy struct {
		Get policyGet `cmd:"" default:"withargs" help:"What an organisation allows."`
		Set policySet `cmd:"" help:"Change it; what is not named stays."`
	} `cmd:"" help:"What organisations allow."`
	SigningKeys struct {
		List   signingKeysList   `cmd:"" default:"1" help:"Since when they sign."`
		Change signingKeysChange `cmd:"" help:"Make the next one, while people are signed in."`
	} `cmd:"" help:"Keys that sign tokens of accounts."`
	Audit auditList `cmd:"" help:"What was done and refused at the identity service."`
}

type (
	ofOrganisation struct {
		Organisation string `help:"Which [that of the service]." placeholder:"DOMAIN"`
	}
	ofUser struct {
		User string `arg:"" help:"Id of the account, or its mail address."`
	}

	organisationsList   struct{}
	organisationsCreate struct {
		Domain string   `arg:"" help:"Its domain, for ever."`
		Name   string   `help:"What people call it [the domain]."`
		Mail   []string `help:"More mail domains of its people."`
	}
	usersList struct {
		ofOrganisation
		Search string `arg:"" optional:"" help:"Part of a name or address."`
	}
	usersInvite struct {
		ofOrganisation
		Email string   `arg:"" help:"Mail address."`
		Role  []string `help:"What he will be [member]."`
	}
	usersRoles struct {
		ofUser
		Roles []string `arg:"" help:"All his roles."`
	}
	usersDisable  struct{ ofUser }
	usersEnable   struct{ ofUser }
	usersRemove   struct{ ofUser }
	usersReset    struct{ ofUser }
	devicesList   struct{ ofUser }
	devicesRemove struct {
		ofUser
		Device string `arg:"" optional:"" help:"Id of the device [all]."`
	}
	policyGet struct{ ofOrganisation }
	policySet struct {
		ofOrganisation
		SignUp   string         `help:"Who may have an account: invitation, or open: whoever names an address of the organisation, which nobody checks." enum:",invitation,open" default:""`
		Guests   *bool          `help:"Whether people without an account may join by link." negatable:""`
		Meetings string         `help:"Who may open meetings: everybody or moderators." enum:",everybody,moderators" default:""`
		Session  time.Duration  `help:"After how long one has to sign in again."`
		Idle     *time.Duration `help:"After how long without use a device is signed out; 0: never."`
		Inactive *int           `name:"inactive-days" help:"After how many days without use an account is disabled; 0: never."`
	}
	signingKeysList   struct{}
	signingKeysChange struct {
		AtOnce bool `help:"The present one was stolen: tokens of it count no more, and everybody's client fetches fresh ones."`
	}
	auditList struct {
		ofOrganisation
		After int64 `help:"Number of the last row seen."`
		Limit int   `help:"How many rows." default:"100"`
	}
)

// query returns the query that names the organisation, with more in front of it.
func (o ofOrganisation) query(more ...string) string {
	v := url.Values{}
	for i := 0; i < len(more); i += 2 {
		v.Set(more[i], more[i+1])
	}
	if o.Organisation != "" {
		v.Set("organisation", o.Organisation)
	}
	if len(v) == 0 {
		return ""
	}
	return "?" + v.Encode()
}

// identity makes one request to the identity service and prints its answer.
func (c *ctlCommand) identity(env environment, method, path string, body, out any, show func(io.Writer)) error {
	service, err := c.operator(env)
	if err != nil {
		return err
	}
	return c.ask(env, service, method, "/v1"+path, body, out, show)
}

// operator returns the client of the operator's socket.
func (c *ctlCommand) operator(env environment) (*adminClient, error) {
	_, dir, err := c.load(env)
	if err != nil {
		return nil, err
	}
	way := unixsock.Transport(cmp.Or(c.IdentitySocket, filepath.Join(datadir.Identity(dir), datadir.IdentityAdminSocket)))
	return &adminClient{base: "http://identity", http: &http.Client{Transport: way}}, nil
}

// id finds the account that is meant.
func (u ofUser) id(c *ctlCommand, env environment) (string, error) {
	if !strings.Contains(u.User, "@") {
		return url.PathEscape(u.User), nil
	}
	service, err := c.operator(env)
	if err != nil {
		return "", err
	}
	var all wire.Organisations
	if err := service.get("/v1/organisations", &all); err != nil {
		return "", err
	}
	for _, o := range all.Organisations {
		var found wire.Users
		if err := service.get("/v1/users"+ofOrganisation{o.Domain}.query("search", u.User), &found); err != nil {
			return "", err
		}
		for _, f := range found.Users {
			if strings.EqualFold(f.Email, u.User) {
				return f.ID, nil
			}
		}
	}
	return "", fmt.Errorf("ctl: nobody has the address %s", u.User)
}

// about makes a request about an account.
func (c *ctlCommand) about(env environment, u ofUser, method, below string, body, out any, show func(io.Writer)) error {
	id, err := u.id(c, env)
	if err != nil {
		return err
	}
	return c.identity(env, method, "/users/"+id+below, body, out, show)
}

func saying(text string) func(io.Writer) { return func(w io.Writer) { fmt.Fprintln(w, text) } }

// Run lists organisations.
func (organisationsList) Run(c *ctlCommand, env environment) error {
	var out wire.Organisations
	return c.identity(env, http.MethodGet, "/organisations", nil, &out, func(w io.Writer) {
		fmt.Fprintln(w, "DOMAIN\tNAME\tMAIL\tCLAIM CODE")
		for _, o := range out.Organisations {
			fmt.Fprintf(w, "%s\t%q\t%s\t%s\n", o.Domain, o.Name, strings.Join(o.MailDomains, ", "), o.Claim)
		}
	})
}

// Run makes an organisation.
func (v organisationsCreate) Run(c *ctlCommand, env environment) error {
	var out wire.Organisation
	body := wire.NewOrganisation{Domain: v.Domain, Name: cmp.Or(v.Name, v.Domain), MailDomains: v.Mail}
	return c.identity(env, http.MethodPost, "/organisations", body, &out, func(w io.Writer) { fmt.Fprintf(w, "claim code\t%s\n", out.Claim) })
}

// Run lists accounts, all of them.
func (v usersList) Run(c *ctlCommand, env environment) error {
	var out wire.Users
	return c.identity(env, http.MethodGet, "/users"+v.query("search", v.Search, "limit", "500"), nil, &out, func(w io.Writer) {
		fmt.Fprintln(w, "ID\tADDRESS\tNAME\tROLES\tSTATE\tSEEN")
		for _, u := range out.Users {
			fmt.Fprintf(w, "%s\t%s\t%q\t%s\t%s\t%s\n", u.ID, u.Email, u.Name, strings.Join(u.Roles, " "), u.State, u.Seen.Local().Format(time.DateTime))
		}
		if len(out.Users) == 500 {
			fmt.Fprintln(w, "(there may be more: search for a part of a name)")
		}
	})
}

// Run invites somebody.
func (v usersInvite) Run(c *ctlCommand, env environment) error {
	var out wire.Invitation
	return c.identity(env, http.MethodPost, "/invitations"+v.query(), wire.Invite{Email: v.Email, Roles: v.Role}, &out, func(w io.Writer) {
		fmt.Fprintf(w, "code\t%s\nuntil\t%s\n", out.Code, out.Expires.Local().Format(time.DateTime))
	})
}

// Run changes roles.
func (v usersRoles) Run(c *ctlCommand, env environment) error {
	return c.about(env, v.ofUser, http.MethodPut, "", wire.UserChange{Roles: &v.Roles}, nil, saying("changed"))
}

// Run shuts somebody out.
func (v usersDisable) Run(c *ctlCommand, env environment) error {
	state := "disabled"
	return c.about(env, v.ofUser, http.MethodPut, "", wire.UserChange{State: &state}, nil, saying("disabled, and signed out everywhere"))
}

// Run lets somebody in again.
func (v usersEnable) Run(c *ctlCommand, env environment) error {
	state := "active"
	return c.about(env, v.ofUser, http.MethodPut, "", wire.UserChange{State: &state}, nil, saying("enabled"))
}

// Run deletes an account.
func (v usersRemove) Run(c *ctlCommand, env environment) error {
	return c.about(env, v.ofUser, http.MethodDelete, "", nil, nil, saying("deleted"))
}

// Run makes a reset code.
func (v usersReset) Run(c *ctlCommand, env environment) error {
	var out wire.Reset
	return c.about(env, v.ofUser, http.MethodPost, "/reset", nil, &out, func(w io.Writer) {
		fmt.Fprintf(w, "code\t%s\nuntil\t%s\n", out.Code, out.Expires.Local().Format(time.DateTime))
	})
}

// Run lists devices.
func (v devicesList) Run(c *ctlCommand, env environment) error {
	var out wire.Devices
	return c.about(env, v.ofUser, http.MethodGet, "/devices", nil, &out, func(w io.Writer) {
		fmt.Fprintln(w, "ID\tNAME\tSINCE\tSEEN")
		for _, d := range out.Devices {
			fmt.Fprintf(w, "%s\t%q\t%s\t%s\n", d.ID, d.Name, d.Created.Local().Format(time.DateTime), d.Seen.Local().Format(time.DateTime))
		}
	})
}

// Run signs devices out.
func (v devicesRemove) Run(c *ctlCommand, env environment) error {
	below := "/devices"
	if v.Device != "" {
		below += "/" + url.PathEscape(v.Device)
	}
	return c.about(env, v.ofUser, http.MethodDelete, below, nil, nil, saying("signed out"))
}

// which returns the organisation that is meant.
func (o ofOrganisation) which(c *ctlCommand, env environment) (string, error) {
	if o.Organisation != "" {
		return url.PathEscape(o.Organisation), nil
	}
	service, err := c.operator(env)
	if err != nil {
		return "", err
	}
	var all wire.Organisations
	if err := service.get("/v1/organisations", &all); err != nil {
		return "", err
	}
	if len(all.Organisations) != 1 {
		return "", fmt.Errorf("ctl: there are %d organisations: say which by --organisation", len(all.Organisations))
	}
	return all.Organisations[0].Domain, nil
}

// Run shows a policy.
func (v policyGet) Run(c *ctlCommand, env environment) error {
	domain, err := v.which(c, env)
	if err != nil {
		return err
	}
	var out policy.Policy
	return c.identity(env, http.MethodGet, "/policies/"+domain, nil, &out, showPolicy(&out))
}

func showPolicy(p *policy.Policy) func(io.Writer) {
	return func(w io.Writer) {
		fmt.Fprintf(w, "sign-up\t%s\nguests\t%t\nmeetings\t%s\nsession\t%s\nidle\t%s\ninactive\t%d days\n", p.SignUp, p.Guests, p.Meetings, p.Session(), p.Idle(), p.InactiveDays)
	}
}

// Run changes a policy.
func (v policySet) Run(c *ctlCommand, env environment) error {
	domain, err := v.which(c, env)
	if err != nil {
		return err
	}
	service, err := c.operator(env)
	if err != nil {
		return err
	}
	var p policy.Policy
	if err := service.get("/v1/policies/"+domain, &p); err != nil {
		return err
	}
	p.SignUp, p.Meetings = cmp.Or(v.SignUp, p.SignUp), cmp.Or(v.Meetings, p.Meetings)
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
	return c.identity(env, http.MethodPut, "/policies/"+domain, p, &p, showPolicy(&p))
}

// Run lists keys that sign tokens.
func (signingKeysList) Run(c *ctlCommand, env environment) error {
	var out wire.SigningKeys
	return c.identity(env, http.MethodGet, "/signing-keys", nil, &out, func(w io.Writer) {
		fmt.Fprintln(w, "NUMBER\tSIGNS FROM\tITS TOKENS END")
		for _, k := range out.Keys {
			fmt.Fprintf(w, "%d\t%s\t%s\n", k.Number, when(k.Signs), when(k.Ends))
		}
	})
}

func when(t time.Time) string {
	if t.IsZero() {
		return "-"
	}
	return t.Local().Format(time.DateTime)
}

// Run makes the next one.
func (v signingKeysChange) Run(c *ctlCommand, env environment) error {
	var out wire.SigningKey
	return c.identity(env, http.MethodPost, "/signing-keys", wire.SigningKeyChange{AtOnce: v.AtOnce}, &out, func(w io.Writer) {
		fmt.Fprintf(w, "signs from\t%s\n", when(out.Signs))
	})
}

// Run shows the audit.
func (v auditList) Run(c *ctlCommand, env environment) error {
	var out wire.Records
	path := "/audit" + v.query("after", fmt.Sprint(v.After), "limit", fmt.Sprint(v.Limit))
	return c.identity(env, http.MethodGet, path, nil, &out, func(w io.Writer) {
		fmt.Fprintln(w, "NUMBER\tAT\tEVENT\tOUTCOME\tREASON\tACTOR\tDEVICE\tOBJECT")
		for _, r := range out.Rows {
			fmt.Fprintf(w, "%d\t%s\t%s\t%s\t%s\t%s\t%s\t%q\n", r.Number, r.At.Local().Format(time.DateTime), r.Event, r.Outcome, r.Reason, r.Actor, r.Device, r.Object)
		}
	})
}
