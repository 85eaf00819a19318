package identityctl

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/control/identity/wire"
)

type (
	userArg struct {
		User string `arg:"" help:"Account ID or email address."`
	}

	usersList struct {
		organisationFlag
		Search string `arg:"" optional:"" help:"Part of a name or email address."`
	}
	usersInvite struct {
		organisationFlag
		Email string   `arg:"" help:"Email address."`
		Role  []string `help:"Roles of the new account (default: member)."`
	}
	usersRoles struct {
		userArg
		Roles []string `arg:"" help:"Roles; they replace the current ones."`
	}
	usersDisable  struct{ userArg }
	usersEnable   struct{ userArg }
	usersRemove   struct{ userArg }
	usersReset    struct{ userArg }
	devicesList   struct{ userArg }
	devicesRemove struct {
		userArg
		Device string `arg:"" optional:"" help:"Device ID (default: all devices)."`
	}
)

// resolveID returns the account ID, looking it up if the argument is an email address.
func (u userArg) resolveID(c *Client) (string, error) {
	if !strings.Contains(u.User, "@") {
		return url.PathEscape(u.User), nil
	}
	service, err := c.Connect()
	if err != nil {
		return "", err
	}
	var all wire.Organisations
	if err := service.Get("/v1/organisations", &all); err != nil {
		return "", err
	}
	for _, o := range all.Organisations {
		var found wire.Users
		if err := service.Get("/v1/users"+organisationFlag{o.Domain}.query("search", u.User), &found); err != nil {
			return "", err
		}
		for _, f := range found.Users {
			if strings.EqualFold(f.Email, u.User) {
				return f.ID, nil
			}
		}
	}
	return "", fmt.Errorf("ctl: no account has the email address %s", u.User)
}

// callUser sends a request for a path below an account.
func (c *Client) callUser(u userArg, method, subpath string, body, out any, show func(io.Writer)) error {
	id, err := u.resolveID(c)
	if err != nil {
		return err
	}
	return c.callIdentity(method, "/users/"+id+subpath, body, out, show)
}

// Run lists up to 500 accounts.
func (v usersList) Run(c *Client) error {
	service, err := c.Connect()
	if err != nil {
		return err
	}
	const pageSize = 500
	all := wire.Users{Users: []wire.User{}}
	for after := ""; ; after = all.Users[len(all.Users)-1].Email {
		var page wire.Users
		if err := service.Get("/v1/users"+v.query("search", v.Search, "after", after, "limit", fmt.Sprint(pageSize)), &page); err != nil {
			return err
		}
		if all.Users = append(all.Users, page.Users...); len(page.Users) < pageSize {
			break
		}
	}
	if c.JSON {
		return json.NewEncoder(c.Stdout).Encode(all)
	}
	table := tabwriter.NewWriter(c.Stdout, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "ID\tEMAIL\tNAME\tROLES\tSTATE\tLAST SEEN")
	for _, u := range all.Users {
		seen := "never"
		if !u.Seen.IsZero() {
			seen = ctl.FormatTime(u.Seen)
		}
		fmt.Fprintf(table, "%s\t%s\t%q\t%s\t%s\t%s\n", u.ID, u.Email, u.Name, strings.Join(u.Roles, " "), u.State, seen)
	}
	return table.Flush()
}

// Run issues an invitation.
func (v usersInvite) Run(c *Client) error {
	var out wire.Invitation
	return c.callIdentity(http.MethodPost, "/invitations"+v.query(), wire.Invite{Email: v.Email, Roles: v.Role}, &out, func(w io.Writer) {
		fmt.Fprintf(w, "code\t%s\nexpires\t%s\n", out.Code, out.Expires.Local().Format(time.DateTime))
	})
}

// Run sets a user's roles.
func (v usersRoles) Run(c *Client) error {
	return c.reduceAccess(v.userArg, http.MethodPut, wire.UserChange{Roles: &v.Roles}, "changed")
}

// Run disables an account.
func (v usersDisable) Run(c *Client) error {
	state := "disabled"
	return c.reduceAccess(v.userArg, http.MethodPut, wire.UserChange{State: &state}, "disabled and signed out on all devices")
}

// Run enables an account.
func (v usersEnable) Run(c *Client) error {
	state := "active"
	return c.callUser(v.userArg, http.MethodPut, "", wire.UserChange{State: &state}, nil, ctl.PrintLine("enabled"))
}

// Run deletes an account.
func (v usersRemove) Run(c *Client) error {
	v.warnOfHold(c)
	return c.reduceAccess(v.userArg, http.MethodDelete, nil, "deleted")
}

type usersRemovePhoto struct{ userArg }

// Run removes a profile photo.
func (v usersRemovePhoto) Run(c *Client) error {
	return c.callUser(v.userArg, http.MethodDelete, "/photo", nil, nil, ctl.PrintLine("photo removed"))
}

// Run issues a password reset code.
func (v usersReset) Run(c *Client) error {
	var out wire.Reset
	return c.callUser(v.userArg, http.MethodPost, "/reset", nil, &out, func(w io.Writer) {
		fmt.Fprintf(w, "code\t%s\nexpires\t%s\n", out.Code, out.Expires.Local().Format(time.DateTime))
		fmt.Fprintln(w, "use\tat /reset-password; until then devices stay signed in, unless you run sotto ctl devices remove")
		fmt.Fprintln(w, confirmationNote)
		fmt.Fprintln(w, compromiseNote)
	})
}

// Run lists devices.
func (v devicesList) Run(c *Client) error {
	var out wire.Devices
	return c.callUser(v.userArg, http.MethodGet, "/devices", nil, &out, func(w io.Writer) {
		fmt.Fprintln(w, "ID\tNAME\tSIGNED IN\tLAST SEEN")
		for _, d := range out.Devices {
			fmt.Fprintf(w, "%s\t%q\t%s\t%s\n", d.ID, d.Name, d.Created.Local().Format(time.DateTime), d.Seen.Local().Format(time.DateTime))
		}
	})
}

// Run signs out devices.
func (v devicesRemove) Run(c *Client) error {
	subpath := "/devices"
	if v.Device != "" {
		subpath += "/" + url.PathEscape(v.Device)
	}
	return c.callUser(v.userArg, http.MethodDelete, subpath, nil, nil, ctl.PrintLine("signed out"))
}

// FindAccount searches all organizations for an email address. The ID is empty if no account has it.
func (c *Client) FindAccount(email string) (id, domain string, err error) {
	service, err := c.Connect()
	if err != nil {
		return "", "", err
	}
	var all wire.Organisations
	if err := service.Get("/v1/organisations", &all); err != nil {
		return "", "", err
	}
	for _, o := range all.Organisations {
		var found wire.Users
		if err := service.Get("/v1/users"+organisationFlag{o.Domain}.query("search", email), &found); err != nil {
			return "", "", err
		}
		for _, u := range found.Users {
			if strings.EqualFold(u.Email, email) {
				return u.ID, o.Domain, nil
			}
		}
	}
	return "", "", nil
}

// FindUsers returns the accounts with the given IDs, omitting those that cannot be read.
func (c *Client) FindUsers(ids ...string) map[string]wire.User {
	service, err := c.Connect()
	if err != nil {
		return nil
	}
	users := map[string]wire.User{}
	for _, id := range ids {
		var user wire.User
		if service.Get("/v1/users/"+url.PathEscape(id), &user) == nil {
			users[id] = user
		}
	}
	return users
}
