package history

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	"golang.org/x/text/unicode/norm"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const rowsPerTransaction = 100

var (
	findMeeting   = Domain.Query(`SELECT id, organization, started, seen FROM history_meeting WHERE room = ? AND started <= ? AND seen >= ? ORDER BY started LIMIT 1`)
	extendMeeting = Domain.Query(`UPDATE history_meeting SET started = ?, seen = ? WHERE id = ?`)
	insertMeeting = Domain.Query(`INSERT INTO history_meeting (id, room, organization, organizer, title, search, started, seen) VALUES (?, ?, ?, ?, ?, ?, ?, ?)`)
	describeRoom  = Domain.Query(`SELECT COALESCE((SELECT organization FROM room_origin WHERE room = ?), ''), COALESCE(max(account), ''), COALESCE(max(title), '')
		FROM scheduled_meeting WHERE room = ?`)
	// upsertSegment never rewrites the name or the account, which would undo an erasure.
	upsertSegment = Domain.Query(`INSERT INTO history_segment (id, meeting, participant, name, search, account, client, joined, seen, reason, affected, summary, series)
		VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?) ON CONFLICT (id) DO UPDATE SET meeting = excluded.meeting, client = excluded.client,
		seen = excluded.seen, reason = excluded.reason, affected = excluded.affected, summary = excluded.summary, series = excluded.series`)
	// listSplitSegments finds the participants of a meeting that more than one process has seen.
	listSplitSegments = Domain.Query(selectSegments + `AND participant IN
		(SELECT participant FROM history_segment WHERE meeting = ? GROUP BY participant HAVING count(*) > 1) ORDER BY seen`)
	updateAffected = Domain.Query(`UPDATE history_segment SET affected = ? WHERE meeting = ? AND participant = ? AND affected <> ?`)
)

// write stores segments. Those that it cannot store stay due.
func (h *History) write(ctx context.Context, now time.Time, segments []segment) error {
	type meetingKey struct {
		room  string
		start int64
	}
	for batch := range slices.Chunk(segments, rowsPerTransaction) {
		meetings := map[meetingKey][]segment{}
		for _, s := range batch {
			key := meetingKey{s.room, store.Micros(s.meetingStart)}
			meetings[key] = append(meetings[key], s)
		}
		var export *export
		if err := h.cfg.Database.Update(ctx, func(tx *store.Tx) error {
			export = h.partner.beginExport(now)
			for _, members := range meetings {
				if err := writeMeeting(tx, members, export); err != nil {
					return err
				}
			}
			return export.enqueue(tx)
		}); err != nil {
			return err
		}
		h.tracker.markWritten(now, batch)
		export.announce()
	}
	return nil
}

func writeMeeting(tx *store.Tx, members []segment, export *export) error {
	last := slices.MaxFunc(members, func(a, b segment) int { return a.seen.Compare(b.seen) })
	meeting, organization, err := upsertMeeting(tx, last.room, store.Micros(last.meetingStart), store.Micros(last.seen))
	if err != nil {
		return err
	}
	for _, s := range members {
		summary, err := json.Marshal(s.summary)
		if err != nil {
			return err
		}
		rating, _ := s.summary.diagnose()
		if _, err := tx.Exec(upsertSegment, s.id, meeting, s.participant, sanitizeText(s.name), normalizeText(s.name), s.account, sanitizeText(s.client),
			store.Micros(s.joined), store.Micros(s.seen), s.reason, countAffected(rating), string(summary), s.series.encode()); err != nil {
			return err
		}
		if s.reason != "" {
			if err := export.addParticipant(tx, organization, meeting, s.participant); err != nil {
				return err
			}
		}
	}
	return rateWholeStays(tx, meeting, members)
}

// rateWholeStays gives all segments of a participant the rating of their sum, which the meeting's report shows.
// A problem can be significant in the whole stay and in none of its segments, or the reverse.
func rateWholeStays(tx *store.Tx, meeting string, written []segment) error {
	participants, err := readParticipants(tx, listSplitSegments, meeting, meeting)
	if err != nil {
		return err
	}
	for _, p := range participants {
		if !slices.ContainsFunc(written, func(s segment) bool { return s.participant == p.ID }) {
			continue
		}
		affected := countAffected(p.Rating)
		if _, err := tx.Exec(updateAffected, affected, meeting, p.ID, affected); err != nil {
			return err
		}
	}
	return nil
}

// countAffected returns the value of the column affected for a rating.
func countAffected(rating string) int {
	if rating == "fair" || rating == "poor" {
		return 1
	}
	return 0
}

// upsertMeeting finds a room's meeting by its time, so the nodes that own it in turn agree on its ID.
func upsertMeeting(tx *store.Tx, room string, start, end int64) (meeting, organization string, err error) {
	var started, seen int64
	gap := meetingGap.Microseconds()
	switch err = tx.One(findMeeting, []any{room, end + gap, start - gap}, &meeting, &organization, &started, &seen); {
	case err == nil:
		_, err = tx.Exec(extendMeeting, min(start, started), max(end, seen), meeting)
	case errors.Is(err, store.ErrNone):
		var organizer, title string
		if err = tx.One(describeRoom, []any{room, room}, &organization, &organizer, &title); err == nil {
			meeting = id.New("mh_")
			_, err = tx.Exec(insertMeeting, meeting, room, organization, organizer, title, normalizeText(title), start, end)
		}
	}
	return meeting, organization, err
}

// sanitizeText returns a text of bounded length that both databases accept.
func sanitizeText(text string) string {
	return strings.ReplaceAll(strings.ToValidUTF8(text[:min(len(text), 600)], ""), "\x00", "")
}

// normalizeText removes the differences of case and width, which SQLite does only for ASCII.
func normalizeText(text string) string { return sanitizeText(strings.ToLower(norm.NFKC.String(text))) }
