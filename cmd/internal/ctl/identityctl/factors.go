package identityctl

import (
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/control/identity/wire"
)

type factorCommands struct {
	List   factorsList   `cmd:"" help:"List a user's authenticator app and passkeys."`
	Reset  factorsReset  `cmd:"" help:"Remove a user's second factors and recovery codes, and sign the user out. Also works for the last administrator."`
	Policy factorsPolicy `cmd:"" help:"Show or set which accounts must use a second factor."`
}

type (
	factorsList   struct{ userArg }
	factorsReset  struct{ userArg }
	factorsPolicy struct {
		organisationFlag
		Require string `help:"Accounts that must use a second factor: none, administrators or everyone." enum:",none,administrators,everyone" default:""`
	}
)

// Run lists the factors.
func (v factorsList) Run(c *Client) error {
	var out wire.Factors
	return c.callUser(v.userArg, http.MethodGet, "/factors", nil, &out, func(w io.Writer) {
		fmt.Fprintln(w, "KIND\tNAME\tHOST\tADDED\tLAST USED")
		for _, f := range out.Factors {
			used := "never"
			if !f.Used.IsZero() {
				used = f.Used.Local().Format(time.DateTime)
			}
			fmt.Fprintf(w, "%s\t%q\t%s\t%s\t%s\n", f.Kind, f.Name, f.Host, f.Created.Local().Format(time.DateTime), used)
		}
		fmt.Fprintf(w, "\nunused recovery codes\t%d\nrequired by policy\t%t\n", out.RecoveryCodes, out.Required)
	})
}

// Run removes the factors.
func (v factorsReset) Run(c *Client) error {
	return c.callUser(v.userArg, http.MethodDelete, "/factors", nil, nil, ctl.PrintLine("second factors removed, and signed out on all devices\n"+confirmationNote+"\n"+compromiseNote))
}

// Run shows or sets the policy.
func (v factorsPolicy) Run(c *Client) error {
	var out wire.SecondFactorPolicy
	path := "/second-factor-policy" + v.query()
	show := func(w io.Writer) { fmt.Fprintf(w, "required for\t%s\n", out.Required) }
	if v.Require == "" {
		return c.callIdentity(http.MethodGet, path, nil, &out, show)
	}
	return c.callIdentity(http.MethodPut, path, wire.SecondFactorPolicy{Required: v.Require}, &out, show)
}
