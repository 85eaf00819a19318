package messaging

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/control/activity"
	"github.com/sotto-edge/sotto/feature/messaging/api"
	"github.com/sotto-edge/sotto/feature/messaging/compliance"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
)

const (
	dlpAlertEvent  = "dlp.alert"
	backlogTimeout = 2 * time.Second
)

// openJournal makes the journal of archives and DLP providers follow the changes of messages.
func openJournal(m *Messaging, service *spaces.Config) *compliance.Journal {
	journal := compliance.NewJournal(service.Database, m.cfg.Log)
	service.Observers = append(service.Observers, journal.Observe)
	m.policy.eraser.Hooks = append(m.policy.eraser.Hooks, journal.Erase)
	obs.Expose(m.cfg.Metrics, "sotto_messaging", func() (compliance.Backlog, error) {
		ctx, cancel := context.WithTimeout(context.Background(), backlogTimeout)
		defer cancel()
		return journal.MeasureBacklog(ctx)
	})
	m.AddTask("messaging journal", journal.Run)
	return journal
}

// registerCompliance serves the eDiscovery, archive, DLP and preview services and their users.
func registerCompliance(m *Messaging, editor spaces.Spaces, journal *compliance.Journal) {
	link, log := &m.content.Core, m.cfg.Activity
	alerts := &compliance.Alerts{Database: m.cfg.Database, Spaces: editor, Announce: m.announceDLPAlert}
	compliance.RegisterScan(link, m.cfg.Database)
	journal.Register(link)
	m.cfg.Dependencies.AddSource(newContentSource(m.content, journal, m.cfg.Settings.KMS.Domain))
	alerts.Register(link)
	m.files.RegisterLink(link, editor)
	m.files.RegisterPreviews(m.server)
	obs.Expose(m.cfg.Metrics, "sotto_messaging_dlp", func() (compliance.AlertStats, error) { return alerts.Stats(), nil })
	api.Register(m.server, api.Operation("list-alerts", http.MethodGet, "/alerts", "List the DLP alerts (compliance officers)"),
		func(ctx context.Context, officer string, in *struct {
			api.Paged
			After string `query:"after" pattern:"^[A-Za-z0-9]{0,32}$" doc:"ID of the last alert on the previous page."`
			Order string `query:"order" enum:"oldest,newest" default:"oldest"`
		},
		) (*api.Body[wire.Alerts], error) {
			return runAsComplianceOfficer(api.CallerOf(ctx), log, "list-alerts", "", func() (wire.Alerts, error) {
				if in.Order == "newest" {
					return alerts.ListNewest(ctx, wire.DomainOf(officer), in.After, in.Limit)
				}
				return alerts.List(ctx, wire.DomainOf(officer), in.After, in.Limit)
			})
		})
	api.Register(m.server, api.Operation("list-feeds", http.MethodGet, "/feeds", "List the archives and DLP providers (compliance officers)"),
		func(ctx context.Context, officer string, _ *struct{}) (*api.Body[wire.Feeds], error) {
			return runAsComplianceOfficer(api.CallerOf(ctx), log, "list-feeds", "", func() (wire.Feeds, error) { return journal.ListFeeds(ctx, wire.DomainOf(officer)) })
		})
}

func (m *Messaging) announceDLPAlert(alert wire.Alert) error {
	if err := m.cfg.SendWebhook("dlp:"+alert.Sender, dlpAlertEvent, alert.Time, alert); err != nil {
		return err
	}
	m.cfg.Activity.Add(activity.Entry{
		Kind: activity.Security, Event: dlpAlertEvent, Actor: alert.Sender, Object: fmt.Sprintf("%s/%d", alert.Space, alert.Sequence),
		Reason: fmt.Sprintf("%s by %s, rule %q", alert.Action, alert.Provider, alert.Rule),
	})
	return nil
}
