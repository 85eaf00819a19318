package history

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/adminaccess"
	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	// lostAfter is the age at which a participant that has not left counts as lost with its node.
	lostAfter = 2 * maxWriteDelay

	// selectMeetings takes the caller's organization, or * for all.
	selectMeetings = `SELECT id, room, title, organization, started, seen FROM history_meeting m WHERE (organization = '' OR ? IN ('*', organization)) `
	hasSegment     = `EXISTS (SELECT 1 FROM history_segment s WHERE s.meeting = m.id AND `
	selectSegments = `SELECT participant, name, account, client, joined, seen, reason, summary FROM history_segment WHERE meeting = ? `
)

var (
	getMeeting     = Domain.Query(selectMeetings + `AND id = ?`)
	searchMeetings = Domain.Query(selectMeetings + `AND (started, id) < (?, ?) AND seen >= ? AND (? OR ` + hasSegment + `s.affected = 1))
		AND (room = ? OR id = ? OR search LIKE ? ESCAPE '\' OR ` + hasSegment + `(s.account = ? OR s.search LIKE ? ESCAPE '\')))
		ORDER BY started DESC, id DESC LIMIT ?`)
	countParticipants = Domain.Query(`SELECT count(*), count(CASE WHEN affected = 1 THEN 1 END), count(CASE WHEN reason = '' AND seen > ? THEN 1 END) > 0
		FROM (SELECT max(affected) AS affected, max(reason) AS reason, max(seen) AS seen FROM history_segment WHERE meeting = ? GROUP BY participant) p`)
	listNames      = Domain.Query(`SELECT name FROM history_segment WHERE meeting = ? AND name <> '' GROUP BY name ORDER BY min(joined), name LIMIT 3`)
	listSegments   = Domain.Query(selectSegments + `ORDER BY seen LIMIT 10000`)
	listSegmentsOf = Domain.Query(selectSegments + `AND participant = ? ORDER BY seen`)
	listSeries     = Domain.Query(`SELECT joined, series FROM history_segment WHERE meeting = ? AND participant = ?`)
)

func describeMissing(what string) error {
	return problem.New(http.StatusNotFound, "the history has no such "+what, "it may have expired; GET /admin/v1/history lists the meetings")
}

// resolveScope returns the organization whose meetings the caller may see.
func (h *History) resolveScope(caller adminaccess.Principal) string {
	if slices.Contains(caller.Roles, adminaccess.Operator) {
		return "*"
	}
	return h.cfg.Organization
}

// ListMeetings implements adminops.History. A room matches only as a whole, because a search for
// parts would reveal its ID to a caller who may see only its reference.
func (h *History) ListMeetings(ctx context.Context, caller adminaccess.Principal, q adminops.HistoryQuery) (adminops.PastMeetings, error) {
	before, beforeID := int64(math.MaxInt64), ""
	if at, rest, found := strings.Cut(q.Cursor, "-"); found {
		before, _ = strconv.ParseInt(at, 10, 64) // the API has validated it
		beforeID = rest
	}
	if !q.Until.IsZero() && store.Micros(q.Until) < before {
		before, beforeID = store.Micros(q.Until), ""
	}
	text, room := normalizeText(strings.TrimSpace(q.Search)), ""
	if link, err := url.Parse(text); err == nil {
		room, _ = h.cfg.RoomIDs.Resolve(path.Base(link.Path))
	}
	page, pattern := adminops.PastMeetings{KeepDays: h.cfg.Settings().KeepDays}, store.MatchSubstring(text)
	err := h.cfg.Database.View(ctx, func(tx *store.Tx) (err error) {
		page.Meetings, err = readMeetings(tx, searchMeetings, h.resolveScope(caller), before, beforeID, store.Micros(q.Since), !q.Issues,
			room, text, pattern, text, pattern, q.Limit+1)
		return err
	})
	if len(page.Meetings) > q.Limit {
		last := page.Meetings[q.Limit-1]
		page.Meetings, page.Next = page.Meetings[:q.Limit], fmt.Sprintf("%d-%s", store.Micros(last.StartedAt), last.ID)
	}
	return page, err
}

func readMeetings(tx *store.Tx, query store.Query, args ...any) ([]adminops.PastMeeting, error) {
	meetings, err := store.All(tx, query, args, func(row store.Row) (m adminops.PastMeeting, err error) {
		var started, seen int64
		err = row.Scan(&m.ID, &m.Room, &m.Title, &m.Organization, &started, &seen)
		m.StartedAt, m.LastSeenAt = store.Time(started), store.Time(seen)
		return m, err
	})
	if err != nil {
		return nil, err
	}
	for i := range meetings {
		m := &meetings[i]
		if err := tx.One(countParticipants, []any{store.Micros(time.Now().Add(-lostAfter)), m.ID}, &m.Participants, &m.Affected, &m.Running); err != nil {
			return nil, err
		}
		names, err := store.All(tx, listNames, []any{m.ID}, scanText)
		if err != nil {
			return nil, err
		}
		m.Names = append([]string{}, names...)
	}
	return append([]adminops.PastMeeting{}, meetings...), nil
}

