// Package ctl is the client that the commands of `sotto ctl` share. Each package below it has the
// commands of one feature, as kong structs whose Run methods take a [Client]. The commands that sign
// in as a user, `sotto apps` and `sotto compliance`, are there too, and take only [Streams].
package ctl

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"text/tabwriter"

	"github.com/sotto-edge/sotto/cmd/internal/apiclient"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/dirlock"
	"github.com/sotto-edge/sotto/control/edition"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

// Flags are the flags of every command.
type Flags struct {
	URL   string `help:"URL of the admin API (default: the appliance that is running on the data directory)." placeholder:"URL"`
	Token string `help:"File with the admin token (default: <data>/admin/token)." placeholder:"FILE"`
	CA    string `help:"Certificate (PEM) to trust for the admin API (default: the one in <data>/admin)." placeholder:"FILE"`
	JSON  bool   `help:"Print the API's JSON response."`
}

// Streams are the standard streams of a command.
type Streams struct {
	Stdin          io.Reader // nil: no input
	Stdout, Stderr io.Writer
}

// Client sends requests to the appliance that its flags select, and prints the responses.
type Client struct {
	Flags
	Streams
	Edition edition.Edition
	// Locate returns the appliance's configuration and data directory.
	Locate func() (config.Config, string, error)
	// CheckData, if not nil, returns an error if this program cannot serve the data directory or its database.
	CheckData func(cfg config.Config, dir string) error
	// Migrate moves the SQLite databases of a stopped appliance to PostgreSQL.
	Migrate func(ctx context.Context, cfg config.Config, dir string, out io.Writer) error

	versions map[string]string // see apiclient.Client.Versions
}

// Call sends one request to the admin API and prints the response.
func (c *Client) Call(method, path string, body, out any, show func(io.Writer)) error {
	client, err := c.ConnectAdmin()
	if err != nil {
		return err
	}
	return c.Request(client, method, "/admin/v1"+path, body, out, show)
}

// Request prints the raw response with -json. Otherwise it decodes the response into out, which may
// be nil, and calls show with a writer that aligns tab-separated columns.
func (c *Client) Request(client *apiclient.Client, method, path string, body, out any, show func(io.Writer)) error {
	response, err := client.Do(method, path, body)
	if err != nil {
		return err
	}
	if c.JSON {
		_, err := c.Stdout.Write(response)
		return err
	}
	if out != nil && len(response) > 0 {
		if err := json.Unmarshal(response, out); err != nil {
			return fmt.Errorf("ctl: cannot decode the response: %w", err)
		}
	}
	table := tabwriter.NewWriter(c.Stdout, 0, 0, 2, ' ', 0)
	show(table)
	return table.Flush()
}

// ConnectAdmin returns a client of the admin API.
func (c *Client) ConnectAdmin() (*apiclient.Client, error) {
	cfg, dir, err := c.Locate()
	if err != nil {
		return nil, err
	}
	base := dirlock.FormatAdminURL(cfg.Server.AdminListen)
	if running, ok := dirlock.ReadInstance(dir); ok && running.Admin != "" {
		base = running.Admin
	}
	client, err := apiclient.Admin(cmp.Or(c.URL, base), cmp.Or(c.Token, datadir.AdminToken(dir)), cmp.Or(c.CA, tlscert.CertFile(datadir.Admin(dir))))
	if c.Edition == edition.TURN && errors.Is(err, fs.ErrNotExist) {
		err = fmt.Errorf("%w; the relay has an admin interface only as `sotto-turn serve --admin`", err)
	}
	if err != nil {
		return nil, err
	}
	return c.ShareVersions(client), nil
}

// ShareVersions lets a client's changes depend on what the command has read through any client.
func (c *Client) ShareVersions(client *apiclient.Client) *apiclient.Client {
	if c.versions == nil {
		c.versions = map[string]string{}
	}
	client.Versions = c.versions
	return client
}

// Location selects the configuration and the data directory.
type Location struct {
	Config string `env:"SOTTO_CONFIG" help:"Configuration file (default without --data: /etc/sotto/sotto.toml, if it is set up)." placeholder:"FILE"`
	Data   string `help:"Data directory; overrides server.data_dir." placeholder:"DIR"`
}
