package retention

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/settings"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// forever stands for a period of 0 days in comparisons.
const forever = math.MaxInt

var (
	getChoice = Domain.Query(`SELECT days, changed_by, changed FROM msg_space_retention WHERE space = ?`)
	putChoice = Domain.Query(`INSERT INTO msg_space_retention (space, days, changed_by, changed) VALUES (?, ?, ?, ?)
		ON CONFLICT (space) DO UPDATE SET days = excluded.days, changed_by = excluded.changed_by, changed = excluded.changed`)
	clearModerator = Domain.Query(`UPDATE msg_space_retention SET changed_by = '' WHERE changed_by = ?`)
)

// SpaceLimits bounds the periods that moderators can choose. The zero value leaves them no choice.
type SpaceLimits struct {
	MinDays int `json:"minDays" doc:"Shortest period that a moderator can choose; 0 means the organization's period."`
	MaxDays int `json:"maxDays" doc:"Longest period that a moderator can choose, up to 36500; 0 means the organization's period."`
}

// LimitSettings stores the SpaceLimits. They are a section of their own, so that a program that
// replaces the Policy does not reset them.
var LimitSettings = settings.Section[SpaceLimits]{
	Name: "space-retention", Summary: "the limits of the spaces' own retention periods",
	Default: func() SpaceLimits { return SpaceLimits{} },
	Validate: func(l *SpaceLimits) error {
		switch {
		case min(l.MinDays, l.MaxDays) < 0 || max(l.MinDays, l.MaxDays) > maxDays:
			return fmt.Errorf("minDays and maxDays: want 1 to %d, or 0 for the organization's period", maxDays)
		case l.MaxDays > 0 && l.MinDays > l.MaxDays:
			return fmt.Errorf("minDays (%d) is greater than maxDays (%d)", l.MinDays, l.MaxDays)
		}
		return nil
	},
}

// Rules are an organization's period and the range in which its moderators can choose another.
type Rules struct {
	days              int
	shortest, longest int // 0: no choice
}

// ReadRules returns the rules of an organization.
func ReadRules(tx *store.Tx, domain string) (Rules, error) {
	policy, err := Settings.Read(tx, domain)
	if err != nil {
		return Rules{}, err
	}
	limits, err := LimitSettings.Read(tx, domain)
	return newRules(policy, limits), err
}

func newRules(policy Policy, limits SpaceLimits) Rules {
	shortest, longest := cmp.Or(limits.MinDays, policy.Days, forever), cmp.Or(limits.MaxDays, policy.Days, maxDays)
	if limits == (SpaceLimits{}) || shortest > longest {
		return Rules{days: policy.Days}
	}
	return Rules{policy.Days, shortest, longest}
}

// resolveDays returns the period that applies to a choice, which may predate the present limits.
func (r Rules) resolveDays(chosen int) int {
	if chosen == 0 || r.shortest == 0 {
		return r.days
	}
	return min(max(chosen, r.shortest), r.longest)
}

// ReadPeriod returns the retention period of one of the organization's spaces.
func (r Rules) ReadPeriod(tx *store.Tx, space, kind string) (wire.Retention, error) {
	period := wire.Retention{Days: r.days, DefaultDays: r.days}
	if r.shortest == 0 || kind == wire.Direct {
		return period, nil
	}
	period.MinDays, period.MaxDays = r.shortest, r.longest
	var chosen int
	var changed int64
	err := tx.One(getChoice, []any{space}, &chosen, &period.ChangedBy, &changed)
	if errors.Is(err, store.ErrNone) {
		return period, nil
	}
	period.Days, period.Custom, period.Changed = r.resolveDays(chosen), chosen > 0, store.Time(changed)
	return period, err
}

// Periods reads and changes the retention periods of spaces.
type Periods struct {
	Database spaces.Database
	Spaces   spaces.Spaces
}

// Attach sets the Retention of spaces that this installation hosts.
func (p Periods) Attach(ctx context.Context, list []wire.Space) error {
	return p.Database.View(ctx, func(tx *store.Tx) (err error) {
		rules := map[string]Rules{}
		for i, space := range list {
			if _, known := rules[space.Domain]; !known {
				if rules[space.Domain], err = ReadRules(tx, space.Domain); err != nil {
					return err
				}
			}
			period, err := rules[space.Domain].ReadPeriod(tx, space.ID, space.Kind)
			if err != nil {
				return err
			}
			list[i].Retention = &period
		}
		return nil
	})
}

// Set stores a moderator's choice and notifies the members. It also succeeds under a legal hold,
// which a refusal would reveal.
func (p Periods) Set(ctx context.Context, actor, id string, in wire.RetentionChange) error {
	return p.Spaces.Edit(ctx, actor, id, func(e spaces.Editor) error {
		tx, space := e.Tx(), e.Space()
		if err := checkModerator(tx, space, actor); err != nil {
			return err
		}
		rules, err := ReadRules(tx, space.Domain)
		if err != nil {
			return err
		}
		current, err := rules.ReadPeriod(tx, id, space.Kind)
		switch days := rules.resolveDays(in.Days); {
		case err != nil:
			return err
		case rules.shortest == 0:
			return wire.Errorf(wire.CodeForbidden, "%s does not let moderators change the retention period", space.Domain)
		case in.Days != 0 && in.Days != days:
			return wire.Errorf(wire.CodeForbidden, "%s allows a retention period of %d to %d days", space.Domain, rules.shortest, rules.longest)
		case in.Days == 0 && !current.Custom:
			return nil
		case cmp.Or(days, forever) < cmp.Or(current.Days, forever) && !in.ConfirmDeletion:
			return wire.Errorf(wire.CodeConflict, "this deletes the messages that are older than %d days; set confirmDeletion", days)
		}
		_, err = tx.Exec(putChoice, id, in.Days, actor, store.Micros(time.Now()))
		return err
	})
}

func checkModerator(tx *store.Tx, space wire.Space, actor string) error {
	switch acting, err := spaces.IsActingModerator(tx, space.ID, actor); {
	case err != nil:
		return err
	case space.Kind == wire.Direct:
		return wire.Errorf(wire.CodeBadRequest, "a direct space has the organization's retention period")
	case wire.IsBot(actor):
		return wire.Errorf(wire.CodeForbidden, "a bot cannot change the retention period")
	case space.Role != wire.Moderator || wire.DomainOf(actor) != space.Domain:
		return wire.Errorf(wire.CodeForbidden, "only a moderator from %s can change the retention period", space.Domain)
	case acting: // a temporary role must not delete the history
		return wire.Errorf(wire.CodeForbidden, "an acting moderator cannot change the retention period; ask an administrator")
	case space.Archived:
		return wire.Errorf(wire.CodeArchived, "the retention period of an archived space cannot be changed")
	}
	return nil
}

// ForgetModerator removes an erased account's name from the periods that it has chosen.
func ForgetModerator(tx *store.Tx, account string) error {
	_, err := tx.Exec(clearModerator, account)
	return err
}
