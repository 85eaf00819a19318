package provisioning

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode"

	"golang.org/x/time/rate"

	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/groups"
	"github.com/sotto-edge/sotto/feature/identity/scim"
	"github.com/sotto-edge/sotto/internal/net/ratelimit"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// The limits of a directory's filters that no index answers.
const (
	scansPerSecond = 2
	scanBurst      = 100
)

const selectListedUsers = selectProvisioned + `u.directory = ? AND u.status <> 'removed' ORDER BY u.created, u.account`

var (
	scanListedUsers = core.Domain.Query(selectListedUsers)
	pageListedUsers = core.Domain.Query(selectListedUsers + ` LIMIT ? OFFSET ?`)

	provisionedByAnyEmail = core.Domain.Query(selectProvisioned + `u.account IN (SELECT account FROM id_directory_email WHERE address = ?)`)
	listUnindexedUsers    = core.Domain.Query(selectProvisioned + `u.directory = ? AND u.emails_indexed <> u.modified LIMIT 200`)
	dropIndexedEmails     = core.Domain.Query(`DELETE FROM id_directory_email WHERE account = ?`)
	addIndexedEmail       = core.Domain.Query(`INSERT INTO id_directory_email (account, address) VALUES (?, ?) ON CONFLICT (account, address) DO NOTHING`)
	markEmailsIndexed     = core.Domain.Query(`UPDATE id_directory_user SET emails_indexed = ? WHERE account = ?`)

	groupsByName = core.Domain.Query(selectProvisionedGroup + ` AND lower(name) = lower(CAST(? AS TEXT))`)
	groupLookups = map[string]store.Query{
		scim.ByID:         getProvisionedGroup,
		scim.ByExternalID: core.Domain.Query(selectProvisionedGroup + ` AND external_id = ?`),
		scim.ByMember:     core.Domain.Query(selectProvisionedGroup + ` AND group_id IN (SELECT group_id FROM id_group_member WHERE account = ?)`),
	}
)

// scanLimiter limits the scans of each directory on this instance.
type scanLimiter struct {
	mu      sync.Mutex
	buckets *ratelimit.Keyed[string, rate.Limiter]
}

func newScanLimiter() *scanLimiter {
	return &scanLimiter{buckets: ratelimit.NewBuckets[string](10_000, scansPerSecond, scanBurst)}
}

func (l *scanLimiter) admitScan(directory string, now time.Time) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if bucket := l.buckets.Get(directory, now); bucket != nil && bucket.AllowN(now, 1) {
		return nil
	}
	return &scim.Error{Status: http.StatusTooManyRequests, Detail: "too many filters that read the whole directory; wait, or compare an identifier with eq"}
}

// pageCollector counts matches, and keeps those of the requested page.
type pageCollector[T any] struct {
	query scim.Query
	page  []T
	total int
}

func (c *pageCollector[T]) addMatch(match T) {
	if c.total++; c.total > c.query.Offset && len(c.page) < c.query.Limit {
		c.page = append(c.page, match)
	}
}

// List implements scim.Store.
func (c scimUsers) List(ctx context.Context, q scim.Query) (_ []scim.User, _ int, err error) {
	if q.Filter == nil {
		return c.readPage(ctx, q)
	}
	plan := q.Filter.PlanLookups(scim.ByID, scim.ByExternalID, scim.ByUserName, scim.ByEmail)
	if plan == nil {
		err = c.scans.admitScan(c.directory.id, c.core.Now())
	} else if slices.ContainsFunc(plan, func(l scim.Lookup) bool { return l.Attribute == scim.ByEmail }) {
		err = c.updateEmailIndex(ctx)
	}
	if err != nil {
		return nil, 0, err
	}
	var out pageCollector[scim.User]
	err = c.read(ctx, func(tx *store.Tx, _ *provisioner) error {
		out = pageCollector[scim.User]{query: q}
		return c.visitCandidates(tx, plan, func(u provisionedUser) error {
			user, err := decodeSCIMUser(u)
			if q.Filter.MatchUser(user) {
				out.addMatch(user)
			}
			return err
		})
	})
	return out.page, out.total, err
}

