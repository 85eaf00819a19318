package directory

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/feature/identity/core"
	"github.com/sotto-edge/sotto/internal/feature/identity/input"
	"github.com/sotto-edge/sotto/internal/feature/identity/route"
	"github.com/sotto-edge/sotto/internal/feature/identity/search"
	"github.com/sotto-edge/sotto/internal/feature/identity/tokens"
	"github.com/sotto-edge/sotto/internal/issuer"
	"github.com/sotto-edge/sotto/internal/store"
)

// A guest is an account of a peer. The service keeps the name and address of each guest that it has
// resolved, and not only of held ones, because a hold is often placed after a federation has ended.
const selectGuests = `SELECT account, email, name, organization FROM id_guest WHERE `

var (
	getGuest    = core.Domain.Query(selectGuests + `account = ?`)
	deleteGuest = core.Domain.Query(`DELETE FROM id_guest WHERE account = ?`)
	putGuest    = core.Domain.Query(`INSERT INTO id_guest (account, email, name, organization) VALUES (?, ?, ?, ?)
		ON CONFLICT (account) DO UPDATE SET email = excluded.email, name = excluded.name, organization = excluded.organization`)

	guestSearch = search.Source[wire.DirectoryEntry]{
		SQL:      core.Domain.Query(selectGuests + search.MatchAccount + ` ORDER BY email, account LIMIT ?`),
		Scan:     scanGuest,
		Describe: func(e wire.DirectoryEntry) (string, string) { return e.Name, e.Email },
	}
)

func scanGuest(row store.Row) (e wire.DirectoryEntry, err error) {
	var account string
	err = row.Scan(&account, &e.Email, &e.Name, &e.Organization)
	e.ID, e.Domain, _ = strings.Cut(account, "@")
	return e, err
}

// groupByDomain returns the IDs of the accounts that have the form USER@DOMAIN.
func groupByDomain(accounts []string) map[string][]string {
	ids := map[string][]string{}
	for _, account := range accounts {
		if id, domain, _ := strings.Cut(account, "@"); domain != "" && input.IsStorable(account) && !slices.Contains(ids[domain], id) {
			ids[domain] = append(ids[domain], id)
		}
	}
	return ids
}

func listIDs(entries []wire.DirectoryEntry) (ids []string) {
	for _, e := range entries {
		ids = append(ids, e.ID)
	}
	return ids
}

// omitFound returns the IDs that have no entry.
func omitFound(ids []string, entries []wire.DirectoryEntry) []string {
	found := listIDs(entries)
	return slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return slices.Contains(found, id) })
}

// readGuests returns the stored entries of a domain's accounts.
func (d *Service) readGuests(ctx context.Context, domain string, ids []string) ([]wire.DirectoryEntry, error) {
	return core.Read(ctx, d.core, func(tx *store.Tx) (entries []wire.DirectoryEntry, _ error) {
		for _, id := range ids {
			found, err := store.All(tx, getGuest, []any{id + "@" + domain}, scanGuest)
			if err != nil {
				return nil, err
			}
			entries = append(entries, found...)
		}
		return entries, nil
	})
}

// saveGuests stores the entries of a domain that are new or have changed.
func (d *Service) saveGuests(ctx context.Context, domain string, entries []wire.DirectoryEntry) error {
	stored, err := d.readGuests(ctx, domain, listIDs(entries))
	changed := slices.DeleteFunc(slices.Clone(entries), func(e wire.DirectoryEntry) bool { return slices.Contains(stored, e) })
	if err != nil || len(changed) == 0 {
		return err
	}
	return d.core.Update(ctx, func(tx *store.Tx) error {
		for _, e := range changed {
			if _, err := tx.Exec(putGuest, e.ID+"@"+domain, e.Email, e.Name, e.Organization); err != nil {
				return err
			}
		}
		return nil
	})
}

// resolveGuests is askPeer that also stores the entries. It answers even if the database is read-only.
func (d *Service) resolveGuests(ctx context.Context, query wire.PeerQuery) ([]wire.DirectoryEntry, error) {
	entries, err := d.askPeer(ctx, query)
	if err := d.saveGuests(ctx, query.To, entries); err != nil {
		d.core.Log.Warn("storing the names of guests failed", "peer", query.To, "err", err)
	}
	return entries, err
}

// lookUpGuests asks the peer of a domain, and uses the stored entries if there is none or it does not
// answer. Compliance officers also get the accounts that the peer has deleted.
func (d *Service) lookUpGuests(ctx context.Context, domain string, ids []string) ([]wire.DirectoryEntry, error) {
	if d.findPeer(d.core.Name, domain) != domain {
		return d.readGuests(ctx, domain, ids)
	}
	current, peerErr := d.resolveGuests(ctx, wire.PeerQuery{To: domain, IDs: ids})
	if peerErr == nil && !isOfficer(ctx) {
		return current, nil
	}
	stored, err := d.readGuests(ctx, domain, omitFound(ids, current))
	if err == nil && len(stored) < len(ids) && !isOfficer(ctx) {
		return nil, peerErr // a client would take the others for unknown accounts
	}
	for i := range stored {
		stored[i].Removed = peerErr == nil
	}
	return append(current, stored...), err
}

// addGuestMatches adds the guests that match an officer's search. For a whole address it asks the peer
// first, because another of its accounts may have that address by now.
func (d *Service) addGuestMatches(ctx context.Context, local wire.Directory, text string, limit int) (wire.Directory, error) {
	email, mailDomain, invalid := input.ParseEmail(text)
	if peer := d.findPeer(d.core.Name, mailDomain); invalid == nil && peer != "" {
		_, _ = d.resolveGuests(ctx, wire.PeerQuery{To: peer, Email: email}) // the stored entries also serve during an outage
	}
	q := search.ParseQuery(text)
	guests, err := core.Read(ctx, d.core, func(tx *store.Tx) ([]wire.DirectoryEntry, error) {
		return guestSearch.ListBest(tx, q, limit, q.Pattern, q.Pattern)
	})
	var exact, others []wire.DirectoryEntry
	for _, e := range append(local.Entries, guests...) {
		if e.Email == email {
			exact = append(exact, e)
		} else {
			others = append(others, e)
		}
	}
	all := append(append([]wire.DirectoryEntry{}, exact...), others...)
	return wire.Directory{Entries: all[:min(len(all), limit)]}, err
}

// keepGuests resolves those of the accounts that have no stored entry.
func (d *Service) keepGuests(ctx context.Context, accounts []string) (failures error) {
	for domain, ids := range groupByDomain(accounts) {
		entries, err := d.readGuests(ctx, domain, ids)
		if ids = omitFound(ids, entries); err == nil && len(ids) > 0 && d.findPeer(d.core.Name, domain) == domain {
			if entries, err = d.askPeer(ctx, wire.PeerQuery{To: domain, IDs: ids}); err == nil {
				err = d.saveGuests(ctx, domain, entries)
			}
		}
		failures = errors.Join(failures, err)
	}
	return failures
}

func (d *Service) registerHeldGuests(api huma.API) {
	huma.Register(api, route.Describe("keep-held-guests", http.MethodPost, issuer.HeldGuestsPath, "Store the names of guests that a legal hold covers (the appliance)", route.Needs{}, 204, 400, 403),
		func(ctx context.Context, in *route.Body[issuer.HeldGuests]) (*route.Empty, error) {
			if !tokens.IsAppliance(ctx) {
				return nil, problem.New(http.StatusForbidden, "only the appliance names the guests that a legal hold covers", "")
			}
			return nil, d.core.ReportError(ctx, d.keepGuests(ctx, in.Body.Accounts))
		})
}
