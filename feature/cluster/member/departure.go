package member

import (
	"errors"
	"io/fs"
	"os"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/feature/cluster/dbcluster"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
)

// departureSuffix follows the cluster directory's name in that of a file which says that the node has left
// a cluster with other members.
const departureSuffix = "-left"

const (
	departureCause  = "this node has left a cluster that has other members, and its database may be outdated"
	departureRemedy = "join it again with `ssh MEMBER sotto setup invite | sotto setup join`, or run `sotto ctl cluster init` if no member is left"
)

var errDeparted = errors.New(departureCause + ": " + departureRemedy)

// recordDeparture precedes the end of a membership.
func recordDeparture(dir string, wasLast bool) error {
	if wasLast {
		return forgetDeparture(dir)
	}
	return atomicfile.Put(dir+departureSuffix, nil, 0o600)
}

func forgetDeparture(dir string) error { return os.RemoveAll(dir + departureSuffix) }

// checkDeparture keeps a former member from serving alone with the built-in database. After a recovery, its
// servers can have a primary of their own, and its keepalived can take the virtual address.
func checkDeparture(dir string, cfg config.Config) error {
	if _, err := os.Lstat(dir + departureSuffix); errors.Is(err, fs.ErrNotExist) || !dbcluster.IsConfigured(cfg.Store.Database) {
		return nil
	}
	return errDeparted
}
