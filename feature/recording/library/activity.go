package library

import (
	"context"

	"github.com/sotto-edge/sotto/control/activity"
	"github.com/sotto-edge/sotto/control/refusals"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// NewAudit returns a Config.Audit that writes to the activity log.
func NewAudit(log *activity.Log) func(Event) {
	return func(e Event) {
		entry := activity.Entry{Kind: activity.Meeting, Event: e.Name, Reason: e.Detail, Actor: e.Actor, Room: e.Room, Object: e.Recording}
		if e.Remote != "" {
			entry.Source = refusals.FormatSource(e.Remote)
		}
		if e.Actor == "" {
			entry.Kind = activity.Admin
		}
		if e.Refused {
			entry.Outcome = activity.Refused
		}
		log.Add(entry)
	}
}

// LoggedAccounts implements Accounts with the activity log. A manifest names only the participant
// that started the recording, and the log has the account with which that participant joined.
type LoggedAccounts struct {
	Log         *activity.Log
	IsUnderHold func(tx *store.Tx, account string) (bool, error)
}

// FindAccount implements Accounts.
func (a LoggedAccounts) FindAccount(ctx context.Context, room, participant string) (string, error) {
	rows, err := a.Log.Rows(ctx, activity.Query{Room: room, Event: "participant.joined", Object: participant, Limit: 1})
	if len(rows) == 0 || rows[0].Actor == participant { // a guest
		return "", err
	}
	return rows[0].Actor, err
}

// IsHeld implements Accounts.
func (a LoggedAccounts) IsHeld(tx *store.Tx, account string) (bool, error) {
	return a.IsUnderHold(tx, account)
}
