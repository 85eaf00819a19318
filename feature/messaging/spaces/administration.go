package spaces

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/auth/membership"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	selectSummaries = `SELECT s.id, s.domain, s.pair IS NOT NULL, s.moderated, s.archived, s.members, s.updated FROM msg_space s WHERE s.domain = ? AND s.id > ? AND NOT s.deleted `
	allMemberships  = `(SELECT space, account FROM msg_member UNION ALL SELECT space, account FROM msg_leaver) m`
	// withMembers takes a number of accounts, and the accounts with a space before and after each.
	withMembers = `AND ? = (SELECT count(DISTINCT m.account) FROM ` + allMemberships + ` WHERE m.space = s.id AND replace(?, ' ' || m.account || ' ', '') <> ?) `
)

var (
	listSummaries     = Domain.Query(selectSummaries + `ORDER BY s.id LIMIT ?`)
	listSummariesWith = Domain.Query(selectSummaries + `AND s.id IN (SELECT m.space FROM ` + allMemberships + ` WHERE m.account = ?) ` + withMembers + `ORDER BY s.id LIMIT ?`)
	listModerators    = Domain.Query(`SELECT account FROM msg_member WHERE space = ? AND role = 'moderator' ORDER BY account`)
	listAssignments   = Domain.Query(`SELECT account, role, acting FROM msg_member WHERE space = ? ORDER BY role, account`)
	getRosterState    = Domain.Query(`SELECT domain, pair IS NOT NULL, epoch FROM msg_space WHERE id = ? AND NOT deleted`)
	setArchived       = Domain.Query(`UPDATE msg_space SET archived = ? WHERE id = ? AND archived <> ?`)
)

// Summary is a space as an administrator sees it.
type Summary struct {
	ID         string    `json:"id"`
	Domain     string    `json:"domain"`
	Kind       string    `json:"kind" enum:"direct,group"`
	Moderated  bool      `json:"moderated"`
	Archived   bool      `json:"archived"`
	Members    int       `json:"members"`
	Moderators []string  `json:"moderators" nullable:"false"`
	Updated    time.Time `json:"updated" doc:"Time of the last message."`

	Retention *wire.Retention `json:"retention,omitempty"`
}

// Summaries is a page of spaces, ordered by ID.
type Summaries struct {
	Spaces []Summary `json:"spaces" nullable:"false"`
	More   bool      `json:"more"`
}

// Assignment is a member with its role.
type Assignment struct {
	Account string `json:"account" maxLength:"320"`
	Role    string `json:"role" enum:"participant,moderator"`
	Acting  bool   `json:"acting,omitempty" doc:"A moderator until a disabled or deleted one returns."`
}

// Roster is the members of a space in an epoch.
type Roster struct {
	Epoch   int64        `json:"epoch"`
	Members []Assignment `json:"members" nullable:"false" maxItems:"20000"`
}

// Details is the roster of a space with what a caller needs to change it.
type Details struct {
	Roster
	Domain string `json:"domain"`
	Direct bool   `json:"direct"`
}

// Repair lists the differences that were found between the appliance and the KMS.
type Repair struct {
	Removed []string `json:"removed" nullable:"false" doc:"Members that the KMS does not have."`
	Changed []string `json:"changed" nullable:"false" doc:"Members that now have their role at the KMS."`
	Missing []string `json:"missing" nullable:"false" doc:"Members at the KMS only. A moderator's client adds them when it opens the space."`
}

// Administration manages spaces without their content. No operation adds a member.
type Administration struct{ Spaces Spaces }

// List returns the spaces of an organization whose IDs follow after, and that have all of members.
// A suspended membership counts.
func (a Administration) List(ctx context.Context, domain, after string, members []string, limit int) (out Summaries, err error) {
	query, args := listSummaries, []any{domain, after}
	if members = slices.Compact(slices.Sorted(slices.Values(members))); len(members) > 0 {
		list := " " + strings.Join(members, " ") + " "
		query, args = listSummariesWith, append(args, members[0], len(members), list, list)
	}
	err = a.Spaces.cfg.Database.View(ctx, func(tx *store.Tx) error {
		found, err := store.All(tx, query, append(args, limit+1), scanSummary)
		out = Summaries{append([]Summary{}, found[:min(limit, len(found))]...), len(found) > limit}
		for i, s := range out.Spaces {
			var moderators []string
			if s.Kind == wire.Group && err == nil {
				moderators, err = store.All(tx, listModerators, []any{s.ID}, scanText)
			}
			out.Spaces[i].Moderators = append([]string{}, moderators...)
		}
		return err
	})
	return out, err
}

