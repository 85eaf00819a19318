package signaling

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"slices"
	"strconv"
	"time"

	"github.com/sotto-edge/sotto/internal/format/plain"
	"github.com/sotto-edge/sotto/signaling/internal/attendance"
	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	attendeesPerReply = 500
	// attendeesPerSlot is small, because a standby receives a changed slot of the checkpoint as a whole.
	attendeesPerSlot = 32
)

// roomAttendance keeps the attendance of the room's current meeting for its hosts. It is part of the
// checkpoint and is never stored: the meeting history is written with a delay, and cannot tell that two
// sessions are one guest's.
//
// The room's lock guards it, and is held unless a method says otherwise.
type roomAttendance struct {
	room   *room
	list   attendance.List
	totals attendanceTotals
}

// attendanceTotals is in checkpoints.
type attendanceTotals struct {
	Meeting     int64 `json:"m,omitempty"` // its first epoch
	PeakViewers int   `json:"v,omitempty"`
	Dropped     int   `json:"d,omitempty"`
}

var attendanceFields = []checkpointField{
	declareRoomField("attendance/", asAttendance, func(r *room) *attendance.List { return &r.attendance.list }),
	declareRoomField("attendance-totals", omitZero(asJSON[attendanceTotals]()), func(r *room) *attendanceTotals { return &r.attendance.totals }),
}

// asAttendance takes as many numbered slots as it needs.
var asAttendance = layout[attendance.List]{func(s fieldSlot, l *attendance.List) {
	for i, piece := range slices.Collect(slices.Chunk(l.GetRecords(), attendeesPerSlot)) {
		s.selectID(strconv.Itoa(i)).set(formatBinary(codeAttendees(&piece)))
	}
}, func(s fieldSlot, l *attendance.List) bool {
	var records []attendance.Record
	for i := 0; ; i++ {
		var piece []attendance.Record
		if text, ok := s.selectID(strconv.Itoa(i)).get(); !ok || !parseBinary(text, codeAttendees(&piece)) {
			*l = attendance.NewList(records)
			return i > 0
		}
		records = append(records, piece...)
	}
}}

func codeAttendees(records *[]attendance.Record) func(*plain.Coder) {
	return func(c *plain.Coder) {
		c.UseVarints()
		plain.List(c, records, func(c *plain.Coder, r *attendance.Record) { r.Code(c) })
	}
}

// describeAttendee reports false for encoders, connectors and the broadcast.
func describeAttendee(sess *Session) (attendance.Person, bool) {
	p := &sess.principal
	if sess.direct || p.isStreaming() || p.isCaptionsConnector() {
		return attendance.Person{}, false
	}
	// The hash keeps hosts from recognizing an account in other rooms.
	sum := sha256.Sum256([]byte(sess.room.id + " " + cmp.Or(p.findUser(), p.credential.Admission.Person, p.Person())))
	return attendance.Person{
		ID: base64.RawURLEncoding.EncodeToString(sum[:9]), Name: sess.name, Domain: p.Domain, Subject: p.getSubject(),
		IsHost: p.Role == wire.RoleHost, IsTelephone: p.telephone.is,
	}, true
}

// noteStart follows the arrival in an empty room, and discards the attendance of an earlier meeting.
// Waiting clients and viewers keep a room in memory from one meeting to the next.
func (a *roomAttendance) noteStart() {
	if epoch := a.room.admission.access.meeting.firstEpoch; epoch != a.totals.Meeting {
		a.list, a.totals = attendance.List{}, attendanceTotals{Meeting: epoch}
	}
}

func (a *roomAttendance) addSession(sess *Session) {
	if p, ok := describeAttendee(sess); ok && a.list.Join(p, sess.since.UnixMilli()) {
		a.totals.Dropped++
	}
}

func (a *roomAttendance) updateSession(sess *Session) {
	if p, ok := describeAttendee(sess); ok {
		a.list.Update(p, time.Now().UnixMilli())
	}
}

func (a *roomAttendance) removeSession(sess *Session) {
	if p, ok := describeAttendee(sess); ok {
		a.list.Leave(p.ID, time.Now().UnixMilli())
	}
}

func (a *roomAttendance) noteViewers(count int) {
	a.totals.PeakViewers = max(a.totals.PeakViewers, count)
}

// applyRetention forgets those who have left if the operator keeps no history, and reports whether that
// is so. It takes the room's lock.
func (a *roomAttendance) applyRetention() (presentOnly bool) {
	if keeps := a.room.svc.cfg.KeepsHistory; keeps == nil || keeps() {
		return false
	}
	a.room.mu.Lock()
	defer a.room.mu.Unlock()
	a.list.DeleteAbsent()
	return true
}

// listAttendees takes the room's lock.
func (a *roomAttendance) listAttendees(ctx context.Context, op *roomgate.Operation, host *Session, q *wire.Attendance) (wire.Reply, *wire.Error) {
	if refusal := host.authorizeModeration(ctx, op); refusal != nil {
		return nil, refusal
	}
	presentOnly := a.applyRetention()
	a.room.mu.Lock()
	defer a.room.mu.Unlock()
	records, more := a.list.ListChanges(q.After, attendeesPerReply)
	reply := &wire.AttendanceOK{
		Attendees: make([]wire.Attendee, 0, len(records)), Revision: q.After, More: more, Meeting: a.totals.Meeting, Now: time.Now().UnixMilli(),
		PeakViewers: a.totals.PeakViewers, Dropped: a.totals.Dropped, PresentOnly: presentOnly,
	}
	for _, r := range records {
		reply.Revision = r.Revision
		if r.JoinedAs == r.Name {
			r.JoinedAs = ""
		}
		reply.Attendees = append(reply.Attendees, wire.Attendee{
			ID: r.ID, Name: r.Name, JoinedAs: r.JoinedAs, Host: r.IsHost, Telephone: r.IsTelephone, Domain: r.Domain, Subject: r.Subject,
			JoinedAt: r.JoinedAtMs, LeftAt: r.LeftAtMs, Since: r.SinceMs, DurationMs: r.DurationMs,
		})
	}
	return reply, nil
}
