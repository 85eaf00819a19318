package identityctl

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/cmd/internal/ctl/appsctl"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
)

type botCommands struct {
	List     botsList     `cmd:"" default:"withargs" help:"List bots."`
	Create   botsCreate   `cmd:"" help:"Create a bot and print its ID."`
	Key      botsKey      `cmd:"" help:"Replace the key of a bot, and revoke its approvals."`
	Transfer botsTransfer `cmd:"" help:"Give a bot another owner, and revoke its key or client secret."`
	Users    botsUsers    `cmd:"" help:"List the accounts that share a space with a bot."`
	Allow    botsAllow    `cmd:"" help:"Allow a bot."`
	Deny     botsDeny     `cmd:"" help:"Deny a bot: sign it out and stop its webhooks."`
	Delete   botsDelete   `cmd:"" help:"Delete a bot."`
	Policy   botsPolicy   `cmd:"" help:"Show or set whether new bots and integrations are allowed."`
}

type integrationCommands struct {
	List   integrationsList   `cmd:"" default:"withargs" help:"List integrations."`
	Users  integrationsUsers  `cmd:"" help:"List the approvals of an integration."`
	Allow  integrationsAllow  `cmd:"" help:"Allow an integration."`
	Deny   integrationsDeny   `cmd:"" help:"Deny an integration: suspend all its tokens and webhooks."`
	Delete integrationsDelete `cmd:"" help:"Delete an integration and its approvals."`
	Revoke integrationsRevoke `cmd:"" help:"Revoke one approval."`
}

type (
	idArg struct {
		ID string `arg:"" help:"ID, as listed."`
	}
	afterFlag struct {
		After string `help:"Continue a list after this ID." placeholder:"ID"`
	}

	botsList struct {
		organisationFlag
		afterFlag
	}
	botsCreate struct {
		appsctl.BotKeyFlag
		Name  string `arg:"" help:"Display name."`
		Owner string `required:"" help:"Account ID or email address of the responsible user." placeholder:"USER"`
	}
	botsKey struct {
		idArg
		appsctl.BotKeyFlag
	}
	botsTransfer struct {
		idArg
		To        string `arg:"" help:"Account ID or email address of the new owner."`
		RevokeKey bool   `help:"Revoke its key or client secret even if the owner stays the same."`
	}
	botsUsers struct {
		idArg
		afterFlag
	}
	botsAllow  struct{ idArg }
	botsDeny   struct{ idArg }
	botsDelete struct{ idArg }
	botsPolicy struct {
		organisationFlag
		AllowNew *bool `negatable:"" help:"Allow new bots and integrations without an administrator."`
	}

	integrationsList struct {
		organisationFlag
		afterFlag
	}
	integrationsUsers struct {
		idArg
		afterFlag
	}
	integrationsAllow  struct{ idArg }
	integrationsDeny   struct{ idArg }
	integrationsDelete struct{ idArg }
	integrationsRevoke struct{ idArg }
)

func (a idArg) pathIn(collection string) string { return "/" + collection + "/" + url.PathEscape(a.ID) }

// Run lists the bots.
func (v botsList) Run(c *Client) error {
	var out wire.Bots
	return c.callIdentity(http.MethodGet, "/bots"+v.query("after", v.After), nil, &out, func(w io.Writer) { appsctl.PrintBots(w, out) })
}

// Run creates a bot.
func (v botsCreate) Run(c *Client) (err error) {
	request := wire.NewBot{Name: v.Name}
	if request.Owner, err = (userArg{v.Owner}).resolveID(c); err != nil {
		return err
	}
	if request.Thumbprint, err = v.LoadThumbprint(); err != nil {
		return err
	}
	var out wire.Bot
	return c.callIdentity(http.MethodPost, "/bots", request, &out, func(w io.Writer) { fmt.Fprintln(w, out.ID) })
}

// Run replaces a key.
func (v botsKey) Run(c *Client) error {
	thumbprint, err := v.LoadThumbprint()
	if err != nil {
		return err
	}
	const result = "replaced; if the KMS has officers, the bot reads nothing until one has confirmed the code that it shows when it connects (sotto kms sign-ins)"
	return c.callIdentity(http.MethodPut, v.pathIn("bots"), wire.BotChange{Thumbprint: thumbprint}, nil, ctl.PrintLine(result))
}