func scanSummary(row store.Row) (s Summary, err error) {
	var direct bool
	var updated int64
	err = row.Scan(&s.ID, &s.Domain, &direct, &s.Moderated, &s.Archived, &s.Members, &updated)
	if s.Kind, s.Updated = wire.Group, store.Time(updated); direct {
		s.Kind = wire.Direct
	}
	return s, err
}

func readAssignments(tx *store.Tx, space string) ([]Assignment, error) {
	members, err := store.All(tx, listAssignments, []any{space}, func(row store.Row) (m Assignment, err error) {
		err = row.Scan(&m.Account, &m.Role, &m.Acting)
		return m, err
	})
	return append([]Assignment{}, members...), err
}

// ListMembers returns the members of a space, moderators first.
func (a Administration) ListMembers(ctx context.Context, id string) (out Details, err error) {
	err = a.Spaces.cfg.Database.View(ctx, func(tx *store.Tx) (err error) {
		if err = tx.One(getRosterState, []any{id}, &out.Domain, &out.Direct, &out.Epoch); errors.Is(err, store.ErrNone) {
			return wire.Errorf(wire.CodeNotFound, "no such space")
		} else if err == nil {
			out.Members, err = readAssignments(tx, id)
		}
		return err
	})
	return out, err
}

// SetArchived makes the messages and the title of a space read-only, or writable again.
func (a Administration) SetArchived(ctx context.Context, id string, archived bool) error {
	return a.Spaces.Maintain(ctx, id, func(e Editor) error {
		if changed, err := e.t.Exec(setArchived, archived, id, archived); err != nil || changed == 0 {
			return err
		}
		return e.startEpoch() // clients order the states of a space by their epochs
	})
}

// AppointModerator repeats an appointment that has been made at the KMS.
func (a Administration) AppointModerator(ctx context.Context, id, account string) error {
	return a.Spaces.Maintain(ctx, id, func(e Editor) error {
		rules := membership.Space{Domain: e.t.space.Domain, Fixed: e.t.space.Kind == wire.Direct}
		if err := rules.CheckAppointment(account); err != nil {
			return wire.Errorf(wire.CodeBadRequest, "%v", err)
		}
		switch changed, err := e.t.Exec(assignRole, wire.Moderator, false, id, account); {
		case err != nil:
			return err
		case changed == 0:
			return wire.Errorf(wire.CodeNotFound, "%s is not a member of the space", account)
		}
		if err := keepActingModerator(e.t.Tx, id); err != nil {
			return err
		}
		return e.startEpoch()
	})
}

// Repair aligns the members of a group with those of the KMS, which were read after the epoch.
func (a Administration) Repair(ctx context.Context, id string, kms Roster) (out Repair, err error) {
	err = a.Spaces.Maintain(ctx, id, func(e Editor) error {
		t := e.t
		stored, err := readAssignments(t.Tx, id)
		switch {
		case err != nil:
			return err
		case t.space.Kind == wire.Direct:
			return wire.Errorf(wire.CodeBadRequest, "%v", membership.ErrFixed)
		case kms.Epoch != t.space.Epoch:
			return wire.Errorf(wire.CodeStaleEpoch, "the members have changed: repeat the repair")
		}
		unmatched := map[string]Assignment{}
		for _, m := range kms.Members {
			unmatched[m.Account] = m
		}
		out = Repair{[]string{}, []string{}, []string{}}
		for _, m := range stored {
			if wanted, found := unmatched[m.Account]; !found {
				out.Removed = append(out.Removed, m.Account)
				if _, err = t.Exec(deleteMember, id, m.Account); err == nil {
					err = revokeTickets(t.Tx, id)
				}
			} else if wanted != m {
				out.Changed = append(out.Changed, m.Account)
				_, err = t.Exec(assignRole, wanted.Role, wanted.Acting, id, m.Account)
			}
			if err != nil {
				return err
			}
			delete(unmatched, m.Account)
		}
		if out.Missing = append(out.Missing, slices.Sorted(maps.Keys(unmatched))...); len(out.Removed)+len(out.Changed) == 0 {
			return nil
		}
		if err := keepActingModerator(t.Tx, id); err != nil {
			return err
		}
		if err := e.startEpoch(out.Removed...); err != nil {
			return err
		}
		return t.appendNoticeFrom(wire.NameUnknownSender(t.space.Domain), wire.Left, out.Removed)
	})
	return out, err
}

// checkArchived refuses a change of the messages or the title of an archived space.
func checkArchived(space wire.Space) error {
	if space.Archived {
		return wire.Errorf(wire.CodeArchived, "an administrator has archived this space")
	}
	return nil
}
