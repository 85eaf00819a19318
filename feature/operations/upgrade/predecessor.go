package upgrade

import (
	"cmp"
	"fmt"

	process "github.com/sotto-edge/sotto/control/upgrade"
	"github.com/sotto-edge/sotto/internal/version"
)

// CheckPredecessor refuses to succeed a process whose version is too old. Call it before the database
// is migrated.
func CheckPredecessor(p *process.Process) error {
	if predecessor := p.Predecessor(); predecessor != nil {
		return checkPredecessorVersion(predecessor.Settings[inheritedVersion])
	}
	return nil
}

func checkPredecessorVersion(running string) error {
	if version.IsSupported(running) {
		return nil
	}
	return fmt.Errorf("version %s is too old for an upgrade in place: upgrade it to %s first, or restart the server if it is not in a cluster",
		cmp.Or(running, "1.2.0 or earlier"), version.OldestSupported)
}
