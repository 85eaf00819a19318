package identityctl

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/devicepolicy"
)

type enrollmentCommands struct {
	List   enrollmentList   `cmd:"" default:"withargs" help:"List enrollment tokens, and count managed and unmanaged devices."`
	Create enrollmentCreate `cmd:"" help:"Create an enrollment token. It is shown only once."`
	Revoke enrollmentRevoke `cmd:"" help:"Revoke an enrollment token. Its devices become unmanaged."`
}

type (
	signOutFlag struct {
		organisationFlag
		SignOut bool `help:"Confirm a change that blocks devices which are signed in."`
	}
	devicesPolicy struct {
		signOutFlag
		Lock      *time.Duration `help:"Idle time after which the application needs a PIN or a passkey; 0 means no lock."`
		Unmanaged string         `help:"Access of unmanaged devices: allow, restrict (no copying or downloads) or block." enum:",allow,restrict,block" default:""`
	}
	enrollmentList   struct{ organisationFlag }
	enrollmentCreate struct {
		organisationFlag
		Name string `arg:"" help:"Name of the devices that get the token."`
	}
	enrollmentRevoke struct {
		signOutFlag
		ID string `arg:"" help:"ID of the token."`
	}
)

func (f signOutFlag) formatQuery() string { return f.query("signOut", strconv.FormatBool(f.SignOut)) }

// Run shows or changes the device policy.
func (v devicesPolicy) Run(c *Client) error {
	var p core.DevicePolicy
	show := func(w io.Writer) {
		fmt.Fprintf(w, "lock\t%s\nunmanaged\t%s\n", time.Duration(p.LockSeconds)*time.Second, p.Unmanaged)
	}
	if v.Lock == nil && v.Unmanaged == "" {
		return c.callIdentity(http.MethodGet, "/device-policy"+v.query(), nil, &p, show)
	}
	service, err := c.Connect()
	if err != nil {
		return err
	}
	if err := service.Get("/v1/device-policy"+v.query(), &p); err != nil {
		return err
	}
	if v.Lock != nil {
		p.LockSeconds = int64(v.Lock.Seconds())
	}
	p.Unmanaged = cmp.Or(v.Unmanaged, p.Unmanaged)
	return c.callIdentity(http.MethodPut, "/device-policy"+v.formatQuery(), p, &p, show)
}

// Run lists the tokens.
func (v enrollmentList) Run(c *Client) error {
	var out devicepolicy.EnrollmentTokens
	return c.callIdentity(http.MethodGet, "/enrollment-tokens"+v.query(), nil, &out, func(w io.Writer) {
		fmt.Fprintln(w, "ID\tNAME\tCREATED\tDEVICES")
		for _, t := range out.Tokens {
			var note string
			if t.Ended {
				note = " (ended: enrolls no more devices)"
			}
			fmt.Fprintf(w, "%s\t%q\t%s\t%d%s\n", t.ID, t.Name, ctl.FormatTime(t.Created), t.Devices, note)
		}
		fmt.Fprintf(w, "-\tunmanaged\t-\t%d\n", out.Unmanaged)
	})
}

// Run creates a token.
func (v enrollmentCreate) Run(c *Client) error {
	var out devicepolicy.EnrollmentToken
	return c.callIdentity(http.MethodPost, "/enrollment-tokens"+v.query(), devicepolicy.NewEnrollmentToken{Name: v.Name}, &out, func(w io.Writer) {
		fmt.Fprintf(w, "id\t%s\ntoken\t%s\n", out.ID, out.Token)
	})
}

// Run revokes a token.
func (v enrollmentRevoke) Run(c *Client) error {
	return c.callIdentity(http.MethodDelete, "/enrollment-tokens/"+url.PathEscape(v.ID)+v.formatQuery(), nil, nil, ctl.PrintLine("revoked"))
}
