package appliance

import (
	"context"

	"github.com/sotto-edge/sotto/internal/feature/meetings/calendarfeed"
)

// openCalendars follows openMessaging, but feeds also work without messaging.
func (a *appliance) openCalendars(context.Context) error {
	if a.identity == nil {
		return nil
	}
	cfg := calendarfeed.Config{URL: a.cfg.Server.URL, Seed: a.core.seed, Grants: a.access, Accounts: a.identity.Accounts, Log: a.log, Metrics: a.metrics}
	if a.messaging != nil {
		cfg.ListMeetings = a.messaging.OpenCalendar(a.identity.Accounts).ListForFeed
	}
	a.add(calendarfeed.Open(cfg))
	return nil
}
