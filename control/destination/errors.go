package destination

import (
	"errors"
	"strings"
	"syscall"
)

// DataReserve is the number of bytes that the temporary files of backups leave free on the disk of the data.
const DataReserve = 512 << 20

// FullRemedy is the remedy for ErrFull.
const FullRemedy = "free some space, or lower backup.keep_days; the backup is retried automatically"

var (
	// ErrFull means that a destination, or the disk on which a backup is prepared, lacks space.
	ErrFull = errors.New("not enough space")
	// ErrNoMarker means that a destination is not known to be the right one, so nothing is written to it.
	ErrNoMarker = errors.New("the destination lacks its marker")
	// ErrShared means that two installations back up to one destination, from which a restore could mix them.
	ErrShared = errors.New("another installation wrote a backup to this destination")
)

// IsFull reports whether removing files may correct an error.
func IsFull(err error) bool { return err != nil && ReportsFull(err.Error()) }

// ReportsFull is IsFull for the text of an error, which is all that other processes and nodes get.
func ReportsFull(text string) bool {
	return strings.Contains(text, ErrFull.Error()) || strings.Contains(text, syscall.ENOSPC.Error()) || strings.Contains(text, syscall.EDQUOT.Error())
}
