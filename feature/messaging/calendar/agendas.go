package calendar

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/api"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/signaling"
)

var (
	upsertAgenda = Domain.Query(`INSERT INTO msg_agenda (room, space, sequence, sender, key_uri, content, starts) VALUES (?, ?, ?, ?, ?, ?, ?)
		ON CONFLICT (room) DO UPDATE SET space = excluded.space, sequence = excluded.sequence, sender = excluded.sender,
		key_uri = excluded.key_uri, content = excluded.content, starts = excluded.starts`)
	// Under a legal hold, the content outlasts a deleted announcement, and must only be hidden.
	selectAgendas = Domain.Query(`SELECT a.room, a.space, a.sequence, a.sender, CASE WHEN g.key_uri <> '' THEN a.key_uri ELSE '' END, a.content
		FROM msg_member m JOIN msg_space s ON s.id = m.space JOIN msg_agenda a ON a.space = m.space
		LEFT JOIN msg_message g ON g.space = a.space AND g.sequence = a.sequence
		WHERE m.account = ? AND s.domain = ? ORDER BY a.starts DESC, a.room LIMIT 1000`)
	selectAnnouncements   = Domain.Query(`SELECT sequence FROM msg_agenda WHERE space = ? AND key_uri <> ''`)
	clearAgenda           = Domain.Query(`UPDATE msg_agenda SET key_uri = '', content = NULL WHERE space = ? AND sequence = ?`)
	deleteAgenda          = Domain.Query(`DELETE FROM msg_agenda WHERE room = ?`)
	deleteAgendasOfSender = Domain.Query(`DELETE FROM msg_agenda WHERE sender = ?`)
)

// RemoveAgendas deletes the titles and agendas of deleted or expired announcements. The meetings stay.
func RemoveAgendas(tx *store.Tx, space string, sequences ...int64) error {
	announcements, err := store.All(tx, selectAnnouncements, []any{space}, func(row store.Row) (sequence int64, err error) {
		err = row.Scan(&sequence)
		return sequence, err
	})
	for _, sequence := range announcements {
		if err == nil && slices.Contains(sequences, sequence) {
			_, err = tx.Exec(clearAgenda, space, sequence)
		}
	}
	return err
}

type agendaInput struct {
	api.InSpace
	Room string `path:"room" maxLength:"80"`
	Body wire.NewAgenda
}

func (s *Service) setAgenda(ctx context.Context, actor string, in *agendaInput) (*struct{}, error) {
	if err := checkCiphertext(in.Body.Content, wire.DomainOf(actor)); err != nil {
		return nil, err
	}
	caller, err := s.cfg.ActFor(ctx, trimDomain(actor))
	if err != nil {
		return nil, err
	}
	meetings, err := s.cfg.Schedule.ListMeetings(ctx, caller, nil)
	if err != nil {
		return nil, err
	}
	meeting, _ := Snapshot{Meetings: meetings}.FindMeeting(in.Room)
	if meeting.Organizer != trimDomain(actor) {
		return nil, wire.Errorf(wire.CodeForbidden, "you have not scheduled a meeting in this room")
	}
	checkAnnouncement := func(tx *store.Tx) error {
		space, err := spaces.ReadSpace(tx, actor, in.Space)
		if err != nil {
			return err
		}
		switch m, err := spaces.ReadMessage(tx, space.ID, in.Body.Sequence); {
		case err != nil:
			return err
		case m.Content == nil:
			return wire.Errorf(wire.CodeConflict, "the announcement was deleted")
		case m.Sender != actor || space.Domain != wire.DomainOf(actor):
			return wire.Errorf(wire.CodeForbidden, "the announcement must be your message in a space of your organization")
		case space.Archived:
			return wire.Errorf(wire.CodeArchived, "the space is archived")
		case space.Epoch != in.Body.Epoch:
			return wire.Errorf(wire.CodeStaleEpoch, "the members have changed; encrypt under the current key")
		}
		return nil
	}
	if err := s.cfg.Database.View(ctx, checkAnnouncement); err != nil {
		return nil, err
	}
	if err := s.cfg.Schedule.AssignSpace(ctx, in.Room, in.Space); errors.Is(err, signaling.ErrOtherSpace) {
		return nil, wire.Errorf(wire.CodeForbidden, "the meeting belongs to another space")
	} else if err != nil {
		return nil, err
	}
	return nil, s.cfg.Database.Update(ctx, func(tx *store.Tx) error {
		if err := checkAnnouncement(tx); err != nil {
			return err
		}
		_, err := tx.Exec(upsertAgenda, in.Room, in.Space, in.Body.Sequence, actor, in.Body.Content.Key, in.Body.Content.Data, store.Micros(meeting.Last))
		return err
	})
}

