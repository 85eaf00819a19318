package sipctl

import (
	"fmt"
	"io"
	"strings"

	"github.com/sotto-edge/sotto/cmd/internal/ctl/identityctl"
	sipapi "github.com/sotto-edge/sotto/feature/sip/admin"
	"github.com/sotto-edge/sotto/feature/sip/store"
)

type (
	sipAccessGet struct{}
	sipAccessSet struct{ settingArgs }
)

// Run lists the accounts.
func (sipAccountsList) Run(c *client) error {
	return showSIP(c, func(w io.Writer, list sipapi.AccountList) {
		fmt.Fprintln(w, "USERNAME\tDISPLAY NAME\tLANGUAGE\tMD5\tDISABLED\tTLS ONLY\tSRTP\tUSER\tUSER STATE")
		for _, a := range list.Accounts {
			printRow(w, a.Username, a.DisplayName, a.Language, a.AllowMD5, a.Disabled, a.RequiresTLS(), a.SRTP, a.User, a.UserState)
		}
	}, "accounts")
}

// resolveUser replaces the email address of a user by the ID.
func (v settingArgs) resolveUser(identity *identityctl.Client) error {
	for i, setting := range v.Settings {
		if key, email, _ := strings.Cut(setting, "="); foldKey(key) == "user" && strings.Contains(email, "@") {
			id, _, err := identity.FindAccount(email)
			if err != nil {
				return err
			}
			if id == "" {
				return fmt.Errorf("ctl: no user has the email address %s", email)
			}
			v.Settings[i] = "user=" + id
		}
	}
	return nil
}

// Run creates or changes an account.
func (v sipAccountsSet) Run(c *client, identity *identityctl.Client) error {
	if err := v.resolveUser(identity); err != nil {
		return err
	}
	return changeSettings(c, v.Settings, func(list sipapi.AccountList) store.Account {
		return findSetting(list.Accounts, func(a store.Account) bool { return a.Username == v.Name })
	}, "accounts", v.Name)
}

// Run shows the access rules.
func (sipAccessGet) Run(c *client) error {
	return showSIP(c, printSettings[store.Access], "access")
}

// Run changes the access rules.
func (v sipAccessSet) Run(c *client) error {
	return changeSettings(c, v.Settings, func(a store.Access) store.Access { return a }, "access")
}
