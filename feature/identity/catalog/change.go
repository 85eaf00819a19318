package catalog

import (
	"fmt"
	"net/http"
	"strings"
	"unicode"

	"github.com/sotto-edge/sotto/control/httpapi"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/accounts"
	"github.com/sotto-edge/sotto/feature/identity/bots"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/input"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

var (
	updateBot         = core.Domain.Query(`UPDATE id_bot SET description = ?, listing = ? WHERE account = ?`)
	updateIntegration = core.Domain.Query(`UPDATE id_integration SET name = ?, description = ?, listing = ? WHERE id = ?`)
)

// AppChange updates an App. Omitted members keep their value.
type AppChange struct {
	Name        *string `json:"name,omitempty" maxLength:"256"`
	Description *string `json:"description,omitempty" maxLength:"500" doc:"Plain text."`
	Listed      *bool   `json:"listed,omitempty"`
}

func changeApp(tx *store.Tx, service *core.Core, c *core.Caller, id string, in AppChange, condition httpapi.Precondition) (App, core.Entry, error) {
	app, err := readApp(tx, c, id)
	if err == nil {
		err = condition.Check(app)
	}
	e := c.NewEntry("app.change", app.Domain, id)
	if err != nil {
		return app, e, err
	}
	isOwner := !c.Operator && app.Owner == c.Account.ID
	if !isOwner && (in.Name != nil || in.Description != nil) {
		if err := c.RequireRight(policy.Accounts, e); err != nil {
			return app, e, err
		}
	}
	switch {
	case in.Listed == nil:
	case app.listing == withheld && !c.Roles().May(policy.ShutOut):
		refusal := problem.New(http.StatusForbidden, "an administrator has removed this app from the catalog", "ask an administrator")
		return app, e, core.Refuse(e, core.CauseRight+" list a withheld app", refusal)
	case *in.Listed:
		app.listing = listed
	case isOwner:
		app.listing = unlisted
	default:
		app.listing = withheld
	}
	formerName := app.Name
	if err := in.applyTexts(&app); err != nil {
		return app, e, core.BadRequest(err)
	}
	if app.Name != formerName {
		if err := checkRename(tx, c, app, e); err != nil {
			return app, e, err
		}
	}
	byDefault, err := readDefaultListing(tx, app.Domain)
	if err != nil {
		return app, e, err
	}
	app = app.resolveListing(byDefault)
	e.Object = fmt.Sprintf("%s: %q, listed: %t", id, app.Name, app.Listed)
	return app, e, saveApp(tx, service, app)
}

// checkRename keeps the name under which an app was reviewed, because users grant access by it.
func checkRename(tx *store.Tx, c *core.Caller, app App, e core.Entry) error {
	rules, err := bots.ReadPolicy(tx, app.Domain)
	if err != nil || rules.AllowNew || !app.Allowed || c.Roles().May(policy.ShutOut) {
		return err
	}
	return core.Refuse(e, core.CauseRight+" rename a reviewed app", problem.Coded(http.StatusForbidden, "app_reviewed",
		"the organization reviews apps, so only an administrator can rename one that is allowed", "ask an administrator"))
}

func (in AppChange) applyTexts(app *App) (err error) {
	if in.Name != nil {
		if app.Name, err = input.ParseName(*in.Name); err != nil {
			return fmt.Errorf("name: %w", err)
		}
	}
	if in.Description != nil {
		app.Description = strings.TrimSpace(*in.Description)
	}
	for _, r := range app.Description {
		if unicode.IsControl(r) && !unicode.IsSpace(r) {
			return fmt.Errorf("description: the control character %U is not allowed", r)
		}
	}
	return nil
}

func saveApp(tx *store.Tx, service *core.Core, app App) error {
	if !core.IsBot(app.ID) {
		_, err := tx.Exec(updateIntegration, app.Name, app.Description, app.listing, app.ID)
		return err
	}
	if _, err := tx.Exec(updateBot, app.Description, app.listing, app.ID); err != nil {
		return err
	}
	account, err := core.FindAccount(tx, app.ID)
	if err != nil || account.Name == app.Name {
		return err
	}
	account.Name = app.Name
	if err := service.PublishRename(tx, account); err != nil {
		return err
	}
	return accounts.Update(tx, account)
}
