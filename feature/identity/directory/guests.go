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
	"github.com/sotto-edge/sotto/feature/identity/accounts"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/input"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/feature/identity/search"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// A guest is an account of a peer. The service keeps the name and address of each guest that it has
// resolved, and not only of held ones, because a hold is often placed after a federation has ended.
const guestColumns = `account, email, name, organization`

// maxFormerNames limits the earlier names and addresses of a guest. The oldest ones stay, so that a peer
// cannot displace them.
const maxFormerNames = 20

var (
	getGuest    = core.Domain.Query(`SELECT ` + guestColumns + ` FROM id_guest WHERE account = ?`)
	deleteGuest = core.Domain.Query(`DELETE FROM id_guest WHERE account = ?`)
	putGuest    = core.Domain.Query(`INSERT INTO id_guest (account, email, name, organization) VALUES (?, ?, ?, ?)
		ON CONFLICT (account) DO UPDATE SET email = excluded.email, name = excluded.name, organization = excluded.organization`)

	deleteFormerNames = core.Domain.Query(`DELETE FROM id_guest_former WHERE account = ?`)
	keepFormerName    = core.Domain.Query(`INSERT INTO id_guest_former (` + guestColumns + `) SELECT ` + guestColumns + ` FROM id_guest
		WHERE account = ? AND (SELECT count(*) FROM id_guest_former WHERE account = ?) < ? ON CONFLICT DO NOTHING`)

	guestSearch = search.Source[wire.DirectoryEntry]{
		SQL: core.Domain.Query(`SELECT ` + guestColumns + ` FROM (SELECT ` + guestColumns + `, 0 AS former FROM id_guest
			UNION ALL SELECT ` + guestColumns + `, 1 FROM id_guest_former) AS guests WHERE ` + search.MatchAccount + ` ORDER BY former, email, account LIMIT ?`),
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

// hasReleasedAddress reports whether the peer has deleted the account and given its address to another.
func hasReleasedAddress(e wire.DirectoryEntry) bool {
	return strings.HasSuffix(e.Email, accounts.ReleasedMailSuffix)
}

// eraseGuest deletes all names and addresses of a guest.
func eraseGuest(tx *store.Tx, account string) error {
	_, err := tx.Exec(deleteGuest, account)
	if err == nil {
		_, err = tx.Exec(deleteFormerNames, account)
	}
	return err
}

// saveGuests stores the entries of a domain that are new or have changed, and keeps those that they replace.
func (d *Service) saveGuests(ctx context.Context, domain string, entries []wire.DirectoryEntry) error {
	stored, err := d.readGuests(ctx, domain, listIDs(entries))
	changed := slices.DeleteFunc(slices.Clone(entries), func(e wire.DirectoryEntry) bool {
		return slices.Contains(stored, e) || hasReleasedAddress(e) && slices.Contains(listIDs(stored), e.ID)
	})
	if err != nil || len(changed) == 0 {
		return err
	}
	return d.core.Update(ctx, func(tx *store.Tx) error {
		for _, e := range changed {
			account := e.ID + "@" + domain
			if _, err := tx.Exec(keepFormerName, account, account, maxFormerNames); err != nil {
				return err
			}
			if _, err := tx.Exec(putGuest, account, e.Email, e.Name, e.Organization); err != nil {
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
func (d *Service) lookUpGuests(ctx context.Context, c *core.Caller, domain string, ids []string) ([]wire.DirectoryEntry, error) {
	if d.findPeer(d.core.Name, domain) != domain {
		return d.readGuests(ctx, domain, ids)
	}
	current, peerErr := d.resolveGuests(ctx, wire.PeerQuery{To: domain, IDs: ids})
	if peerErr == nil && !isOfficer(c) {
		return current, nil
	}
	current = slices.DeleteFunc(current, hasReleasedAddress)
	stored, err := d.readGuests(ctx, domain, omitFound(ids, current))
	if err == nil && len(stored) < len(ids) && !isOfficer(c) {
		return nil, peerErr // a client would take the others for unknown accounts
	}
	for i := range stored {
		stored[i].Removed = peerErr == nil
	}
	return append(current, stored...), err
}

// addGuestMatches adds the guests that match an officer's search, each under its present or former name that
// matches best. For a whole address it asks the peer first, because another of its accounts may have that
// address by now.
func (d *Service) addGuestMatches(ctx context.Context, local wire.Directory, text string, limit int) (wire.Directory, error) {
	email, mailDomain, invalid := input.ParseEmail(text)
	if peer := d.findPeer(d.core.Name, mailDomain); invalid == nil && peer != "" {
		_, _ = d.resolveGuests(ctx, wire.PeerQuery{To: peer, Email: email}) // the stored entries also serve during an outage
	}
	q := search.ParseQuery(text)
	guests, err := core.Read(ctx, d.core, func(tx *store.Tx) ([]wire.DirectoryEntry, error) {
		return guestSearch.ListBest(tx, q, limit*(1+maxFormerNames), q.Pattern, q.Pattern)
	})
	var exact, others []wire.DirectoryEntry
	isListed := map[string]bool{}
	for _, e := range append(local.Entries, guests...) {
		if isListed[e.ID+"@"+e.Domain] {
			continue
		}
		isListed[e.ID+"@"+e.Domain] = true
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
			if !core.CallerOf(ctx).Transport.Appliance {
				return nil, problem.New(http.StatusForbidden, "only the appliance names the guests that a legal hold covers", "")
			}
			return nil, d.core.ReportError(ctx, d.keepGuests(ctx, in.Body.Accounts))
		})
}
