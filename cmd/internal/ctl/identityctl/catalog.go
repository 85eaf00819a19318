package identityctl

import (
	"errors"
	"fmt"
	"io"
	"net/http"

	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/cmd/internal/ctl/appsctl"
	"github.com/sotto-edge/sotto/feature/identity/catalog"
)

type catalogCommands struct {
	List catalogList `cmd:"" default:"withargs" help:"List all bots and integrations, and whether users see them in the catalog."`
	Set  catalogSet  `cmd:"" help:"Change the name, description or listing of a bot or integration."`
}

type catalogList struct {
	organisationFlag
	afterFlag
}

type catalogSet struct {
	idArg
	Name        *string `help:"Display name."`
	Description *string `help:"What it does, in up to 500 characters." placeholder:"TEXT"`
	Listed      *bool   `negatable:"" help:"Show it in the catalog while it is allowed. Its owner cannot undo --no-listed."`
}

func describeListing(app catalog.App) string {
	switch {
	case !app.Allowed:
		return "denied"
	case app.Stopped:
		return "stopped"
	case app.Withheld:
		return "withheld"
	case app.Listed:
		return "listed"
	}
	return "unlisted"
}

// Run lists the apps.
func (v catalogList) Run(c *Client) error {
	var out catalog.Apps
	return c.callIdentity(http.MethodGet, "/apps"+v.query("view", "all", "after", v.After), nil, &out, func(w io.Writer) {
		fmt.Fprintln(w, "ID\tKIND\tNAME\tOWNER\tSTATE\tDESCRIPTION")
		for i, a := range out.Apps {
			fmt.Fprintf(w, "%s\t%s\t%q\t%s\t%s\t%q\n", a.ID, a.Kind, a.Name, a.OwnerEmail, describeListing(a), a.Description)
			appsctl.PrintContinuation(w, i, a.ID)
		}
	})
}

// Run changes an app.
func (v catalogSet) Run(c *Client) error {
	change := catalog.AppChange{Name: v.Name, Description: v.Description, Listed: v.Listed}
	if change == (catalog.AppChange{}) {
		return errors.New("ctl: give --name, --description, --listed or --no-listed")
	}
	return c.callIdentity(http.MethodPut, v.pathIn("apps"), change, nil, ctl.PrintLine("changed"))
}
