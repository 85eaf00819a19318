package mail

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"golang.org/x/time/rate"

	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/mail/alerts"
	"github.com/sotto-edge/sotto/feature/identity/mail/message"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// failureDelay is how long mail fails before that is a health finding.
const failureDelay = time.Minute

var (
	getTracker  = core.Domain.Query(`SELECT tracker FROM id_smtp_alerts WHERE organisation = ?`)
	dropTracker = core.Domain.Query(`DELETE FROM id_smtp_alerts WHERE organisation = ?`)
	putTracker  = core.Domain.Query(`INSERT INTO id_smtp_alerts (organisation, tracker) VALUES (?, ?) ON CONFLICT (organisation) DO UPDATE SET tracker = excluded.tracker`)
)

// alertMailer mails the health findings that appliances report to the first organization.
type alertMailer struct {
	core  *core.Core
	queue *queue

	// These serve while the database is unavailable.
	lastSettings atomic.Pointer[mailSettings]
	directLimit  *rate.Limiter
}

func newAlertMailer(q *queue) *alertMailer {
	return &alertMailer{core: q.core, queue: q, directLimit: rate.NewLimiter(rate.Every(time.Hour/alerts.MaxPerHour), alerts.MaxPerHour)}
}

func (s *alertMailer) register(api huma.API) {
	huma.Register(api, route.Describe("report-health", http.MethodPost, alerts.ReportPath, "Report the health findings of a node (the appliance)", route.Needs{}, 200, 403),
		func(ctx context.Context, in *route.Body[alerts.HealthReport]) (*route.Body[alerts.MailReport], error) {
			return route.Respond(s.acceptReport(ctx, core.CallerOf(ctx), in.Body))
		})
	huma.Register(api, route.Describe("mail-alerts", http.MethodPost, alerts.DigestPath, "Send alerts without the database (the appliance)", route.Needs{}, 204, 403, 409, 429),
		func(ctx context.Context, in *route.Body[alerts.AlertDigest]) (*route.Empty, error) {
			return nil, s.sendDigest(ctx, core.CallerOf(ctx), in.Body)
		})
}

func (s *alertMailer) acceptReport(ctx context.Context, c *core.Caller, in alerts.HealthReport) (out alerts.MailReport, err error) {
	if err := requireAppliance(c); err != nil {
		return out, err
	}
	if out, err = core.Read(ctx, s.core, s.readReport); err != nil || out.Route == nil {
		return out, err
	}
	defer s.queue.changed.Ring()
	err = s.core.Update(ctx, func(tx *store.Tx) error { return s.trackFindings(tx, in, &out) })
	return out, s.core.ReportError(ctx, err)
}

func (s *alertMailer) readReport(tx *store.Tx) (out alerts.MailReport, err error) {
	q := s.queue
	out.Stats = alerts.MailStats{Sent: q.sent.Load(), Failures: q.failures.Load(), Dropped: q.dropped.Load(), Limited: q.limited.Load()}
	enabled, enabledErr := q.settings.isEnabled(tx)
	settings, err := q.settings.read(tx, s.core.Name)
	status, statusErr := readStatus(tx, s.core.Name)
	if err := cmp.Or(err, statusErr, enabledErr, tx.One(countQueued, []any{""}, &out.Stats.Queued)); err != nil {
		return out, err
	}
	s.lastSettings.Store(settings)
	out.Enabled, out.Pending, out.Route = enabled, out.Stats.Queued > 0, s.describeRoute(settings)
	if settings == nil {
		return out, nil
	}
	if status.lastSent != 0 {
		out.LastSent = store.Time(status.lastSent)
	}
	if _, err := q.settings.loadFiles(settings.Server); err != nil {
		out.Failure = describeFailure(err)
	} else if s.core.Now().Sub(store.Time(status.failingSince)) >= failureDelay {
		out.Failure = status.failure
	}
	return out, nil
}

// describeRoute returns nil if no alerts are sent.
func (s *alertMailer) describeRoute(settings *mailSettings) *alerts.AlertRoute {
	if settings == nil || len(settings.AlertsTo) == 0 {
		return nil
	}
	server := settings.Server
	server.Username, server.Password = "", ""
	return &alerts.AlertRoute{Server: server, From: settings.From, Language: settings.Language, To: settings.AlertsTo}
}

func (s *alertMailer) trackFindings(tx *store.Tx, in alerts.HealthReport, out *alerts.MailReport) error {
	var tracker alerts.Tracker
	before, now := "{}", s.core.Now()
	if err := tx.One(getTracker, []any{s.core.Name}, &before); err != nil && !errors.Is(err, store.ErrNone) {
		return err
	}
	if err := core.DecodeJSON(before, &tracker); err != nil {
		return err
	}
	tracker.Update(in, now)
	out.Pending = out.Pending || tracker.HasPending()
	if err := tracker.Flush(now, func(digest alerts.AlertDigest) error {
		for _, m := range digest.Compose(*out.Route, now) {
			if err := s.queue.add(tx, envelope{organisation: s.core.Name}, m); err != nil {
				return err
			}
		}
		return nil
	}); err != nil && !isLimited(err) {
		return err
	}
	after, err := core.EncodeJSON(tracker)
	if err == nil && after != before {
		_, err = tx.Exec(putTracker, s.core.Name, after)
	}
	return err
}

func (s *alertMailer) sendDigest(ctx context.Context, c *core.Caller, digest alerts.AlertDigest) error {
	if err := requireAppliance(c); err != nil {
		return err
	}
	settings := s.lastSettings.Load()
	to := s.describeRoute(settings)
	switch {
	case to == nil:
		return errNotConfigured()
	case !s.directLimit.Allow():
		return s.queue.refuseExcess("alerts")
	}
	return s.queue.sendDirectly(ctx, settings.Server, message.Sender{Address: to.From, Name: s.core.Name, ServerURL: settings.LinkURL}, digest.Compose(*to, s.core.Now())...)
}
