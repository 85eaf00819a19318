package signaling

import (
	"context"
	"strings"

	"github.com/sotto-edge/sotto/signaling/internal/removal"
	"github.com/sotto-edge/sotto/signaling/internal/rules"
	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// The moderation action quiet adds to the rules until unquiet or the end of the meeting.

// findQuiet returns what quiet forbids one person, apart from a quiet for everyone.
func (rr *roomRules) findQuiet(p *Principal) rules.Set {
	return rr.findOverride(removal.QuietPrefix + identifyForRules(p)).Impose
}

// planUnquiet returns the overrides that take some rules out of a person's quiet.
func (rr *roomRules) planUnquiet(p *Principal, ended rules.Set) map[string]rules.Change {
	return map[string]rules.Change{removal.QuietPrefix + identifyForRules(p): {Impose: rr.findQuiet(p) &^ ended}}
}

func (rr *roomRules) setQuietForPerson(p *Principal, isQuiet bool) {
	person := identifyForRules(p)
	if isQuiet {
		rr.storeOverrides(map[string]rules.Change{removal.QuietPrefix + person: {Impose: rules.Quiet}})
		return
	}
	own, changes := rr.findOverride(person), rr.planUnquiet(p, rules.Quiet)
	onlyByQuiet := rr.findOverride(removal.QuietEveryone).Impose &^ (rr.room.admission.policy.Rules | own.Impose)
	changes[person] = own.Extend(rules.Change{Lift: rules.Chat | onlyByQuiet}, rr.findBinding(p))
	rr.storeOverrides(changes)
}

func (rr *roomRules) setQuietForEveryone(isQuiet bool) {
	if isQuiet {
		rr.editOverrides(func(_ string, own rules.Change) rules.Change {
			own.Lift &^= rules.Quiet
			return own
		})
		rr.replaceOverrides(map[string]rules.Change{removal.QuietEveryone: {Impose: rules.Quiet}})
		return
	}
	ended := rules.Quiet &^ rr.room.admission.policy.Rules
	rr.editOverrides(func(key string, own rules.Change) rules.Change {
		if strings.HasPrefix(key, removal.QuietPrefix) {
			return rules.Change{}
		}
		own.Lift &^= ended
		return own
	})
}

// changeQuiet applies quiet or unquiet to a participant, or to everyone if the target is nil.
func (rr *roomRules) changeQuiet(ctx context.Context, op *roomgate.Operation, target *Session, isQuiet bool, by string) *wire.Error {
	if target == nil {
		return rr.changeForEveryone(ctx, op, by, func() { rr.setQuietForEveryone(isQuiet) })
	}
	rr.room.mu.Lock()
	rr.setQuietForPerson(&target.principal, isQuiet)
	rr.room.mu.Unlock()
	return rr.enforce(ctx, op, by)
}