// Run transfers a bot.
func (v botsTransfer) Run(c *Client) error {
	to, err := userArg{v.To}.resolveID(c)
	if err != nil {
		return err
	}
	const result = "transferred; if its owner has changed, the bot needs a new key or client secret"
	return c.callIdentity(http.MethodPost, v.pathIn("bots")+"/transfer", map[string]any{"to": to, "revokeSecrets": v.RevokeKey}, nil, ctl.PrintLine(result))
}

// Run lists the users of a bot.
func (v botsUsers) Run(c *Client) error {
	service, err := c.Connect()
	if err != nil {
		return err
	}
	var bot wire.Bot
	if err := service.Get("/v1"+v.pathIn("bots"), &bot); err != nil {
		return err
	}
	var out struct{ Users []spaces.BotUser }
	query := url.Values{"after": {v.After}, "limit": {strconv.Itoa(appsctl.PageSize)}}
	return c.Call(http.MethodGet, "/messaging/bots/"+bot.ID+"@"+bot.Domain+"/users?"+query.Encode(), nil, &out, func(w io.Writer) {
		fmt.Fprintln(w, "ACCOUNT\tEMAIL\tSPACES")
		for i, u := range out.Users {
			var user wire.User
			id, _, _ := strings.Cut(u.Account, "@")
			_ = service.Get("/v1/users/"+url.PathEscape(id), &user) // a deleted or external account has no address
			fmt.Fprintf(w, "%s\t%s\t%d\n", u.Account, user.Email, u.Spaces)
			appsctl.PrintContinuation(w, i, u.Account)
		}
	})
}

// Run allows a bot.
func (v botsAllow) Run(c *Client) error {
	return c.callIdentity(http.MethodPut, v.pathIn("bots"), wire.BotChange{Allowed: new(true)}, nil, ctl.PrintLine("allowed"))
}

// Run denies a bot.
func (v botsDeny) Run(c *Client) error {
	return c.callIdentity(http.MethodPut, v.pathIn("bots"), wire.BotChange{Allowed: new(false)}, nil, ctl.PrintLine("denied"))
}

// Run deletes a bot.
func (v botsDelete) Run(c *Client) error {
	return c.callIdentity(http.MethodDelete, v.pathIn("bots"), nil, nil, ctl.PrintLine("deleted"))
}

// Run shows or sets the policy.
func (v botsPolicy) Run(c *Client) error {
	var out wire.BotPolicy
	show := func(w io.Writer) {
		fmt.Fprintln(w, "new bots and integrations are", appsctl.DescribeAllowed(out.AllowNew))
	}
	if v.AllowNew == nil {
		return c.callIdentity(http.MethodGet, "/bot-policy"+v.query(), nil, &out, show)
	}
	return c.callIdentity(http.MethodPut, "/bot-policy"+v.query(), wire.BotPolicy{AllowNew: *v.AllowNew}, &out, show)
}

// Run lists the integrations.
func (v integrationsList) Run(c *Client) error {
	var out wire.Integrations
	return c.callIdentity(http.MethodGet, "/integrations"+v.query("after", v.After), nil, &out, func(w io.Writer) { appsctl.PrintIntegrations(w, out) })
}

// Run lists the approvals of an integration.
func (v integrationsUsers) Run(c *Client) error {
	var out wire.Approvals
	path := v.pathIn("integrations") + "/approvals?after=" + url.QueryEscape(v.After)
	return c.callIdentity(http.MethodGet, path, nil, &out, func(w io.Writer) { appsctl.PrintApprovals(w, out) })
}

// Run allows an integration.
func (v integrationsAllow) Run(c *Client) error {
	return c.callIdentity(http.MethodPut, v.pathIn("integrations"), wire.IntegrationChange{Allowed: true}, nil, ctl.PrintLine("allowed"))
}

// Run denies an integration.
func (v integrationsDeny) Run(c *Client) error {
	return c.callIdentity(http.MethodPut, v.pathIn("integrations"), wire.IntegrationChange{}, nil, ctl.PrintLine("denied"))
}

// Run deletes an integration.
func (v integrationsDelete) Run(c *Client) error {
	return c.callIdentity(http.MethodDelete, v.pathIn("integrations"), nil, nil, ctl.PrintLine("deleted"))
}

// Run revokes an approval.
func (v integrationsRevoke) Run(c *Client) error {
	return c.callIdentity(http.MethodDelete, v.pathIn("approvals"), nil, nil, ctl.PrintLine("revoked"))
}
