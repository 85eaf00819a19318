package retention

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

var countOlder = Domain.Query(`SELECT count(*) FROM msg_message WHERE space = ? AND created < ? AND key_uri <> ''`)

// Loss is what a change of retention periods deletes. It disregards legal holds, which it would reveal.
type Loss struct {
	Messages int64 `json:"messages" doc:"Messages that are older than a period which becomes shorter, including those under a legal hold."`
}

// Proposal has new values for the Policy and the SpaceLimits.
type Proposal struct {
	Days    int `query:"days" minimum:"-1" maximum:"36500" default:"-1" doc:"-1: unchanged."`
	MinDays int `query:"minDays" minimum:"-1" maximum:"36500" default:"-1" doc:"-1: unchanged."`
	MaxDays int `query:"maxDays" minimum:"-1" maximum:"36500" default:"-1" doc:"-1: unchanged."`
}

// addSpace counts the messages of a space if its period becomes shorter.
func (l *Loss) addSpace(tx *store.Tx, space string, oldDays, newDays int) error {
	if cmp.Or(newDays, forever) >= cmp.Or(oldDays, forever) {
		return nil
	}
	var count int64
	cutoff, _ := computeBounds(newDays, time.Now())
	err := tx.One(countOlder, []any{space, cutoff}, &count)
	l.Messages += count
	return err
}

// PreviewRules counts what new settings of an organization would delete.
func PreviewRules(ctx context.Context, db spaces.Database, domain string, p Proposal) (loss Loss, err error) {
	var before, after Rules
	if err := db.View(ctx, func(tx *store.Tx) error {
		policy, policyErr := Settings.Read(tx, domain)
		limits, err := LimitSettings.Read(tx, domain)
		before = newRules(policy, limits)
		for field, days := range map[*int]int{&policy.Days: p.Days, &limits.MinDays: p.MinDays, &limits.MaxDays: p.MaxDays} {
			if days >= 0 {
				*field = days
			}
		}
		after = newRules(policy, limits)
		return errors.Join(policyErr, err)
	}); err != nil {
		return loss, err
	}
	err = visitSpaces(ctx, db, func(space spaceSummary) error {
		if space.domain != domain {
			return nil
		}
		counted := loss
		return db.View(ctx, func(tx *store.Tx) error {
			loss = counted // the transaction may be repeated
			return loss.addSpace(tx, space.id, before.resolveDays(space.chosenDays), after.resolveDays(space.chosenDays))
		})
	})
	return loss, err
}

// Preview counts what a moderator's choice would delete.
func (p Periods) Preview(ctx context.Context, actor, id string, days int) (loss Loss, err error) {
	var space wire.Space
	if space, err = p.Spaces.Get(ctx, actor, id); err != nil {
		return loss, err
	}
	err = p.Database.View(ctx, func(tx *store.Tx) error {
		if err := checkModerator(tx, space, actor); err != nil {
			return err
		}
		rules, err := ReadRules(tx, space.Domain)
		if err != nil {
			return err
		}
		current, err := rules.ReadPeriod(tx, id, space.Kind)
		if loss = (Loss{}); err != nil {
			return err
		}
		return loss.addSpace(tx, id, current.Days, rules.resolveDays(days))
	})
	return loss, err
}