func (c scimUsers) readPage(ctx context.Context, q scim.Query) (page []scim.User, total int, err error) {
	err = c.read(ctx, func(tx *store.Tx, _ *provisioner) error {
		found, err := store.All(tx, pageListedUsers, []any{c.directory.id, q.Limit, q.Offset}, scanProvisioned)
		page = make([]scim.User, len(found))
		for i := 0; i < len(found) && err == nil; i++ {
			page[i], err = decodeSCIMUser(found[i])
		}
		if err != nil {
			return err
		}
		return tx.One(countDirectoryEntries, []any{c.directory.id, c.directory.id}, &total, new(int))
	})
	return page, total, err
}

// visitCandidates visits the users that a plan finds, or all without one, in the order of creation.
func (c scimUsers) visitCandidates(tx *store.Tx, plan []scim.Lookup, visit func(provisionedUser) error) error {
	if plan == nil {
		_, err := store.All(tx, scanListedUsers, []any{c.directory.id}, func(row store.Row) (none struct{}, _ error) {
			u, err := scanProvisioned(row)
			if err != nil {
				return none, err
			}
			return none, visit(u)
		})
		return err
	}
	var all []provisionedUser
	for _, lookup := range plan {
		found, err := c.lookUpUsers(tx, lookup)
		if err != nil {
			return err
		}
		all = append(all, found...)
	}
	slices.SortFunc(all, func(a, b provisionedUser) int {
		return cmp.Or(cmp.Compare(a.created, b.created), strings.Compare(a.account.ID, b.account.ID))
	})
	for _, u := range slices.CompactFunc(all, func(a, b provisionedUser) bool { return a.account.ID == b.account.ID }) {
		if err := visit(u); err != nil {
			return err
		}
	}
	return nil
}

func (c scimUsers) lookUpUsers(tx *store.Tx, lookup scim.Lookup) ([]provisionedUser, error) {
	query, value := getProvisioned, lookup.Value
	switch {
	case value == "": // an unassigned attribute equals nothing
		return nil, nil
	case lookup.Attribute == scim.ByExternalID:
		return findListedUsers(tx, provisionedByExternalID, value, c.directory.id)
	case lookup.Attribute == scim.ByUserName:
		return findListedUsers(tx, provisionedByUserName, strings.ToLower(value), c.directory.id)
	case lookup.Attribute == scim.ByEmail:
		query, value = provisionedByAnyEmail, strings.ToLower(value)
	}
	found, err := store.All(tx, query, []any{value}, scanProvisioned)
	return slices.DeleteFunc(found, func(u provisionedUser) bool {
		return u.directory != c.directory.id || u.status == removedFromDirectory
	}), err
}

// updateEmailIndex indexes the addresses of the users that have changed. It runs before a lookup
// instead of with each change, so that it also covers the users that an earlier release has stored.
func (c scimUsers) updateEmailIndex(ctx context.Context) error {
	var stale []provisionedUser
	findStale := func(tx *store.Tx, _ *provisioner) (err error) {
		stale, err = store.All(tx, listUnindexedUsers, []any{c.directory.id}, scanProvisioned)
		return err
	}
	for {
		if err := c.read(ctx, findStale); err != nil || len(stale) == 0 {
			return err
		}
		if err := c.write(ctx, func(tx *store.Tx, p *provisioner) error {
			err := findStale(tx, p)
			for i := 0; i < len(stale) && err == nil; i++ {
				err = indexEmails(tx, stale[i])
			}
			return err
		}); err != nil {
			return err
		}
	}
}

func indexEmails(tx *store.Tx, u provisionedUser) error {
	var user scim.User
	if err := core.DecodeJSON(cmp.Or(u.attributes, "{}"), &user); err != nil {
		return err
	}
	if _, err := tx.Exec(dropIndexedEmails, u.account.ID); err != nil {
		return err
	}
	for _, email := range user.Emails {
		if _, err := tx.Exec(addIndexedEmail, u.account.ID, strings.ToLower(email.Value)); err != nil {
			return err
		}
	}
	_, err := tx.Exec(markEmailsIndexed, u.modified, u.account.ID)
	return err
}

