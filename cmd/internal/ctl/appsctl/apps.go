// Package appsctl is `sotto apps`, with the flags and tables that `sotto ctl` shares with it.
package appsctl

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity/signinflags"
	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/internal/net/egress"
)

// Apps is `sotto apps`. It acts as a user or a bot, from any machine.
type Apps struct {
	Server        string `required:"" help:"URL of the appliance." placeholder:"URL"`
	User          string `required:"" help:"Your email address, or the ID of a bot."`
	SecretFile    string `help:"File with your password, or with the key of the bot; - is standard input." placeholder:"FILE"`
	ServerRoots   string `type:"existingfile" help:"CA certificates (PEM) trusted for the appliance (default: the system's)." placeholder:"FILE"`
	IdentityRoots string `type:"existingfile" help:"Certificate (PEM) of the identity service (default: the one that the appliance presents)." placeholder:"FILE"`
	signinflags.Flags

	List      appsList      `cmd:"" help:"List your bots, the organization's integrations, and your approvals."`
	CreateBot appsCreateBot `cmd:"" help:"Create a bot that you own, and print its ID."`
	Register  appsRegister  `cmd:"" help:"Register an integration, and print its ID."`
	Approve   appsApprove   `cmd:"" help:"Let an integration read and write all your spaces through the API gateway, and print its token."`
	Delete    appsDelete    `cmd:"" help:"Revoke an approval, or delete your bot or integration."`
}

type (
	idArg struct {
		ID string `arg:"" help:"ID, as listed."`
	}
	appsList      struct{}
	appsCreateBot struct {
		BotKeyFlag
		Name string `arg:"" help:"Display name."`
	}
	appsRegister struct {
		Name string `arg:"" help:"Display name."`
	}
	appsApprove struct {
		idArg
		Members bool `help:"Also grant the scope members:write: the integration can add and remove members of your spaces."`
	}
	appsDelete struct{ idArg }
)

func (c *Apps) buildConfig(streams ctl.Streams) (cfg messaging.Config, err error) {
	secret, err := c.ReadSecret("--secret-file", c.SecretFile, streams.Stdin)
	trust := &tls.Config{}
	if err == nil && c.ServerRoots != "" {
		trust.RootCAs, err = certfile.LoadPool(c.ServerRoots)
	}
	cfg.URL, cfg.Transport = c.Server, egress.NewTransport(trust)
	if err == nil && c.IdentityRoots != "" {
		cfg.Roots, err = certfile.LoadPool(c.IdentityRoots)
	}
	if err == nil && !c.SSO && !strings.Contains(c.User, "@") {
		cfg.SignIn = messaging.SignInWithKey(c.User)
		cfg.Key, err = identity.ParseKey([]byte(secret))
		return cfg, err
	}
	cfg.SignIn = func(ctx context.Context, account *identity.Client) error {
		return c.SignIn(ctx, account, c.Server, wire.SignIn{Email: c.User, Password: secret, DeviceName: "sotto apps"})
	}
	return cfg, err
}

// runSignedIn signs in for one action.
func (c *Apps) runSignedIn(streams ctl.Streams, action func(context.Context, *messaging.Client) error) error {
	cfg, err := c.buildConfig(streams)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), c.ExtendTimeout(time.Minute))
	defer cancel()
	client, err := messaging.Connect(ctx, cfg)
	if err != nil {
		return err
	}
	defer client.Close()
	if cfg.Key == nil { // a bot shares its device with its running process
		defer client.Identity().SignOut(ctx)
	}
	return action(ctx, client)
}

// create posts an object to the identity service and prints its ID.
func (c *Apps) create(streams ctl.Streams, path string, request any) error {
	return c.runSignedIn(streams, func(ctx context.Context, client *messaging.Client) error {
		var created struct{ ID string }
		if err := client.Identity().Do(ctx, http.MethodPost, path, request, &created); err != nil {
			return err
		}
		_, err := fmt.Fprintln(streams.Stdout, created.ID)
		return err
	})
}

// Run prints the three lists.
func (appsList) Run(c *Apps, streams ctl.Streams) error {
	return c.runSignedIn(streams, func(ctx context.Context, client *messaging.Client) error {
		get := func(path string, out any) error { return client.Identity().Do(ctx, http.MethodGet, path, nil, out) }
		var bots wire.Bots
		var integrations wire.Integrations
		var approvals wire.Approvals
		if err := errors.Join(get("/v1/bots", &bots), get("/v1/integrations", &integrations), get("/v1/approvals", &approvals)); err != nil {
			return err
		}
		table := tabwriter.NewWriter(streams.Stdout, 0, 0, 2, ' ', 0)
		fmt.Fprintln(table, "Bots:")
		PrintBots(table, bots)
		fmt.Fprintln(table, "\nIntegrations:")
		PrintIntegrations(table, integrations)
		fmt.Fprintln(table, "\nApprovals:")
		PrintApprovals(table, approvals)
		return table.Flush()
	})
}

// Run creates a bot.
func (v appsCreateBot) Run(c *Apps, streams ctl.Streams) error {
	thumbprint, err := v.LoadThumbprint()
	if err != nil {
		return err
	}
	return c.create(streams, "/v1/bots", wire.NewBot{Name: v.Name, Thumbprint: thumbprint})
}

// Run registers an integration.
func (v appsRegister) Run(c *Apps, streams ctl.Streams) error {
	return c.create(streams, "/v1/integrations", wire.NewIntegration{Name: v.Name})
}

// Run approves an integration.
func (v appsApprove) Run(c *Apps, streams ctl.Streams) error {
	return c.runSignedIn(streams, func(ctx context.Context, client *messaging.Client) error {
		approve := client.ApproveIntegration
		if v.Members {
			approve = client.ApproveIntegrationWithMembers
		}
		token, err := approve(ctx, v.ID)
		if err == nil {
			_, err = fmt.Fprintln(streams.Stdout, token)
		}
		return err
	})
}

// Run deletes the object that the prefix of the ID names.
func (v appsDelete) Run(c *Apps, streams ctl.Streams) error {
	prefix, _, _ := strings.Cut(v.ID, "_")
	collection := map[string]string{"a": "approvals", "b": "bots", "i": "integrations"}[prefix]
	if collection == "" {
		return errors.New("apps: want the ID of an approval (a_…), a bot (b_…) or an integration (i_…)")
	}
	return c.runSignedIn(streams, func(ctx context.Context, client *messaging.Client) error {
		return client.Identity().Do(ctx, http.MethodDelete, "/v1/"+collection+"/"+url.PathEscape(v.ID), nil, nil)
	})
}
