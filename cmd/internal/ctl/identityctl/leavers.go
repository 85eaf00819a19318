package identityctl

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"

	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/internal/auth/grant"
)

type usersForget struct {
	ID    string `arg:"" help:"ID of a deleted account, or USER@DOMAIN of a guest."`
	Force bool   `help:"Do not ask the appliance whether a legal hold covers the account."`
}

// Run erases the name of a deleted account.
func (v usersForget) Run(c *Client) error {
	id := url.PathEscape(v.ID)
	if !v.Force { // the service checks too, but only once an appliance has connected to it
		var status struct{ Held bool }
		admin, err := c.ConnectAdmin()
		if err == nil {
			err = admin.Get("/admin/v1/messaging/accounts/"+id+"/hold", &status)
		}
		if err != nil {
			return fmt.Errorf("ctl: check for a legal hold: %w; use --force if there is none", err)
		} else if status.Held {
			return errors.New("ctl: the account is under a legal hold; release it first")
		}
	}
	return c.callIdentity(http.MethodDelete, fmt.Sprintf("/custodians/%s?force=%t", id, v.Force), nil, nil, ctl.PrintLine("erased"))
}

// reduceAccess changes or deletes an account, and names the programs that have stopped with it.
func (c *Client) reduceAccess(u userArg, method string, body any, result string) error {
	id, err := u.resolveID(c)
	if err == nil {
		err = c.callIdentity(method, "/users/"+id, body, nil, ctl.PrintLine(result))
	}
	if err != nil {
		return err
	}
	var issued struct{ Grants []grant.Grant }
	if service, err := c.Connect(); err == nil {
		_ = service.Get("/v1/grants?account="+id, &issued) // the change has succeeded
	}
	for _, g := range issued.Grants {
		if g.Ended != "" {
			fmt.Fprintf(c.Stderr, "warning: the %s of %q (%s) has ended; issue a new one\n", g.Kind, g.Subject, g.ID)
		}
	}
	return nil
}
