package features

import (
	"github.com/sotto-edge/sotto/feature/meetings/calendarfeed"
	"github.com/sotto-edge/sotto/signaling"
)

// openCalendars follows openMessaging, but feeds also work without messaging.
func (a *installation) openCalendars() {
	if a.identity == nil {
		return
	}
	cfg := calendarfeed.Config{URL: a.Settings.Server.URL, Seed: a.Seed, Grants: a.Access, Accounts: a.identity.Accounts, Log: a.Log, Metrics: a.Metrics}
	cfg.Calendar = signaling.Calendar{Schedule: a.Meetings.Schedule}
	if a.messaging != nil {
		cfg.ListMeetings = a.messaging.OpenCalendar(a.identity.Accounts, cfg.Calendar).ListForFeed
	}
	a.Add(calendarfeed.Open(cfg))
}