func scanText(row store.Row) (text string, err error) {
	err = row.Scan(&text)
	return text, err
}

// viewMeeting calls read if the caller may see the meeting.
func (h *History) viewMeeting(ctx context.Context, caller adminaccess.Principal, id string, read func(*store.Tx, adminops.PastMeeting) error) error {
	return h.cfg.Database.View(ctx, func(tx *store.Tx) error {
		found, err := readMeetings(tx, getMeeting, h.resolveScope(caller), id)
		if len(found) == 0 {
			return cmp.Or(err, describeMissing("meeting"))
		}
		return read(tx, found[0])
	})
}

// GetMeeting implements adminops.History.
func (h *History) GetMeeting(ctx context.Context, caller adminaccess.Principal, id string) (report adminops.MeetingReport, err error) {
	err = h.viewMeeting(ctx, caller, id, func(tx *store.Tx, m adminops.PastMeeting) (err error) {
		report.Meeting = m
		report.Participants, err = readParticipants(tx, listSegments, id)
		return err
	})
	return report, err
}

func scanSegment(row store.Row) (*segment, error) {
	s := new(segment)
	var joined, seen int64
	var summary []byte
	if err := row.Scan(&s.participant, &s.name, &s.account, &s.client, &joined, &seen, &s.reason, &summary); err != nil {
		return nil, err
	}
	s.joined, s.seen = store.Time(joined), store.Time(seen)
	return s, json.Unmarshal(summary, &s.summary)
}

// readParticipants merges the segments of each participant, which the query returns oldest first.
func readParticipants(tx *store.Tx, query store.Query, args ...any) ([]adminops.PastParticipant, error) {
	segments, err := store.All(tx, query, args, scanSegment)
	if err != nil {
		return nil, err
	}
	merged := map[string]*segment{}
	for _, s := range segments {
		if first := merged[s.participant]; first != nil {
			first.seen, first.reason, first.client = s.seen, cmp.Or(s.reason, first.reason), cmp.Or(s.client, first.client)
			first.summary.merge(s.summary)
		} else {
			merged[s.participant] = s
		}
	}
	participants := []adminops.PastParticipant{}
	for _, s := range merged {
		p := adminops.PastParticipant{ID: s.participant, Name: s.name, Account: s.account, Client: s.client, Paths: append([]adminops.MediaPath{}, s.summary.Paths...)}
		p.JoinedAt, p.LastSeenAt, p.End, p.Mean = s.joined, s.seen, s.reason, s.summary.computeMean()
		p.Rating, p.Findings = s.summary.diagnose()
		if p.End == "" && time.Since(s.seen) > lostAfter {
			p.End = "lost"
		}
		participants = append(participants, p)
	}
	slices.SortFunc(participants, func(a, b adminops.PastParticipant) int {
		return cmp.Or(a.JoinedAt.Compare(b.JoinedAt), cmp.Compare(a.ID, b.ID))
	})
	return participants, nil
}

// GetSeries implements adminops.History.
func (h *History) GetSeries(ctx context.Context, caller adminaccess.Principal, meeting, participant string) (adminops.QualitySeries, error) {
	var joined int64
	var parts []series
	err := h.viewMeeting(ctx, caller, meeting, func(tx *store.Tx, _ adminops.PastMeeting) (err error) {
		parts, err = store.All(tx, listSeries, []any{meeting, participant}, func(row store.Row) (series, error) {
			var data []byte
			if err := row.Scan(&joined, &data); err != nil {
				return series{}, err
			}
			return decodeSeries(data)
		})
		return err
	})
	if err != nil || len(parts) == 0 {
		return adminops.QualitySeries{}, cmp.Or(err, describeMissing("participant"))
	}
	var whole series
	for _, part := range parts {
		whole.merge(part)
	}
	out := adminops.QualitySeries{StepSeconds: int(whole.getStep() / time.Second), Points: make([]adminops.QualityPoint, len(whole.points))}
	for i, p := range whole.points {
		out.Points[i] = adminops.QualityPoint{At: store.Time(joined).Add(time.Duration(i) * whole.getStep()), Measured: p[fieldSamples] > 0, QualityValues: p.describe()}
	}
	return out, nil
}
