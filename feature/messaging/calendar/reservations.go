package calendar

import (
	"context"
	"errors"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/signaling"
	signalingwire "github.com/sotto-edge/sotto/signaling/wire"
)

// reservationLifetime is how long after its last meeting an event can be moved and keep its host.
const reservationLifetime = 90 * 24 * time.Hour

var (
	upsertReservation = Domain.Query(`INSERT INTO msg_calendar_event (account, event, room, key_uri, content, starts) VALUES (?, ?, ?, ?, ?, ?)
		ON CONFLICT (account, event) DO UPDATE SET room = excluded.room, key_uri = excluded.key_uri, content = excluded.content, starts = excluded.starts`)
	selectReservations = Domain.Query(`SELECT event, room, key_uri, content FROM msg_calendar_event WHERE account = ? ORDER BY event`)
	clearReservation   = Domain.Query(`UPDATE msg_calendar_event SET key_uri = '', content = NULL WHERE account = ? AND event = ?`)
	deleteReservation  = Domain.Query(`DELETE FROM msg_calendar_event WHERE account = ? AND event = ?`)
	expireReservations = Domain.Query(`DELETE FROM msg_calendar_event WHERE account = ? AND starts < ?`)
	deleteReservations = Domain.Query(`DELETE FROM msg_calendar_event WHERE account = ?`)
)

func scanReservation(row store.Row) (r Reservation, err error) {
	var title wire.Sealed
	if err = row.Scan(&r.Event, &r.Room, &title.Key, &title.Data); title.Key != "" {
		r.Title = &title
	}
	return r, err
}

// findRoom returns the room that is reserved for an event, or "". The connector cannot name another.
func (s Snapshot) findRoom(event string) string {
	for _, r := range s.Reservations {
		if r.Event == event {
			return r.Room
		}
	}
	return ""
}

// translateRefusal passes on the refusals of the schedule that repeating the request cannot change.
func translateRefusal(err error) error {
	if refusal, ok := errors.AsType[*signalingwire.Error](err); ok {
		switch refusal.Code {
		case signalingwire.Forbidden:
			return wire.Errorf(wire.CodeForbidden, "%s", refusal.Message)
		case signalingwire.Conflict, signalingwire.TooMany:
			return wire.Errorf(wire.CodeQuotaExceeded, "%s", refusal.Message)
		}
	}
	return err
}

func (s *Service) reserveMeeting(ctx context.Context, in ReservationRequest) (m signaling.CalendarMeeting, _ error) {
	var title wire.Sealed
	if in.Title != nil {
		title = *in.Title
		if err := checkCiphertext(title, s.cfg.Domain); err != nil {
			return m, err
		}
	}
	caller, rows, err := s.actForConnected(ctx, in.Account)
	if err != nil {
		return m, err
	}
	room := rows.findRoom(in.Event)
	if len(in.Event) > 64 || in.Room != "" && in.Room != room {
		return m, wire.Errorf(wire.CodeNotFound, "the room is not reserved for this event")
	}
	if m, err = s.cfg.Schedule.Reserve(ctx, caller, room, in.Start, in.Minutes); errors.Is(err, signaling.ErrMeetingCanceled) {
		if in.Room != "" {
			return m, s.executeQuery(ctx, deleteReservation, in.Account, in.Event)
		}
		m, err = s.cfg.Schedule.Reserve(ctx, caller, "", in.Start, in.Minutes)
	}
	if err != nil {
		return m, translateRefusal(err)
	}
	// The meeting exists now, so its row must follow even if the connector has disconnected.
	if err := s.cfg.Database.Update(context.WithoutCancel(ctx), func(tx *store.Tx) error {
		now, err := tx.RetentionTime(time.Now())
		if err == nil {
			_, err = tx.Exec(expireReservations, in.Account, store.Micros(now.Add(-reservationLifetime)))
		}
		if err == nil {
			_, err = tx.Exec(upsertReservation, in.Account, in.Event, m.Room, title.Key, title.Data, store.Micros(in.Start))
		}
		return err
	}); err != nil {
		return m, err
	}
	linked := []signaling.CalendarMeeting{m}
	err = s.cfg.Schedule.AddLinks(ctx, s.cfg.URL, linked)
	return linked[0], err
}

func (s *Service) releaseMeeting(ctx context.Context, in ReservationRequest) (none struct{}, _ error) {
	caller, rows, err := s.actForConnected(ctx, in.Account)
	if err != nil {
		return none, err
	}
	if err := s.cfg.Schedule.Release(ctx, caller, rows.findRoom(in.Event)); err != nil {
		return none, translateRefusal(err)
	}
	return none, s.executeQuery(ctx, clearReservation, in.Account, in.Event)
}
