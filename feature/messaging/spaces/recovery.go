package spaces

import (
	"fmt"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// recoverySkip exceeds the number of changes of one space that a replica can lack.
const recoverySkip int64 = 1 << 24

var (
	selectNewest     = Domain.Query(`SELECT COALESCE(MAX(version), 0), COALESCE(MAX(epoch), 0) FROM msg_space`)
	skipVersions     = Domain.Query(`UPDATE msg_space SET version = ?, epoch = ?`)
	insertRecoveries = Domain.Query(`INSERT INTO msg_recovery (space, version, skipped, sequence) SELECT id, CAST(? AS BIGINT), ? - version, sequence FROM msg_space`)
	selectReused     = Domain.Query(`SELECT COALESCE(MIN(sequence) + 1, 0) FROM msg_recovery WHERE space = ? AND version > ?`)
)

// SkipLostChanges continues all spaces beyond any version and epoch that a client may have seen on a
// lost primary, or since a backup. Otherwise it would ignore new messages, and encrypt with a key that
// the KMS has lost. Sequence numbers are used again, because clients count unread messages by them.
func SkipLostChanges(tx *store.Tx) error {
	var version, epoch int64
	if err := tx.One(selectNewest, nil, &version, &epoch); err != nil {
		return err
	}
	// Only the clock exceeds what an earlier restore, of which this database has no record, has used.
	// Microseconds are exact in JavaScript until the year 2255.
	next := max(max(version, epoch)+recoverySkip, time.Now().UnixMicro())
	if _, err := tx.Exec(insertRecoveries, next, next); err != nil {
		return err
	}
	_, err := tx.Exec(skipVersions, next, next)
	return err
}

// FormatChangeCount returns an SQL expression for the number of changes after a version, in the row
// of msg_space with the given alias. Versions that [SkipLostChanges] has skipped are no changes.
func FormatChangeCount(alias, after string) string {
	return fmt.Sprintf(`%[1]s.version - %[2]s - CASE WHEN %[1]s.version < %[3]d THEN 0 ELSE
		(SELECT COALESCE(SUM(CASE WHEN r.version - %[2]s < r.skipped THEN r.version - %[2]s ELSE r.skipped END), 0)
		FROM msg_recovery r WHERE r.space = %[1]s.id AND r.version > %[2]s) END`, alias, after, recoverySkip)
}

// findReusedSequence returns wire.Messages.ReusedFrom for a client that knows a version.
func findReusedSequence(tx *store.Tx, space wire.Space, known int64) (sequence int64, err error) {
	if space.Version >= recoverySkip {
		err = tx.One(selectReused, []any{space.ID, known}, &sequence)
	}
	return sequence, err
}
