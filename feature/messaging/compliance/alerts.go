package compliance

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	alertLifetime = 365 * 24 * time.Hour
	alertColumns  = `id, created, space, sequence, revision, sender, provider, verdict, rule, announced`
	whereAlert    = ` WHERE space = ? AND sequence = ? AND revision = ? AND provider = ?`
)

var (
	getAlert      = Domain.Query(`SELECT ` + alertColumns + ` FROM msg_alert` + whereAlert)
	listAlerts    = Domain.Query(`SELECT ` + alertColumns + ` FROM msg_alert WHERE domain = ? AND id > ? ORDER BY id LIMIT ?`)
	newestAlerts  = Domain.Query(`SELECT ` + alertColumns + ` FROM msg_alert WHERE domain = ? AND id < ? ORDER BY id DESC LIMIT ?`)
	insertAlert   = Domain.Query(`INSERT INTO msg_alert (domain, ` + alertColumns + `) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, FALSE)`)
	markAnnounced = Domain.Query(`UPDATE msg_alert SET announced = TRUE` + whereAlert)
	pruneAlerts   = Domain.Query(`DELETE FROM msg_alert WHERE domain = ? AND id < ?`)
)

// ApplyVerdict takes an alert without its ID and time. It stores and announces the alert, and deletes
// the message if the action says so and the message is still at that revision.
const ApplyVerdict contentlink.Procedure[wire.Alert, struct{}] = "compliance/verdict"

// Alerts applies the verdicts of DLP providers. Set its fields before the first call.
type Alerts struct {
	Database spaces.Database
	Spaces   spaces.Spaces
	// Announce passes an alert on. After an error, the DLP service repeats the verdict.
	Announce func(wire.Alert) error

	flagged, deleted atomic.Int64
}

// AlertStats counts since the start.
type AlertStats struct {
	Flagged int64 `metric:"flag_verdicts_total" help:"DLP verdicts that flagged a message."`
	Deleted int64 `metric:"delete_verdicts_total" help:"DLP verdicts that deleted a message."`
}

// Stats returns the counters.
func (a *Alerts) Stats() AlertStats { return AlertStats{a.flagged.Load(), a.deleted.Load()} }

// Register serves ApplyVerdict.
func (a *Alerts) Register(router *contentlink.Router) {
	ApplyVerdict.Handle(router, func(ctx context.Context, verdict wire.Alert) (struct{}, error) {
		return struct{}{}, a.apply(ctx, verdict)
	})
}

type storedAlert struct {
	wire.Alert
	announced bool
}

func scanAlert(row store.Row) (a storedAlert, err error) {
	var created int64
	err = row.Scan(&a.ID, &created, &a.Space, &a.Sequence, &a.Revision, &a.Sender, &a.Provider, &a.Action, &a.Rule, &a.announced)
	a.Time = store.Time(created)
	return a, err
}

func formatIDPrefix(t time.Time) string { return fmt.Sprintf("%014x", store.Micros(t)) }

func (a *Alerts) apply(ctx context.Context, v wire.Alert) error {
	if v.Action != wire.ActionFlag && v.Action != wire.ActionDelete || !wire.IsAccount(v.Sender) || !wire.IsLabel(v.Provider) || v.Rule != "" && !wire.IsLabel(v.Rule) {
		return wire.Errorf(wire.CodeBadRequest, "malformed verdict")
	}
	key := []any{v.Space, v.Sequence, v.Revision, v.Provider}
	var stored storedAlert
	if err := a.Spaces.Maintain(ctx, v.Space, func(e spaces.Editor) error {
		found, err := store.All(e.Tx(), getAlert, key, scanAlert)
		if len(found) > 0 {
			stored = found[0]
		} else if err == nil {
			stored.Alert, err = enforceVerdict(e, v)
		}
		return err
	}); err != nil || stored.announced {
		return err
	}
	if err := a.Announce(stored.Alert); err != nil {
		return err
	}
	if stored.Action == wire.ActionDelete {
		a.deleted.Add(1)
	} else {
		a.flagged.Add(1)
	}
	return a.Database.Update(ctx, func(tx *store.Tx) error {
		_, err := tx.Exec(markAnnounced, key...)
		return err
	})
}

func enforceVerdict(e spaces.Editor, v wire.Alert) (wire.Alert, error) {
	tx, domain := e.Tx(), e.Space().Domain
	provider := Subscription{Domain: domain, Service: wire.DLPService, Name: v.Provider}
	if err := tx.One(getSubscriber, []any{provider.CursorName()}, new(int64)); errors.Is(err, store.ErrNone) {
		return v, wire.Errorf(wire.CodeForbidden, "the organization has no such DLP provider")
	} else if err != nil {
		return v, err
	}
	v.Time = store.Time(store.Micros(time.Now()))
	v.ID = formatIDPrefix(v.Time) + rand.Text()[:10]
	now, err := tx.RetentionTime(time.Now())
	if err != nil {
		return v, err
	}
	if _, err := tx.Exec(pruneAlerts, domain, formatIDPrefix(now.Add(-alertLifetime))); err != nil {
		return v, err
	}
	_, err = tx.Exec(insertAlert, domain, v.ID, store.Micros(v.Time), v.Space, v.Sequence, v.Revision, v.Sender, v.Provider, v.Action, v.Rule)
	if err != nil || v.Action != wire.ActionDelete {
		return v, err
	}
	switch m, err := spaces.ReadMessage(tx, v.Space, v.Sequence); {
	case contentlink.HasCode(err, wire.CodeNotFound): // it has expired
		return v, nil
	case err != nil || m.Revision != v.Revision: // the later revision gets its own verdict
		return v, err
	default:
		return v, e.DeleteByRule(m)
	}
}

// List returns the alerts of an organization whose IDs follow the given one.
func (a *Alerts) List(ctx context.Context, domain, after string, limit int) (wire.Alerts, error) {
	return a.readPage(ctx, listAlerts, domain, after, limit)
}

// ListNewest is List in reverse order.
func (a *Alerts) ListNewest(ctx context.Context, domain, before string, limit int) (wire.Alerts, error) {
	const afterAllIDs = "zzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzz"
	return a.readPage(ctx, newestAlerts, domain, cmp.Or(before, afterAllIDs), limit)
}

func (a *Alerts) readPage(ctx context.Context, query store.Query, domain, cursor string, limit int) (page wire.Alerts, err error) {
	err = a.Database.View(ctx, func(tx *store.Tx) error {
		found, err := store.All(tx, query, []any{domain, cursor, limit + 1}, scanAlert)
		page = wire.Alerts{Alerts: []wire.Alert{}, More: len(found) > limit}
		for _, stored := range found[:min(limit, len(found))] {
			page.Alerts = append(page.Alerts, stored.Alert)
		}
		return err
	})
	return page, err
}
