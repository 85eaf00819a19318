package retention

import (
	"bytes"
	"encoding/json"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

var (
	insertRevision  = Domain.Query(`INSERT INTO msg_revision (space, sequence, version, replaced, message) VALUES (?, ?, ?, ?, ?)`)
	deleteRevisions = Domain.Query(`DELETE FROM msg_revision WHERE space = ? AND sequence >= ? AND sequence <= ?`)
	deleteReactions = Domain.Query(`DELETE FROM msg_reaction WHERE space = ? AND sequence >= ? AND sequence <= ?`)
	listRevisions   = Domain.Query(`SELECT replaced, message FROM msg_revision WHERE space = ? AND (sequence, version) > (?, ?) ORDER BY sequence, version LIMIT ?`)
)

// Preserver decides what happens to content that is replaced or deleted.
type Preserver struct {
	Removers []Remover
}

// Observe preserves the previous state of a message in a held space. In other spaces, it passes a
// deletion to the Removers.
func (p *Preserver) Observe(tx *store.Tx, change spaces.Change) error {
	m, previous := change.Message, change.Previous
	if previous == nil && m.Kind == wire.Left {
		return extendHolds(tx, change.Space, m.Accounts)
	}
	if previous == nil || change.LostReactions == nil && !losesContent(*previous, m) {
		return nil
	}
	switch held, err := IsHeld(tx, change.Space); {
	case err != nil:
		return err
	case held:
		encoded, err := json.Marshal(selectPreserved(change))
		if err != nil {
			return err
		}
		_, err = tx.Exec(insertRevision, change.Space.ID, m.Sequence, previous.Version, store.Micros(time.Now()), string(encoded))
		return err
	case m.DeletedBy != "":
		return p.removeRange(tx, change.Space.ID, m.Sequence, m.Sequence)
	}
	return nil
}

// selectPreserved returns the previous state. If only reactions have changed, it has no further ones
// but those that are lost, or each change would repeat thousands in eDiscovery.
func selectPreserved(change spaces.Change) wire.Message {
	m := *change.Previous
	if m.Revision == change.Message.Revision && m.DeletedBy == change.Message.DeletedBy {
		m.ReactionsVersion = 0
	}
	if change.LostReactions != nil {
		m.Reactions = append(slices.Clone(m.Reactions), *change.LostReactions)
	}
	return m
}

func losesContent(previous, next wire.Message) bool {
	if previous.Revision != next.Revision || previous.DeletedBy != next.DeletedBy {
		return true
	}
	return slices.ContainsFunc(previous.Reactions, func(before wire.Reactions) bool {
		return !slices.ContainsFunc(next.Reactions, func(r wire.Reactions) bool {
			return r.Sender == before.Sender && r.Content.Key == before.Content.Key && bytes.Equal(r.Content.Data, before.Content.Data)
		})
	})
}

// removeRange removes what remains of the messages from first to last.
func (p *Preserver) removeRange(tx *store.Tx, space string, first, last int64) error {
	for _, query := range []store.Query{deleteRevisions, deleteReactions} {
		if _, err := tx.Exec(query, space, first, last); err != nil {
			return err
		}
	}
	var sequences []int64
	for sequence := first; sequence <= last; sequence++ {
		sequences = append(sequences, sequence)
	}
	for _, remove := range p.Removers {
		if err := remove(tx, space, sequences...); err != nil {
			return err
		}
	}
	return nil
}

// Revision is a state of a message that was replaced while its space was held.
type Revision struct {
	Message  wire.Message `json:"message"`
	Replaced time.Time    `json:"replaced"`
}

// ReadRevisions returns the preserved states of a space's messages, ordered by sequence number and
// version, that follow the given pair. It checks no access: only eDiscovery may serve the result.
func ReadRevisions(tx *store.Tx, space string, sequence, version int64, limit int) ([]Revision, error) {
	return store.All(tx, listRevisions, []any{space, sequence, version, limit}, func(row store.Row) (r Revision, err error) {
		var replaced int64
		var encoded []byte
		if err := row.Scan(&replaced, &encoded); err != nil {
			return r, err
		}
		r.Replaced = store.Time(replaced)
		err = json.Unmarshal(encoded, &r.Message)
		return r, err
	})
}
