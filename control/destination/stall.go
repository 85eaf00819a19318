package destination

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

// StallRemedy is the remedy for ErrStalled.
const StallRemedy = "check the share's server and the network; if you have to mount the share again, restart Sotto afterwards"

// ErrStalled means that the operations on a directory block.
var ErrStalled = errors.New("the destination does not respond")

func locateStall(stateDir, to string) string {
	return filepath.Join(stateDir, fmt.Sprintf("%.6x-stalled", sha256.Sum256([]byte(to))))
}

// RecordStall stores whether a destination is stalled.
func RecordStall(stateDir, to string, stalled bool) error {
	if !stalled {
		return os.RemoveAll(locateStall(stateDir, to))
	}
	return os.WriteFile(locateStall(stateDir, to), nil, 0o600)
}

// IsStalled returns what RecordStall has stored.
func IsStalled(stateDir, to string) bool {
	_, err := os.Lstat(locateStall(stateDir, to))
	return err == nil
}
