package identity

import (
	"context"
	"errors"
	"math"
	"net/http"
	"slices"
	"strings"
	"unicode"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/internal/store"
)

// auditWindow is how many record numbers one filtered request examines. It bounds the time of a
// search in a log of any size.
const auditWindow = 50_000

const (
	// matchAccount takes the arguments from toMatchArguments. The index id_account_search covers it.
	matchAccount = `(? = '' OR email LIKE ? ESCAPE '\' OR lower(name) LIKE ? ESCAPE '\' OR ? <> '' AND lower(name) LIKE lower(?) ESCAPE '\')`
	selectAudit  = `SELECT number, at, event, outcome, reason, actor, device, object FROM id_audit
		WHERE organisation = ? AND number > ? AND number < ? AND ? IN ('', actor) AND ? IN ('', outcome)
		AND (? = '%' OR event LIKE ? ESCAPE '\')
		AND (? = '%%' OR lower(event || ' ' || reason || ' ' || actor || ' ' || device || ' ' || object) LIKE lower(?) ESCAPE '\') ORDER BY number`
	selectMembers = `SELECT ` + accountColumns + ` FROM id_account WHERE `
)

var (
	searchAccounts = Domain.Query(`SELECT ` + accountColumns + ` FROM id_account
		WHERE organisation = ? AND email > ? AND ? IN ('', state) AND (? = '' OR roles LIKE ?) AND ` + matchAccount + ` ORDER BY email LIMIT ?`)
	searchGroups = Domain.Query(`SELECT id, name, (SELECT count(*) FROM id_group_member WHERE group_id = id) FROM id_group
		WHERE organisation = ? AND name > ? AND (lower(name) LIKE ? ESCAPE '\' OR lower(name) LIKE lower(?) ESCAPE '\') ORDER BY name LIMIT ?`)

	countMembersUpTo = Domain.Query(`SELECT count(*) FROM (SELECT 1 FROM id_group_member WHERE group_id = ? LIMIT ?) AS m`)
	// A small group is read whole and sorted. A large one is found by walking the accounts in order.
	searchSmallGroup = Domain.Query(selectMembers + `id IN (SELECT account FROM id_group_member WHERE group_id = ?)
		AND email > ? AND ` + matchAccount + ` ORDER BY email LIMIT ?`)
	searchLargeGroup = Domain.Query(selectMembers + `organisation = ? AND (SELECT count(*) FROM id_group_member WHERE group_id = ? AND account = id) > 0
		AND email > ? AND ` + matchAccount + ` ORDER BY email LIMIT ?`)

	// CROSS JOIN keeps SQLite from starting with the devices.
	searchDevices = Domain.Query(`SELECT d.id, d.name, d.created, d.seen, a.id, a.name, a.email
		FROM (SELECT id, name, email FROM id_account WHERE organisation = ? AND email >= ? AND ` + matchAccount + `) AS a CROSS JOIN id_device d
		WHERE d.account = a.id AND d.closed = 0 AND (a.email > ? OR d.id > ?) ORDER BY a.email, d.id LIMIT ?`)

	searchAuditOldestFirst = Domain.Query(selectAudit + ` LIMIT ?`)
	searchAuditNewestFirst = Domain.Query(selectAudit + ` DESC LIMIT ?`)
)

// largeGroup is the number of members from which searchLargeGroup is the faster query.
const largeGroup = 5000

type (
	userPage struct {
		Organisation string `query:"organisation" maxLength:"253" doc:"Domain of the organisation. For operators; other users see their own organisation."`
		After        string `query:"after" maxLength:"254" doc:"Email address of the last account on the previous page."`
		Search       string `query:"search" maxLength:"254" doc:"Substring of a name or email address."`
		State        string `query:"state" enum:"active,disabled"`
		Role         string `query:"role" pattern:"^[a-z]{0,32}$" doc:"Only accounts with this role."`
		Limit        int    `query:"limit" minimum:"1" maximum:"500" default:"100"`
	}
	groupListPage struct {
		Organisation string `query:"organisation" maxLength:"253" doc:"Domain of the organisation. For operators; other users see their own organisation."`
		After        string `query:"after" maxLength:"256" doc:"Name of the last group on the previous page."`
		Search       string `query:"search" maxLength:"256" doc:"Substring of a name."`
		Limit        int    `query:"limit" minimum:"1" maximum:"2000" doc:"Omitted: all groups."`
	}
	memberPage struct {
		Group  string `path:"group" pattern:"^[a-z0-9_]{1,64}$"`
		After  string `query:"after" maxLength:"254" doc:"Email address of the last account on the previous page."`
		Search string `query:"search" maxLength:"254" doc:"Substring of a name or email address."`
		Limit  int    `query:"limit" minimum:"1" maximum:"500" default:"100"`
	}
	devicePage struct {
		Organisation string `query:"organisation" maxLength:"253" doc:"Domain of the organisation. For operators; other users see their own organisation."`
		After        string `query:"after" maxLength:"320" doc:"The member next of the previous page."`
		Search       string `query:"search" maxLength:"254" doc:"Substring of a user's name or email address."`
		Limit        int    `query:"limit" minimum:"1" maximum:"200" default:"100"`
	}
	auditPage struct {
		Organisation string `query:"organisation" maxLength:"253" doc:"Domain of the organisation. For operators; other users see their own organisation."`
		After        int64  `query:"after" minimum:"0" doc:"Only records with a higher number."`
		Before       int64  `query:"before" minimum:"0" doc:"Only records with a lower number."`
		Order        string `query:"order" enum:"oldest,newest" default:"oldest"`
		Event        string `query:"event" maxLength:"64" doc:"Prefix of the event, such as support. or session.open."`
		Actor        string `query:"actor" maxLength:"254"`
		Outcome      string `query:"outcome" enum:"done,refused"`
		Search       string `query:"search" maxLength:"254" doc:"Substring of the event, reason, actor, device or object."`
		Limit        int    `query:"limit" minimum:"1" maximum:"1000" default:"100"`
	}
)

