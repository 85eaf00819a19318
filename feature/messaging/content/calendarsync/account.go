package calendarsync

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/envelope"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/calendar"
	"github.com/sotto-edge/sotto/feature/messaging/content"
)

const (
	accountTimeout = 2 * time.Minute
	// recheckInterval is the longest time between passes. It is also the pause after a failure that only
	// the user can repair, so that an outdated password does not lock the user's account.
	recheckInterval = time.Hour
)

// connection is the plaintext of wire.CalendarConnection.
type connection struct {
	credentials
	ID        string   `json:"id"`
	Calendar  string   `json:"calendar"`  // path
	Addresses []string `json:"addresses"` // of the user as an organizer
	TimeZone  string   `json:"timeZone"`  // of all-day events and floating times
}

// accountSync decides when an account's calendar needs a pass.
type accountSync struct {
	connector *connector
	account   string

	// Until due, nothing is done for the connection with the digest paused, or while the digest of both
	// sides is settled.
	due             time.Time
	paused, settled string
}

func digestValues(values ...any) string {
	hash := sha256.New()
	_ = json.NewEncoder(hash).Encode(values) // they were decoded from JSON
	return base64.RawURLEncoding.EncodeToString(hash.Sum(nil)[:9])
}

func (a *accountSync) syncCalendar(ctx context.Context) (err error) {
	env := a.connector.env
	snapshot, err := calendar.ReadSnapshot.Call(ctx, env.Core, calendar.SnapshotRequest{Account: a.account})
	if err != nil || snapshot.Connection == nil {
		return err
	}
	p := &pass{env: env, account: a.account, stored: *snapshot.Connection, snapshot: snapshot, now: time.Now()}
	if p.now.After(a.due) {
		a.paused, a.settled = "", ""
	} else if a.paused == digestValues(p.stored.Content) {
		return nil
	}
	defer func() {
		if state := describeState(err); state == stateUnavailable || state == stateNoCalendar { // a proxy answers 404 during maintenance
			a.settled = ""
		} else if state != stateOK {
			a.paused, a.due = digestValues(p.stored.Content), p.now.Add(recheckInterval)
		}
	}()
	if err := p.openContent(ctx, envelope.ForCalendarConnection, "", p.stored.Content, &p.connection); err != nil {
		return err
	}
	if err := p.openContent(ctx, envelope.ForCalendarReport, "", wire.Sealed{Key: p.stored.Content.Key, Data: p.stored.Report}, &p.report); err != nil && !errors.Is(err, content.ErrUnreadable) {
		return err
	}
	previous, reported := digestValues(p.report), p.report.Notices
	if err = a.runPassIfNeeded(ctx, p); err != nil {
		p.stats.Failures++
	}
	for _, n := range p.report.Notices {
		if !slices.Contains(reported, n) {
			p.stats.Refused++
		}
	}
	p.report.Connection, p.report.State = p.connection.ID, describeState(err)
	return cmp.Or(err, p.saveReport(ctx, previous))
}

func (a *accountSync) runPassIfNeeded(ctx context.Context, p *pass) (err error) {
	ctx, cancel := context.WithTimeout(ctx, accountTimeout)
	defer cancel()
	if p.client, err = a.connector.newClient(p.connection.credentials); err != nil {
		return err
	}
	version, err := p.client.ReadVersion(ctx, p.connection.Calendar)
	state := digestValues(version, p.stored.Content, p.snapshot.Meetings, p.snapshot.Agendas, p.snapshot.Reservations)
	if err != nil || version != "" && state == a.settled {
		return err
	}
	p.due = p.now.Add(recheckInterval)
	if err := p.reconcileCalendar(ctx); err != nil {
		return err
	}
	a.settled, a.due = state, p.due
	return nil
}
