package destination

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"

	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
)

func locateSetFailure(stateDir, to string) string {
	return filepath.Join(stateDir, fmt.Sprintf("%.6x-set-failure", sha256.Sum256([]byte(to))))
}

// RecordSetFailure stores why the last set in a destination failed although its parts succeeded, or nil.
func RecordSetFailure(stateDir, to string, failure error) error {
	if failure == nil {
		return os.RemoveAll(locateSetFailure(stateDir, to))
	}
	return atomicfile.Put(locateSetFailure(stateDir, to), []byte(failure.Error()), 0o600)
}

// ReadSetFailure returns what RecordSetFailure has stored, or "".
func ReadSetFailure(stateDir, to string) string {
	text, _ := atomicfile.Read(locateSetFailure(stateDir, to), 64<<10) // absent after a complete set
	return string(text)
}