// List implements scim.Store.
func (c scimGroups) List(ctx context.Context, q scim.Query) ([]scim.Group, int, error) {
	plan := q.Filter.PlanLookups(scim.ByID, scim.ByExternalID, scim.ByDisplayName, scim.ByMember)
	if plan == nil && q.Filter != nil {
		if err := c.scans.admitScan(c.directory.id, c.core.Now()); err != nil {
			return nil, 0, err
		}
	}
	var out pageCollector[scim.Group]
	err := c.read(ctx, func(tx *store.Tx, p *provisioner) error {
		out = pageCollector[scim.Group]{query: q}
		candidates, err := c.findCandidates(tx, plan)
		if err != nil {
			return err
		}
		named, needsAll := q.Filter.ListMembers()
		memberships, err := c.readMemberships(tx, named)
		for _, g := range candidates {
			if g.members = memberships[g.id]; needsAll && err == nil {
				g.members, err = p.readMembers(tx, g.id)
			}
			if group := encodeSCIMGroup(g); q.Filter.MatchGroup(group) {
				group.Members = nil
				out.addMatch(group)
			}
		}
		for i := 0; q.WithMembers && i < len(out.page) && err == nil; i++ {
			out.page[i].Members, err = p.readMembers(tx, out.page[i].ID)
		}
		return err
	})
	return out.page, out.total, err
}

// readMemberships returns, by group, which of the given users of the directory are its members.
func (c scimGroups) readMemberships(tx *store.Tx, users []string) (map[string]map[string]bool, error) {
	members := map[string]map[string]bool{}
	for _, user := range users {
		if listed, err := scimUsers(c).lookUpUsers(tx, scim.Lookup{Attribute: scim.ByID, Value: user}); err != nil {
			return nil, err
		} else if len(listed) == 0 {
			continue
		}
		memberOf, err := groups.ListOfAccount(tx, user)
		if err != nil {
			return nil, err
		}
		for _, group := range memberOf {
			if members[group] == nil {
				members[group] = map[string]bool{}
			}
			members[group][user] = true
		}
	}
	return members, nil
}

// findCandidates returns the groups that a plan finds, or all without one, in the order of creation.
func (c scimGroups) findCandidates(tx *store.Tx, plan []scim.Lookup) (all []provisionedGroup, err error) {
	if plan == nil {
		return store.All(tx, listProvisionedGroups, []any{c.directory.id}, scanProvisionedGroup)
	}
	for _, lookup := range plan {
		var found []provisionedGroup
		if lookup.Attribute == scim.ByDisplayName {
			found, err = c.findByName(tx, lookup.Value)
		} else {
			found, err = store.All(tx, groupLookups[lookup.Attribute], []any{c.directory.id, lookup.Value}, scanProvisionedGroup)
		}
		if err != nil {
			return nil, err
		}
		all = append(all, found...)
	}
	slices.SortFunc(all, func(a, b provisionedGroup) int {
		return cmp.Or(cmp.Compare(a.created, b.created), strings.Compare(a.id, b.id))
	})
	return slices.CompactFunc(all, func(a, b provisionedGroup) bool { return a.id == b.id }), nil
}

// findByName ignores case. SQLite folds only ASCII, so a name with other cased letters is compared here.
func (c scimGroups) findByName(tx *store.Tx, name string) ([]provisionedGroup, error) {
	if !strings.ContainsFunc(name, func(r rune) bool { return r > unicode.MaxASCII && unicode.SimpleFold(r) != r }) {
		return store.All(tx, groupsByName, []any{c.directory.id, name}, scanProvisionedGroup)
	}
	all, err := c.findCandidates(tx, nil)
	return slices.DeleteFunc(all, func(g provisionedGroup) bool { return !strings.EqualFold(g.name, name) }), err
}
