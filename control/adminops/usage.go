package adminops

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/adminaccess"
	"github.com/sotto-edge/sotto/control/httpapi"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/format/csvexport"
)

const (
	defaultReportDays = 30
	maxReportDays     = 731
	day               = 24 * time.Hour
)

// UsageReader returns the report for the UTC days from first to last, inclusive.
type UsageReader func(ctx context.Context, first, last time.Time) (UsageReport, error)

// UsageReport has a row for every day of the period.
type UsageReport struct {
	Days  []UsageDay `json:"days" nullable:"false"`
	Total Usage      `json:"total"`
}

// UsageDay is the usage of one day.
type UsageDay struct {
	Date string `json:"date" format:"date"`
	Usage
}

// Usage is the usage of all nodes in a period.
type Usage struct {
	Meetings           int64 `json:"meetings" doc:"Meetings that started."`
	MeetingMinutes     int64 `json:"meetingMinutes"`
	Participants       int64 `json:"participants" doc:"Joins, including those of guests and callers."`
	ParticipantMinutes int64 `json:"participantMinutes"`
	Calls              int64 `json:"calls" doc:"Answered telephone calls that ended."`
	CallMinutes        int64 `json:"callMinutes"`
	Messages           int64 `json:"messages" doc:"Messages posted in spaces."`
	ActiveUsers        int64 `json:"activeUsers" doc:"Distinct accounts that joined a meeting or posted a message in the period."`
	TURNBytes          int64 `json:"turnBytes" doc:"Bytes relayed in both directions."`
}

type usageQuery struct {
	From string `query:"from" format:"date" doc:"First day, in UTC; by default 29 days before the last."`
	To   string `query:"to" format:"date" doc:"Last day, in UTC; by default today. A report covers at most 731 days."`
}

func (h handlers) readUsage(ctx context.Context, q *usageQuery) (UsageReport, error) {
	last := time.Now().UTC().Truncate(day)
	if q.To != "" {
		last, _ = time.Parse(time.DateOnly, q.To) // the format has been validated
	}
	first := last.AddDate(0, 0, 1-defaultReportDays)
	if q.From != "" {
		first, _ = time.Parse(time.DateOnly, q.From)
	}
	if first.After(last) || last.Sub(first) >= maxReportDays*day {
		return UsageReport{}, problem.New(http.StatusUnprocessableEntity, fmt.Sprintf("the period from `from` to `to` must have 1 to %d days", maxReportDays), "")
	}
	return h.Usage(ctx, first, last)
}

func (h handlers) registerUsage() {
	register(h, h.Usage != nil, describe(adminaccess.ReportsRead, "get-usage", http.MethodGet, "/reports/usage", "Get usage and engagement by day"),
		func(ctx context.Context, in *usageQuery) (*body[UsageReport], error) {
			report, err := h.readUsage(ctx, in)
			return &body[UsageReport]{report}, err
		})
	register(h, h.Usage != nil, httpapi.DeclareMediaType("text/csv", describe(adminaccess.ReportsRead, "export-usage", http.MethodGet, "/reports/usage.csv", "Export usage and engagement by day as CSV (RFC 4180)")),
		func(ctx context.Context, in *usageQuery) (*huma.StreamResponse, error) {
			report, err := h.readUsage(ctx, in)
			return &huma.StreamResponse{Body: func(out huma.Context) {
				csvexport.SetHeaders(out.SetHeader, "usage.csv")
				w := csvexport.NewWriter(out.BodyWriter())
				w.WriteRow("date", "meetings", "meetingMinutes", "participants", "participantMinutes", "calls", "callMinutes", "messages", "activeUsers", "turnBytes")
				for _, d := range report.Days {
					w.WriteRow(d.Date, d.Meetings, d.MeetingMinutes, d.Participants, d.ParticipantMinutes, d.Calls, d.CallMinutes, d.Messages, d.ActiveUsers, d.TURNBytes)
				}
				_ = w.Flush() // the client may have disconnected
			}}, err
		})
}
