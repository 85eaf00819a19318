package identitylink

import (
	"context"
	"net/http"
	"time"

	"github.com/sotto-edge/sotto/feature/identity/holdcheck"
	"github.com/sotto-edge/sotto/internal/net/rpc"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// The limits of the time between two requests for hold checks.
const (
	minHoldInterval = 250 * time.Millisecond
	maxHoldInterval = time.Minute
)

// Holds reads the appliance's legal holds.
type Holds struct {
	View   func(context.Context, func(*store.Tx) error) error
	IsHeld func(tx *store.Tx, account string) (bool, error)
}

// AnswerHoldChecks reports legal holds to the identity service, which asks before it erases the name
// of an account. It runs until the context ends.
func (l *Link) AnswerHoldChecks(ctx context.Context, holds Holds) error {
	for {
		changed := l.Follower.Statuses().Changed()
		_ = l.answerOpenChecks(ctx, holds) // the service reports a missing answer, and erases nothing
		if !run.Sleep(ctx, minHoldInterval) {
			return nil
		}
		select {
		case <-changed:
		case <-time.After(maxHoldInterval):
		case <-ctx.Done():
			return nil
		}
	}
}

func (l *Link) answerOpenChecks(ctx context.Context, holds Holds) error {
	identity := rpc.Client{Send: l.Feed.Do, Timeout: lookupTimeout, MaxResponseBytes: 32 << 10}
	var answers holdcheck.HoldAnswers
	for {
		var open holdcheck.HoldChecks
		if err := identity.Call(ctx, http.MethodPost, "http://identity"+holdcheck.Path+holdcheck.GuestsQuery, answers, &open); err != nil || len(open.Accounts) == 0 {
			return err
		}
		answers.Held = map[string]bool{}
		if err := holds.View(ctx, func(tx *store.Tx) (err error) {
			for check, account := range open.Accounts {
				if answers.Held[check], err = holds.IsHeld(tx, account); err != nil {
					return err
				}
			}
			return nil
		}); err != nil {
			return err
		}
	}
}

// CountAuditRecords returns the number of the identity service's audit records from before a time.
func (l *Link) CountAuditRecords(ctx context.Context, before time.Time) (int64, error) {
	var count holdcheck.AuditCount
	identity := rpc.Client{Send: l.Feed.Do, Timeout: lookupTimeout, MaxResponseBytes: 4 << 10}
	err := identity.Call(ctx, http.MethodGet, "http://identity"+holdcheck.AuditCountPath+"?before="+before.UTC().Format(time.RFC3339), nil, &count)
	return count.Records, err
}
