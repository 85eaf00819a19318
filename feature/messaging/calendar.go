package messaging

import (
	"strings"

	"github.com/sotto-edge/sotto/feature/messaging/calendar"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/auth"
)

// OpenCalendar serves the meetings of spaces, and the calendar connector. Call it before the node serves.
func (m *Messaging) OpenCalendar(organizers *auth.Accounts, schedule signaling.Calendar) *calendar.Service {
	s := calendar.New(calendar.Config{
		Database: m.cfg.Database, Domain: m.cfg.Settings.KMS.Domain, URL: strings.TrimRight(m.cfg.URL, "/"),
		Schedule: schedule, ActFor: organizers.ActFor, CheckLineage: m.cfg.Grants.Check,
	})
	s.Register(m.server, &m.content.Core)
	m.policy.eraser.Hooks = append(m.policy.eraser.Hooks, calendar.Forget)
	m.policy.preserver.Removers = append(m.policy.preserver.Removers, calendar.RemoveAgendas)
	obs.Expose(m.cfg.Metrics, "sotto_calendar_sync", s.ReadStats)
	return s
}
