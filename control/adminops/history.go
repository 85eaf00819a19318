package adminops

import (
	"context"
	"net/http"
	"time"

	"github.com/sotto-edge/sotto/control/adminaccess"
)

// History reads the meetings that the caller's organization may see.
type History interface {
	ListMeetings(context.Context, adminaccess.Principal, HistoryQuery) (PastMeetings, error)
	GetMeeting(ctx context.Context, caller adminaccess.Principal, id string) (MeetingReport, error)
	GetSeries(ctx context.Context, caller adminaccess.Principal, meeting, participant string) (QualitySeries, error)
	GetSharing(context.Context) (QualitySharing, error)
}

// HistoryQuery selects meetings.
type HistoryQuery struct {
	Search string    `query:"search" maxLength:"300" doc:"Part of a participant's name or of the title; or an account ID, a meeting's ID, a room ID, a room reference or a meeting link."`
	Since  time.Time `query:"since" doc:"Only meetings that ran at or after this time."`
	Until  time.Time `query:"until" doc:"Only meetings that started before this time."`
	Issues bool      `query:"issues" doc:"Only meetings in which a participant had a network problem."`
	Cursor string    `query:"cursor" pattern:"^[0-9]{1,18}-[a-z0-9_]{1,32}$" doc:"The next of the previous page."`
	Limit  int       `query:"limit" minimum:"1" maximum:"200" default:"50"`
}

// PastMeetings is a page of meetings, newest first.
type PastMeetings struct {
	Meetings []PastMeeting `json:"meetings" nullable:"false"`
	Next     string        `json:"next,omitempty"`
	KeepDays int           `json:"keepDays" doc:"history.keep_days; 0: nothing is recorded."`
}

// PastMeeting is one use of a room.
type PastMeeting struct {
	ID           string    `json:"id"`
	Room         string    `json:"room"`
	Title        string    `json:"title,omitempty" doc:"Of a scheduled meeting."`
	Organization string    `json:"organization,omitempty"`
	StartedAt    time.Time `json:"startedAt"`
	LastSeenAt   time.Time `json:"lastSeenAt" doc:"The end, unless the meeting is running."`
	Running      bool      `json:"running"`
	Participants int       `json:"participants" doc:"Number of joins."`
	Affected     int       `json:"affected" doc:"Participants whose own connection had a problem."`
	Names        []string  `json:"names" nullable:"false" doc:"The first three participants."`
}

// MeetingReport is a meeting with its participants, in the order of joining.
type MeetingReport struct {
	Meeting      PastMeeting       `json:"meeting"`
	Participants []PastParticipant `json:"participants" nullable:"false" doc:"At most 10 000."`
}

// PastParticipant is a participant from join to leave.
type PastParticipant struct {
	ID      string      `json:"id"`
	Name    string      `json:"name" doc:"Empty once the account is erased."`
	Account string      `json:"account,omitempty"`
	Client  string      `json:"client,omitempty"`
	Paths   []MediaPath `json:"paths" nullable:"false"`
	SessionQuality
}

// SessionQuality is the part of a participant's record that identifies nobody. A partner receives all of it.
type SessionQuality struct {
	JoinedAt   time.Time        `json:"joinedAt"`
	LastSeenAt time.Time        `json:"lastSeenAt"`
	End        string           `json:"end,omitempty" doc:"leave, expired, removed, error, or lost if the node stopped. Empty: still present."`
	Rating     string           `json:"rating" enum:"good,fair,poor,unknown" doc:"Of the participant's own connection."`
	Findings   []QualityFinding `json:"findings" nullable:"false" doc:"Why quality was bad, longest first."`
	Mean       QualityValues    `json:"mean"`
}

// MediaPath is the node and the transport that carried a participant's media from a point in time.
type MediaPath struct {
	Since     time.Time `json:"since"`
	Node      string    `json:"node"`
	Transport string    `json:"transport" enum:"udp,tcp,turn"`
}

