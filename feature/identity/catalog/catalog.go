// Package catalog describes an organization's bots and integrations to its members. A listing grants
// nothing: packages bots and grants decide which of them may act.
package catalog

import (
	"context"
	"errors"
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/httpapi"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// Values of the column listing. An empty one selects the organization's default.
const (
	listed   = "listed"
	unlisted = "unlisted"
	withheld = "withheld"
)

const (
	selectApps = `SELECT p.id, p.kind, p.organisation, p.name, p.description, p.listing, p.owner, coalesce(o.name, ''), coalesce(o.email, ''),
		p.allowed, p.stopped, p.scope, p.client FROM (
		SELECT a.id, 'bot' AS kind, a.organisation, a.name, b.description, b.listing, b.owner, a.state = 'active' AS allowed,
			(coalesce(u.state, '') <> 'active' OR CASE b.thumbprint WHEN '' THEN coalesce(c.ended, 'deleted') ELSE b.ended END <> '') AS stopped,
			'' AS scope, coalesce(c.integration, '') AS client
			FROM id_bot b JOIN id_account a ON a.id = b.account LEFT JOIN id_account u ON u.id = b.owner LEFT JOIN id_oauth_client c ON c.bot = a.id
		UNION ALL
		SELECT i.id, CASE WHEN c.integration IS NULL THEN 'integration' ELSE 'oauth' END, i.organisation, i.name, i.description, i.listing, i.owner,
			i.allowed, coalesce(c.ended, '') <> '', coalesce(c.scope, ''), ''
			FROM id_integration i LEFT JOIN id_oauth_client c ON c.integration = i.id
		) p LEFT JOIN id_account o ON o.id = p.owner WHERE `
	inPage = `p.organisation = ? AND p.id > ? ORDER BY p.id LIMIT ?`
)

var (
	getApp      = core.Domain.Query(selectApps + `p.id = ?`)
	listAll     = core.Domain.Query(selectApps + inPage)
	listOwned   = core.Domain.Query(selectApps + `p.owner = ? AND ` + inPage)
	listCatalog = core.Domain.Query(selectApps + `p.allowed AND NOT p.stopped AND coalesce(nullif(p.listing, ''), ?) = 'listed' AND ` + inPage)
)

// App is a bot, an integration of the API gateway, or an OAuth client.
type App struct {
	ID          string   `json:"id"`
	Kind        string   `json:"kind" enum:"bot,integration,oauth"`
	Domain      string   `json:"domain"`
	Name        string   `json:"name"`
	Description string   `json:"description"`
	Owner       string   `json:"owner"`
	OwnerName   string   `json:"ownerName" doc:"Empty if it has no owner."`
	OwnerEmail  string   `json:"ownerEmail"`
	Allowed     bool     `json:"allowed"`
	Stopped     bool     `json:"stopped" doc:"Its key or client secret has ended, or the owner of a bot is not active."`
	Listed      bool     `json:"listed" doc:"It is in the catalog while it is allowed and not stopped."`
	Withheld    bool     `json:"withheld" doc:"An administrator has removed it from the catalog, which its owner cannot undo."`
	Scopes      []string `json:"scopes,omitempty" doc:"The most that an OAuth client may request."`
	Client      string   `json:"client,omitempty" doc:"The OAuth client that acts as this bot."`

	listing string
}

// SelectEditable implements httpapi.Editable.
func (a App) SelectEditable() any { return []any{a.Name, a.Description, a.Listed, a.Withheld} }

// Apps is a page of apps, ordered by ID.
type Apps struct {
	Apps []App `json:"apps" nullable:"false"`
}

type listInput struct {
	route.IDPage
	View string `query:"view" enum:"catalog,owned,all" default:"catalog" doc:"all is for administrators and security officers."`
}

// Service serves the catalog.
type Service struct{ core *core.Core }

// New returns a Service.
func New(core *core.Core) *Service { return &Service{core} }

// Register adds the operations to the API.
func (s *Service) Register(api huma.API) {
	member := route.Needs{Level: route.SignedInOrOperator}
	huma.Register(api, route.Describe("list-apps", http.MethodGet, "/v1/apps", "List the catalog of bots and integrations, or your own", member, 200, 403, 404),
		func(ctx context.Context, in *listInput) (*route.Body[Apps], error) {
			return route.Respond(core.Read(ctx, s.core, func(tx *store.Tx) (Apps, error) { return listApps(tx, core.CallerOf(ctx), in) }))
		})
	huma.Register(api, route.Describe("get-app", http.MethodGet, "/v1/apps/{id}", "Get a bot or integration that you own or administer", member, 200, 404),
		func(ctx context.Context, in *route.IDPath) (*httpapi.Versioned[App], error) {
			return httpapi.AddVersion(core.Read(ctx, s.core, func(tx *store.Tx) (App, error) { return readApp(tx, core.CallerOf(ctx), in.ID) }))
		})
	huma.Register(api, route.Describe("change-app", http.MethodPut, "/v1/apps/{id}", "Change the name, description or listing of a bot or integration", member, 200, 400, 403, 404, 412),
		func(ctx context.Context, in *route.IDChange[AppChange]) (*route.Body[App], error) {
			c := core.CallerOf(ctx)
			return route.Respond(core.Write(ctx, s.core, c, "", nil, func(tx *store.Tx) (App, core.Entry, error) {
				return changeApp(tx, s.core, c, in.ID, in.Body, in.Precondition)
			}))
		})
}

func scanApp(row store.Row) (a App, err error) {
	var scope string
	err = row.Scan(&a.ID, &a.Kind, &a.Domain, &a.Name, &a.Description, &a.listing, &a.Owner, &a.OwnerName, &a.OwnerEmail,
		&a.Allowed, &a.Stopped, &scope, &a.Client)
	a.Scopes = strings.Fields(scope)
	return a, err
}

func (a App) resolveListing(byDefault string) App {
	a.Listed, a.Withheld = a.listing == listed || a.listing == "" && byDefault == listed, a.listing == withheld
	return a
}

// readDefaultListing follows the directory: with open sign-up, members cannot list each other.
func readDefaultListing(tx *store.Tx, domain string) (string, error) {
	organization, err := core.FindOrganisation(tx, domain)
	if err != nil {
		return "", err
	}
	rules, err := core.ParsePolicy(organization.Policy)
	if rules.SignUp == policy.Open {
		return unlisted, err
	}
	return listed, err
}

func listApps(tx *store.Tx, c *core.Caller, in *listInput) (Apps, error) {
	domain, err := c.ResolveOrganisation(tx, in.Organisation)
	if err != nil {
		return Apps{}, err
	}
	byDefault, err := readDefaultListing(tx, domain)
	if err != nil {
		return Apps{}, err
	}
	query, args := listCatalog, []any{byDefault}
	switch in.View {
	case "owned":
		query, args = listOwned, []any{c.Account.ID}
	case "all":
		if err := c.RequireRight(policy.SeeAccounts, c.NewEntry("app.list", domain, "")); err != nil {
			return Apps{}, err
		}
		query, args = listAll, nil
	}
	found, err := store.All(tx, query, append(args, domain, in.After, in.Limit), scanApp)
	out := Apps{make([]App, len(found))}
	for i, app := range found {
		out.Apps[i] = app.resolveListing(byDefault)
	}
	return out, err
}

// readApp is findApp with the listing resolved.
func readApp(tx *store.Tx, c *core.Caller, id string) (App, error) {
	app, err := findApp(tx, c, id)
	if err != nil {
		return app, err
	}
	byDefault, err := readDefaultListing(tx, app.Domain)
	return app.resolveListing(byDefault), err
}

// findApp returns an app that the caller owns or administers.
func findApp(tx *store.Tx, c *core.Caller, id string) (App, error) {
	app, err := core.QueryOne(tx, getApp, scanApp, id)
	if err != nil && !errors.Is(err, store.ErrNone) {
		return App{}, err
	}
	if _, foreign := c.ResolveScope(app.Domain); err != nil || foreign != nil || app.Owner != c.Account.ID && !c.Roles().May(policy.ShutOut) {
		return App{}, core.NotFound("bot or integration")
	}
	return app, nil
}