func scanAgenda(row store.Row) (a wire.Agenda, err error) {
	var content wire.Sealed
	if err = row.Scan(&a.Room, &a.Space, &a.Sequence, &a.Sender, &content.Key, &content.Data); content.Key != "" {
		a.Content = &content
	}
	return a, err
}

// readRows returns the part of a snapshot that this package stores. It deletes a connection that has
// ended with its account or device.
func (s *Service) readRows(ctx context.Context, account string) (out Snapshot, err error) {
	if out.Connection, err = s.readConnection(ctx, account); err != nil {
		return out, err
	}
	err = s.cfg.Database.View(ctx, func(tx *store.Tx) (err error) {
		if out.Agendas, err = store.All(tx, selectAgendas, []any{account, wire.DomainOf(account)}, scanAgenda); err == nil {
			out.Reservations, err = store.All(tx, selectReservations, []any{account}, scanReservation)
		}
		return err
	})
	return out, err
}

// addMeetings completes a snapshot for the caller's account, and deletes the agendas of meetings
// that were canceled or have expired.
func (s *Service) addMeetings(ctx context.Context, caller signaling.Caller, to *Snapshot) (err error) {
	var rooms []string
	for _, a := range to.Agendas {
		rooms = append(rooms, a.Room)
	}
	if to.Meetings, err = s.cfg.Schedule.ListMeetings(ctx, caller, rooms); err != nil {
		return err
	}
	for _, room := range rooms {
		if _, found := to.FindMeeting(room); !found && err == nil {
			err = s.executeQuery(ctx, deleteAgenda, room)
		}
	}
	to.Agendas = slices.DeleteFunc(to.Agendas, func(a wire.Agenda) bool {
		_, found := to.FindMeeting(a.Room)
		return !found
	})
	return err
}

// ListForFeed returns the meetings of the caller's account, with those of its spaces, and without
// those that come from its own calendar.
func (s *Service) ListForFeed(ctx context.Context, caller signaling.Caller, account string) ([]signaling.CalendarMeeting, error) {
	snapshot, err := s.readRows(ctx, account)
	if err == nil {
		err = s.addMeetings(ctx, caller, &snapshot)
	}
	return snapshot.ListExported(), err
}

func (s *Service) getCalendar(ctx context.Context, actor string, _ *struct{}) (*api.Body[wire.Calendar], error) {
	if wire.IsBot(actor) { // a bot sees only the messages that mention it
		return nil, wire.Errorf(wire.CodeForbidden, "a bot has no calendar")
	}
	snapshot, err := s.readRows(ctx, actor)
	out := wire.Calendar{Meetings: []wire.CalendarMeeting{}, Connection: snapshot.Connection}
	if err != nil || len(snapshot.Agendas)+len(snapshot.Reservations) == 0 {
		return api.Reply(out, err)
	}
	caller, err := s.cfg.ActFor(ctx, trimDomain(actor))
	if err == nil {
		err = s.addMeetings(ctx, caller, &snapshot)
	}
	agendas := snapshot.Agendas
	for _, r := range snapshot.Reservations {
		agendas = append(agendas, wire.Agenda{Room: r.Room, Sender: actor, Content: r.Title})
	}
	for _, a := range agendas {
		if m, found := snapshot.FindMeeting(a.Room); found && !m.IsOver(time.Now()) {
			out.Meetings = append(out.Meetings, wire.CalendarMeeting{
				Agenda: a, Organizer: wire.AccountName(m.Organizer, wire.DomainOf(actor)), Next: m.Next, Last: m.Last, Minutes: m.Minutes, TimeZone: m.TimeZone, Repeat: m.Repeat,
			})
		}
	}
	slices.SortStableFunc(out.Meetings, func(a, b wire.CalendarMeeting) int { return a.Next.Compare(b.Next) })
	return api.Reply(out, err)
}