// lists pages and searches the accounts, groups, devices and audit log of an organisation.
type lists struct{ service *Service }

func (l lists) register(api huma.API) {
	read := needs{level: administers, right: policy.SeeAccounts}
	huma.Register(api, operation("list-users", http.MethodGet, "/v1/users", "List accounts, ordered by email address", read, 200, 400, 404),
		func(ctx context.Context, in *userPage) (*body[wire.Users], error) { return give(l.listUsers(ctx, in)) })
	huma.Register(api, operation("list-groups", http.MethodGet, "/v1/groups", "List groups, ordered by name", read, 200, 400, 404),
		func(ctx context.Context, in *groupListPage) (*body[wire.Groups], error) {
			return give(l.listGroups(ctx, in))
		})
	huma.Register(api, operation("list-group-members", http.MethodGet, "/v1/groups/{group}/members", "List the members of a group, ordered by email address", read, 200, 400, 404),
		func(ctx context.Context, in *memberPage) (*body[wire.Users], error) {
			return give(l.listMembers(ctx, in))
		})
	huma.Register(api, operation("list-signed-in-devices", http.MethodGet, "/v1/signed-in-devices", "List the devices of all users, ordered by email address", read, 200, 400, 404),
		func(ctx context.Context, in *devicePage) (*body[wire.UserDevices], error) {
			return give(l.listDevices(ctx, in))
		})
	huma.Register(api, operation("audit", http.MethodGet, "/v1/audit", "List audit records, by default oldest first", needs{level: administers, right: policy.Audit}, 200, 400, 404),
		func(ctx context.Context, in *auditPage) (*body[wire.Records], error) {
			return give(l.listAudit(ctx, in))
		})
}

func checkSearchText(texts ...string) error {
	for _, text := range texts {
		if !isStorable(text) {
			return bad(errors.New("query parameters must be UTF-8 text without NUL"))
		}
	}
	return nil
}

func toSubstringPattern(text string) string { return "%" + escapeLike.Replace(text) + "%" }

// toMatchArguments returns the arguments of matchAccount. SQLite's lower() changes only ASCII letters,
// so a text with other capitals is also matched as it was typed.
func toMatchArguments(text string) []any {
	asTyped := ""
	if strings.ContainsFunc(text, func(r rune) bool { return r > unicode.MaxASCII && unicode.ToLower(r) != r }) {
		asTyped = toSubstringPattern(text)
	}
	lowered := toSubstringPattern(strings.ToLower(text))
	return []any{text, lowered, lowered, asTyped, asTyped}
}

// resolveScope validates the text parameters of a request, and returns its organisation.
func (l lists) resolveScope(ctx context.Context, named string, texts ...string) (string, error) {
	if err := checkSearchText(append(texts, named)...); err != nil {
		return "", err
	}
	return l.service.scope(who(ctx), named)
}

func readUsers(tx *store.Tx, query store.Query, search string, limit int, args ...any) (wire.Users, error) {
	accounts, err := store.All(tx, query, slices.Concat(args, toMatchArguments(search), []any{limit}), scanAccount)
	out := wire.Users{Users: make([]wire.User, len(accounts))}
	for i, a := range accounts {
		out.Users[i] = a.user()
	}
	return out, err
}

func (l lists) listUsers(ctx context.Context, in *userPage) (wire.Users, error) {
	organisation, err := l.resolveScope(ctx, in.Organisation, in.After, in.Search)
	if err != nil {
		return wire.Users{}, err
	}
	return readObject(ctx, l.service, func(tx *store.Tx) (wire.Users, error) {
		return readUsers(tx, searchAccounts, in.Search, in.Limit, organisation, in.After, in.State, in.Role, "% "+in.Role+" %")
	})
}

