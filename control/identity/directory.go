package identity

import (
	"context"
	"errors"
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/store"
)

var searchDirectory = Domain.Query(`SELECT ` + accountColumns + ` FROM id_account WHERE organisation = ? AND state = 'active'
	AND (email LIKE ? ESCAPE '\' OR lower(name) LIKE ? ESCAPE '\') ORDER BY email LIMIT ?`)

var escapeLike = strings.NewReplacer(`\`, `\\`, `%`, `\%`, `_`, `\_`)

// directory lets the members of an organisation find each other.
type directory struct{ service *Service }

type directorySearch struct {
	Search string `query:"search" maxLength:"254" doc:"Substring of a name or email address. With open sign-up, and for an account of a federated installation, a whole address."`
	Limit  int    `query:"limit" minimum:"1" maximum:"100" default:"20"`
}

func (d directory) register(api huma.API) {
	member, peers := needs{level: signedIn}, peerDirectory{d}
	peers.register(api)
	d.registerCustodians(api)
	d.registerUserGroups(api)
	huma.Register(api, operation("search-directory", http.MethodGet, "/v1/directory", "Find active accounts of your organisation", member, 200),
		func(ctx context.Context, in *directorySearch) (*body[wire.Directory], error) {
			return give(peers.searchEverywhere(ctx, who(ctx).account.organisation, in.Search, in.Limit))
		})
	huma.Register(api, operation("look-up-directory", http.MethodPost, "/v1/directory/lookup", "Get the names of accounts of your organisation", member, 200),
		func(ctx context.Context, in *body[wire.DirectoryLookup]) (*body[wire.Directory], error) {
			return give(peers.lookUpEverywhere(ctx, who(ctx).account.organisation, in.Body.IDs))
		})
}

func (d directory) search(ctx context.Context, organisation, text string, limit int) (wire.Directory, error) {
	if !isStorable(text) {
		return wire.Directory{}, problem.New(http.StatusBadRequest, "search must be UTF-8 text", "")
	}
	return d.read(ctx, func(tx *store.Tx) ([]accountRow, error) {
		o, err := organisationOf(tx, organisation)
		if err != nil {
			return nil, err
		}
		rules, err := policyOf(o.policy)
		if err != nil {
			return nil, err
		}
		pattern := escapeLike.Replace(strings.ToLower(strings.TrimSpace(text)))
		if rules.SignUp == policy.Open { // anyone can become a member, so members cannot list each other
			return store.All(tx, searchDirectory, []any{organisation, pattern, "", limit}, scanAccount)
		}
		return store.All(tx, searchDirectory, []any{organisation, "%" + pattern + "%", "%" + pattern + "%", limit}, scanAccount)
	})
}

// lookUp includes disabled accounts, whose messages still need a name.
func (d directory) lookUp(ctx context.Context, organisation string, ids []string) (wire.Directory, error) {
	return d.read(ctx, func(tx *store.Tx) (found []accountRow, err error) {
		for _, id := range ids {
			if !isStorable(id) {
				continue
			}
			switch a, err := accountOf(tx, id); {
			case errors.Is(err, store.ErrNone):
			case err != nil:
				return nil, err
			case a.organisation == organisation:
				found = append(found, a)
			}
		}
		return found, nil
	})
}

func (d directory) read(ctx context.Context, query func(*store.Tx) ([]accountRow, error)) (wire.Directory, error) {
	var accounts []accountRow
	err := d.service.cfg.Store.View(ctx, func(tx *store.Tx) (err error) {
		accounts, err = query(tx)
		return err
	})
	out := wire.Directory{Entries: []wire.DirectoryEntry{}}
	for _, a := range accounts {
		out.Entries = append(out.Entries, wire.DirectoryEntry{ID: a.id, Name: a.name, Email: a.email, Bot: isBot(a.id)})
	}
	return out, d.service.answer(ctx, err)
}

// isStorable reports whether PostgreSQL accepts s as text.
func isStorable(s string) bool {
	return s == strings.ToValidUTF8(s, "") && !strings.Contains(s, "\x00")
}
