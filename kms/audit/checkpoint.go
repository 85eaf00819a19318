package audit

import (
	"encoding/hex"
	"errors"
	"fmt"

	"github.com/sotto-edge/sotto/internal/storage/store"
)

// eventArchive is a checkpoint: its object is FIRST-LAST, and its resource the hash of the row LAST.
// It is a row of the same chain, so the MAC of the head authenticates it.
const eventArchive = "audit.archive"

var deleteRows = Domain.Query(`DELETE FROM audit_row WHERE org = ? AND seq <= ?`)

// Chain returns the hash that the row has after a predecessor. previous is nil for the first row.
func (r Row) Chain(previous []byte) Anchor { return Anchor{r.Seq, r.hash(previous)} }

// Truncate replaces the oldest rows of a chain, from first to last, with a checkpoint. The caller
// must have verified and archived them.
func (l *Log) Truncate(tx *store.Tx, org string, first int64, last Anchor) error {
	if org == "" {
		return errors.New("audit: the KMS's own chain cannot be archived")
	}
	checkpoint := Entry{Org: org, Event: eventArchive, Outcome: Done, Object: fmt.Sprintf("%d-%d", first, last.Seq), Resource: hex.EncodeToString(last.Hash[:])}
	if _, err := l.Append(tx, checkpoint); err != nil { // first, because it locks the head
		return err
	}
	deleted, err := tx.Exec(deleteRows, org, last.Seq)
	if err == nil && deleted != last.Seq-first+1 {
		err = fmt.Errorf("audit: the rows %s have changed during their archiving", checkpoint.Object)
	}
	return err
}

// parseCheckpoint returns the last archived row that a checkpoint names, or zero for another row.
func (r Row) parseCheckpoint() (last Anchor) {
	if r.Event != eventArchive || r.Outcome != Done {
		return Anchor{}
	}
	var first int64
	hash, err := hex.DecodeString(r.Resource)
	if _, scanErr := fmt.Sscanf(r.Object, "%d-%d", &first, &last.Seq); err != nil || scanErr != nil || len(hash) != len(last.Hash) {
		return Anchor{}
	}
	copy(last.Hash[:], hash)
	return last
}

// checkBeginning returns the problem of a chain's first row, if that is not row 1.
func checkBeginning(first Row, archived Anchor) []Problem {
	switch {
	case first.Seq <= 1:
		return nil
	case archived.Seq == 0:
		return []Problem{{1, fmt.Sprintf("missing, up to %d", first.Seq-1)}}
	case first.hash(archived.Hash[:]) != first.Hash:
		return []Problem{{first.Seq, "modified or reordered"}}
	}
	return nil
}
