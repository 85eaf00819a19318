package spaces

import (
	"crypto/rand"
	"encoding/json"
	"strings"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	messageColumns = `sequence, version, id, kind, sender, thread, replies, revision, created, key_uri, content, accounts, reactions, deleted_by, reactions_version, deleted_by_rule`
	selectMessages = `SELECT ` + messageColumns + ` FROM msg_message WHERE space = ? AND `
)

var (
	getMessage    = Domain.Query(selectMessages + `sequence = ?`)
	findMessage   = Domain.Query(selectMessages + `id = ?`)
	listBefore    = newPageQuery(`thread = ? AND sequence < ? ORDER BY sequence DESC LIMIT ?`)
	listAfter     = newPageQuery(`thread = ? AND sequence > ? ORDER BY sequence LIMIT ?`)
	listChanges   = newPageQuery(`version > ? ORDER BY version LIMIT ?`)
	insertMessage = Domain.Query(`INSERT INTO msg_message (space, ` + messageColumns + `) VALUES (?, ?, ?, ?, ?, ?, ?, 0, 0, ?, ?, ?, ?, '', '', 0, FALSE)`)
	updateMessage = Domain.Query(`UPDATE msg_message SET version = ?, replies = ?, revision = ?, key_uri = ?, content = ?, accounts = ?, reactions = ?, deleted_by = ?, deleted_by_rule = ?
		WHERE space = ? AND sequence = ?`)
	setSequence = Domain.Query(`UPDATE msg_space SET sequence = ?, version = ?, updated = ? WHERE id = ?`)
	setVersion  = Domain.Query(`UPDATE msg_space SET version = ? WHERE id = ?`)
	setRead     = Domain.Query(`UPDATE msg_member SET last_read = ? WHERE space = ? AND account = ?`)
)

func scanMessage(row store.Row) (m wire.Message, err error) {
	var (
		created             int64
		content             wire.Sealed
		accounts, reactions string
	)
	if err := row.Scan(&m.Sequence, &m.Version, &m.ID, &m.Kind, &m.Sender, &m.Thread, &m.Replies, &m.Revision, &created,
		&content.Key, &content.Data, &accounts, &reactions, &m.DeletedBy, &m.ReactionsVersion, &m.DeletedByRule); err != nil {
		return m, err
	}
	m.Created = store.Time(created)
	if content.Key != "" {
		m.Content = &content
	} else {
		m.ReactionsVersion = 0 // the column outlasts a deletion
	}
	if accounts != "" {
		m.Accounts = strings.Fields(accounts)
	}
	if reactions != "" {
		err = json.Unmarshal([]byte(reactions), &m.Reactions)
	}
	return m, err
}

// ReadMessage returns a message without checking access to its space.
func ReadMessage(tx *store.Tx, space string, sequence int64) (wire.Message, error) {
	found, err := store.All(tx, getMessage, []any{space, sequence}, scanMessage)
	if err != nil {
		return wire.Message{}, err
	}
	if len(found) == 0 {
		return wire.Message{}, wire.Errorf(wire.CodeNotFound, "no such message")
	}
	return found[0], nil
}

func contentOf(m wire.Message) wire.Sealed {
	if m.Content == nil {
		return wire.Sealed{}
	}
	return *m.Content
}

// appendMessage stores the actor's message at the end of the space.
func (t *transaction) appendMessage(m wire.Message) (wire.Message, error) {
	// Sending advances the position of the space, but reads no thread.
	if t.space.Read < t.space.Sequence && !wire.IsBot(t.actor) {
		if _, err := t.Exec(keepPositions, t.space.ID, t.actor, t.space.Sequence); err != nil {
			return m, err
		}
	}
	t.space.Sequence++
	t.space.Version++
	m.Sequence, m.Version, m.Sender, m.Created = t.space.Sequence, t.space.Version, t.actor, t.now
	content, now := contentOf(m), store.Micros(t.now)
	if _, err := t.Exec(setSequence, m.Sequence, m.Version, now, t.space.ID); err != nil {
		return m, err
	}
	if _, err := t.Exec(insertMessage, t.space.ID, m.Sequence, m.Version, m.ID, m.Kind, m.Sender, m.Thread, now,
		content.Key, content.Data, strings.Join(m.Accounts, " ")); err != nil {
		return m, err
	}
	if _, err := t.Exec(setRead, m.Sequence, t.space.ID, t.actor); err != nil {
		return m, err
	}
	return m, t.announce(nil, m)
}

// appendNotice records that accounts joined or left.
func (t *transaction) appendNotice(kind string, accounts []string) (err error) {
	if len(accounts) > 0 {
		_, err = t.appendMessage(wire.Message{ID: rand.Text(), Kind: kind, Accounts: accounts})
	}
	return err
}

// replaceMessage stores a new state of a message.
func (t *transaction) replaceMessage(previous, m wire.Message) (_ wire.Message, err error) {
	t.space.Version++
	m.Version = t.space.Version
	var reactions []byte
	if len(m.Reactions) > 0 {
		if reactions, err = json.Marshal(m.Reactions); err != nil {
			return m, err
		}
	}
	if _, err := t.Exec(setVersion, m.Version, t.space.ID); err != nil {
		return m, err
	}
	content := contentOf(m)
	if _, err := t.Exec(updateMessage, m.Version, m.Replies, m.Revision, content.Key, content.Data, strings.Join(m.Accounts, " "),
		string(reactions), m.DeletedBy, m.DeletedByRule, t.space.ID, m.Sequence); err != nil {
		return m, err
	}
	if m.DeletedBy != previous.DeletedBy {
		if err := (pinChange{sequence: m.Sequence}).applyTo(t); err != nil {
			return m, err
		}
	}
	if err := t.announce(&previous, m); err != nil || m.DeletedBy == previous.DeletedBy || m.Replies == 0 {
		return m, err
	}
	return m, Editor{t}.deleteTranscript(m.Sequence)
}

func (t *transaction) observe(change Change) error {
	for _, observe := range t.cfg.Observers {
		if err := observe(t.Tx, change); err != nil {
			return err
		}
	}
	return nil
}

func (t *transaction) announce(previous *wire.Message, m wire.Message) error {
	if err := t.observe(Change{Space: t.space, Previous: previous, Message: m, Files: t.files, Uploader: t.uploader}); err != nil {
		return err
	}
	return t.broadcast(wire.Event{Type: wire.TypeMessage, Message: &m, Appended: previous == nil})
}
