package calendar

import "github.com/sotto-edge/sotto/internal/storage/store"

var (
	selectAgendaSpace = Domain.Query(`SELECT COALESCE((SELECT space FROM msg_agenda WHERE room = ?), '')`)
	moveAgenda        = Domain.Query(`UPDATE msg_agenda SET room = ?, key_uri = '', content = NULL WHERE room = ?`)
)

// Announcements is the calendar's part of signaling.Spaces.
type Announcements struct{}

// FindAnnouncement implements signaling.Spaces.
func (Announcements) FindAnnouncement(tx *store.Tx, room string) (space string, err error) {
	err = tx.One(selectAgendaSpace, []any{room}, &space)
	return space, err
}

// MoveAnnouncement implements signaling.Spaces. The ciphertext of the title is bound to the room, so the
// meeting has none until its organizer announces it again.
func (Announcements) MoveAnnouncement(tx *store.Tx, from, to string) error {
	_, err := tx.Exec(moveAgenda, to, from)
	return err
}
