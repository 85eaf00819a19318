// Package directory serves searches for people: in the organisation, at federated installations,
// and for compliance officers.
package directory

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"unicode/utf8"

	"github.com/danielgtaylor/huma/v2"
	"golang.org/x/text/cases"
	"golang.org/x/text/language"
	"golang.org/x/text/unicode/norm"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/feature/identity/core"
	"github.com/sotto-edge/sotto/internal/feature/identity/input"
	"github.com/sotto-edge/sotto/internal/feature/identity/route"
	"github.com/sotto-edge/sotto/internal/feature/identity/search"
	"github.com/sotto-edge/sotto/internal/store"
)

var searchDirectory = core.Domain.Query(`SELECT ` + core.AccountColumns + ` FROM id_account WHERE organisation = ? AND state = 'active'
	AND (email LIKE ? ESCAPE '\' OR ` + matchName + ` OR ` + matchName + ` OR ` + matchName + `) ORDER BY email LIMIT ? OFFSET ?`)

var hasNamesake = core.Domain.Query(`SELECT EXISTS (SELECT 1 FROM id_account WHERE lower(name) = lower(?) AND organisation = ? AND id <> ?)`)

const (
	ideographicSpace = "\u3000"
	matchName        = `? <> '' AND replace(replace(replace(lower(name), ' ', ''), '` + ideographicSpace + `', ''), '’', '''') LIKE lower(?) ESCAPE '\'`
)

// Names are compared without spaces, because Japanese names are written with and without one.
var nameFolder = strings.NewReplacer(" ", "", ideographicSpace, "", "’", "'")

// findAccounts returns the accounts whose address matches a LIKE pattern, or whose name contains a
// spelling that is not empty.
func findAccounts(tx *store.Tx, organisation, address string, spellings [3]string, limit, offset int) ([]core.Account, error) {
	args := []any{organisation, address}
	for _, name := range spellings {
		args = append(args, name, search.ToSubstringPattern(nameFolder.Replace(name)))
	}
	return store.All(tx, searchDirectory, append(args, limit, offset), core.ScanAccount)
}

// listSpellings adds the text as typed and with capital initials if it is not ASCII, because
// SQLite's lower() changes no other letters.
func listSpellings(typed, folded string) [3]string {
	if utf8.RuneCountInString(typed) == len(typed) {
		return [3]string{folded}
	}
	return [3]string{folded, typed, cases.Title(language.Und).String(folded)}
}

// Service lets the members of an organisation find each other, and the accounts of peers.
type Service struct {
	core  *core.Core
	peers Peers
}

// New returns a Service. peers is nil without federation.
func New(core *core.Core, peers Peers) *Service {
	return &Service{core: core, peers: peers}
}

type directorySearch struct {
	Search string `query:"search" maxLength:"254" doc:"Substring of a name or email address. With open sign-up, and for an account of a federated installation, a whole address."`
	Limit  int    `query:"limit" minimum:"1" maximum:"100" default:"20"`
	Offset int    `query:"offset" minimum:"0" maximum:"1000000" doc:"The number of matches to skip, in the order of their addresses."`
}

// Register adds the operations to the API.
func (d *Service) Register(api huma.API) {
	member := route.Needs{Level: route.SignedIn}
	d.registerPeerQuery(api)
	d.registerCustodians(api)

	huma.Register(api, route.Describe("search-directory", http.MethodGet, "/v1/directory", "Find active accounts of your organisation", member, 200),
		func(ctx context.Context, in *directorySearch) (*route.Body[wire.Directory], error) {
			return route.Respond(d.searchEverywhere(ctx, core.CallerOf(ctx).Account.Organisation, in.Search, in.Limit, in.Offset))
		})
	huma.Register(api, route.Describe("look-up-directory", http.MethodPost, "/v1/directory/lookup", "Get the names of accounts of your organisation", member, 200),
		func(ctx context.Context, in *route.Body[wire.DirectoryLookup]) (*route.Body[wire.Directory], error) {
			return route.Respond(d.lookUpEverywhere(ctx, core.CallerOf(ctx).Account.Organisation, in.Body.IDs))
		})
}

func (d *Service) search(ctx context.Context, organisation, text string, limit, offset int) (wire.Directory, error) {
	if !input.IsStorable(text) {
		return wire.Directory{}, problem.New(http.StatusBadRequest, "search must be UTF-8 text", "")
	}
	return d.read(ctx, func(tx *store.Tx) ([]core.Account, error) {
		o, err := core.FindOrganisation(tx, organisation)
		if err != nil {
			return nil, err
		}
		rules, err := core.ParsePolicy(o.Policy)
		if err != nil {
			return nil, err
		}
		typed := strings.TrimSpace(text)
		folded := strings.ToLower(norm.NFKC.String(typed))
		if rules.SignUp == policy.Open { // anyone can become a member, so members cannot list each other
			return findAccounts(tx, organisation, search.EscapeLike.Replace(folded), [3]string{}, limit, offset)
		}
		return findAccounts(tx, organisation, search.ToSubstringPattern(folded), listSpellings(typed, folded), limit, offset)
	})
}

// lookUp includes disabled accounts, whose messages still need a name.
func (d *Service) lookUp(ctx context.Context, organisation string, ids []string) (wire.Directory, error) {
	find := core.FindAccount
	if c := core.CallerOf(ctx); c.Roles().May(policy.Discovery) && !c.Device.IsIntegration() {
		find = findCustodian
	}
	return d.read(ctx, func(tx *store.Tx) (found []core.Account, err error) {
		for _, id := range ids {
			if !input.IsStorable(id) {
				continue
			}
			switch a, err := find(tx, id); {
			case errors.Is(err, store.ErrNone):
			case err != nil:
				return nil, err
			case a.Organisation == organisation:
				found = append(found, a)
			}
		}
		return found, nil
	})
}

func (d *Service) read(ctx context.Context, query func(*store.Tx) ([]core.Account, error)) (wire.Directory, error) {
	var out wire.Directory
	err := d.core.View(ctx, func(tx *store.Tx) error {
		accounts, err := query(tx)
		out.Entries = make([]wire.DirectoryEntry, len(accounts))
		for i, a := range accounts {
			out.Entries[i] = wire.DirectoryEntry{ID: a.ID, Name: a.Name, Email: a.Email, Bot: core.IsBot(a.ID), Removed: a.State == removedState}
			if err == nil && a.State != removedState { // a successor may have its address too
				err = tx.One(hasNamesake, []any{a.Name, a.Organisation, a.ID}, &out.Entries[i].SharedName)
			}
		}
		return err
	})
	return out, d.core.ReportError(ctx, err)
}