// QualityFinding is one cause of bad quality.
type QualityFinding struct {
	Cause   string  `json:"cause" enum:"unconnected,interrupted,uplinkLoss,downlinkLoss,latency,jitter,uplinkLimited,downlinkLimited,others"`
	Seconds int     `json:"seconds" doc:"How long it lasted in total."`
	Value   float64 `json:"value,omitempty" doc:"Mean during that time: a fraction of packets, or seconds."`
}

// QualityValues describes the network between a participant and its node. The uplink leads to the node.
type QualityValues struct {
	Score                 float64 `json:"score" doc:"Lowest score of the tracks sent or received, from 1 (bad) to 5; 0: not measured."`
	RoundTripSeconds      float64 `json:"roundTripSeconds"`
	UplinkJitterSeconds   float64 `json:"uplinkJitterSeconds"`
	DownlinkJitterSeconds float64 `json:"downlinkJitterSeconds" doc:"Includes the jitter of the sender's uplink."`
	UplinkLoss            float64 `json:"uplinkLoss" doc:"Fraction of packets, before retransmission."`
	DownlinkLoss          float64 `json:"downlinkLoss"`
	UplinkBitrate         int64   `json:"uplinkBitrate"`
	DownlinkBitrate       int64   `json:"downlinkBitrate"`
}

// QualitySeries is a participant's quality over time.
type QualitySeries struct {
	StepSeconds int            `json:"stepSeconds"`
	Points      []QualityPoint `json:"points" nullable:"false" doc:"One for each step from the join, at most 180."`
}

// QualityPoint has the mean bitrates of a step, and the worst of its other values.
type QualityPoint struct {
	At       time.Time `json:"at"`
	Measured bool      `json:"measured"`
	QualityValues
}

// QualitySharing is the state of the export to a partner.
type QualitySharing struct {
	Enabled   bool   `json:"enabled"`
	Host      string `json:"host,omitempty"`
	Queued    int64  `json:"queued"`
	LastError string `json:"lastError,omitempty"`
}

func (h handlers) registerHistory() {
	const permission = adminaccess.HistoryRead
	available := h.History != nil
	register(h, available, describe(permission, "list-history", http.MethodGet, "/history", "Search past and running meetings"),
		func(ctx context.Context, in *HistoryQuery) (*body[PastMeetings], error) {
			return respond(h.History.ListMeetings(ctx, adminaccess.GetPrincipal(ctx), *in))
		})
	register(h, available, describe(permission, "get-history", http.MethodGet, "/history/{meeting}", "Get the participants of a meeting, and the causes of bad quality"),
		func(ctx context.Context, in *struct {
			Meeting string `path:"meeting" pattern:"^[a-z0-9_]{1,32}$"`
		},
		) (*body[MeetingReport], error) {
			return respond(h.History.GetMeeting(ctx, adminaccess.GetPrincipal(ctx), in.Meeting))
		})
	register(h, available, describe(permission, "get-quality-series", http.MethodGet, "/history/{meeting}/participants/{participant}", "Get a participant's quality over time"),
		func(ctx context.Context, in *struct {
			Meeting     string `path:"meeting" pattern:"^[a-z0-9_]{1,32}$"`
			Participant string `path:"participant" pattern:"^[A-Za-z0-9_-]{1,64}$"`
		},
		) (*body[QualitySeries], error) {
			return respond(h.History.GetSeries(ctx, adminaccess.GetPrincipal(ctx), in.Meeting, in.Participant))
		})
	register(h, available, describe(adminaccess.ConfigRead, "get-quality-sharing", http.MethodGet, "/quality-sharing", "Get the state of the export of quality data to a partner"),
		func(ctx context.Context, _ *noInput) (*body[QualitySharing], error) {
			return respond(h.History.GetSharing(ctx))
		})
}

func respond[T any](value T, err error) (*body[T], error) { return &body[T]{value}, err }