func (l lists) listGroups(ctx context.Context, in *groupListPage) (wire.Groups, error) {
	organisation, err := l.resolveScope(ctx, in.Organisation, in.After, in.Search)
	if err != nil {
		return wire.Groups{}, err
	}
	limit := in.Limit
	if limit == 0 {
		limit = math.MaxInt32
	}
	return readObject(ctx, l.service, func(tx *store.Tx) (wire.Groups, error) {
		args := []any{organisation, in.After, toSubstringPattern(strings.ToLower(in.Search)), toSubstringPattern(in.Search), limit}
		found, err := store.All(tx, searchGroups, args, func(row store.Row) (g wire.Group, err error) {
			err = row.Scan(&g.ID, &g.Name, &g.Members)
			return g, err
		})
		return wire.Groups{Groups: append([]wire.Group{}, found...)}, err
	})
}

func (l lists) listMembers(ctx context.Context, in *memberPage) (wire.Users, error) {
	if err := checkSearchText(in.After, in.Search); err != nil {
		return wire.Users{}, err
	}
	return readObject(ctx, l.service, func(tx *store.Tx) (wire.Users, error) {
		organisation, err := groups(l).findOrganisation(tx, who(ctx), in.Group)
		if err != nil {
			return wire.Users{}, err
		}
		var members int
		if err := tx.One(countMembersUpTo, []any{in.Group, largeGroup}, &members); err != nil {
			return wire.Users{}, err
		}
		if members < largeGroup {
			return readUsers(tx, searchSmallGroup, in.Search, in.Limit, in.Group, in.After)
		}
		return readUsers(tx, searchLargeGroup, in.Search, in.Limit, organisation, in.Group, in.After)
	})
}

func (l lists) listDevices(ctx context.Context, in *devicePage) (wire.UserDevices, error) {
	organisation, err := l.resolveScope(ctx, in.Organisation, in.After, in.Search)
	if err != nil {
		return wire.UserDevices{}, err
	}
	device, email, _ := strings.Cut(in.After, ":")
	return readObject(ctx, l.service, func(tx *store.Tx) (wire.UserDevices, error) {
		args := slices.Concat([]any{organisation, email}, toMatchArguments(in.Search), []any{email, device, in.Limit + 1})
		found, err := store.All(tx, searchDevices, args, func(row store.Row) (d wire.UserDevice, err error) {
			var created, seen int64
			err = row.Scan(&d.ID, &d.Name, &created, &seen, &d.User, &d.UserName, &d.Email)
			d.Created, d.Seen, d.Current = store.Time(created), store.Time(seen), d.ID == who(ctx).device.id
			return d, err
		})
		out := wire.UserDevices{Devices: append([]wire.UserDevice{}, found[:min(len(found), in.Limit)]...)}
		if len(found) > in.Limit {
			last := found[in.Limit-1]
			out.Next = last.ID + ":" + last.Email
		}
		return out, err
	})
}

func scanRecord(row store.Row) (r wire.Record, err error) {
	var at int64
	err = row.Scan(&r.Number, &at, &r.Event, &r.Outcome, &r.Reason, &r.Actor, &r.Device, &r.Object)
	r.At = store.Time(at)
	return r, err
}

func (l lists) listAudit(ctx context.Context, in *auditPage) (wire.Records, error) {
	organisation, err := l.resolveScope(ctx, in.Organisation, in.Event, in.Actor, in.Search)
	if err != nil {
		return wire.Records{}, err
	}
	event, pattern := escapeLike.Replace(in.Event)+"%", toSubstringPattern(in.Search)
	return readObject(ctx, l.service, func(tx *store.Tx) (out wire.Records, err error) {
		var newest int64
		if err := tx.One(counted, []any{"audit"}, &newest); err != nil {
			return out, err
		}
		query, after, before := searchAuditOldestFirst, in.After, newest+1
		if in.Before > 0 {
			before = min(before, in.Before)
		}
		if in.Order == "newest" {
			query = searchAuditNewestFirst
		}
		switch isFiltered := in.Event+in.Actor+in.Outcome+in.Search != ""; {
		case !isFiltered || before-after <= auditWindow+1:
		case in.Order == "newest":
			after, out.Next = before-auditWindow-1, before-auditWindow
		default:
			before, out.Next = after+auditWindow+1, after+auditWindow
		}
		found, err := store.All(tx, query, []any{organisation, after, before, in.Actor, in.Outcome, event, event, pattern, pattern, in.Limit}, scanRecord)
		out.Rows = append([]wire.Record{}, found...)
		if len(found) == in.Limit {
			out.Next = found[len(found)-1].Number
		}
		return out, err
	})
}
