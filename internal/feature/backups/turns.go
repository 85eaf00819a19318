package backups

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"path/filepath"
	"time"

	"github.com/sotto-edge/sotto/internal/control/supervisor"
	"github.com/sotto-edge/sotto/internal/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/feature/cluster/pki"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

const (
	// turnsVariable names the file of turns to a service. Without it, the service keeps its own schedule.
	turnsVariable = "SOTTO_SERVICE_BACKUP_TURNS"
	maxTurnsBytes = 256 << 10
	// nodePrefix begins the name of the directory with one cluster node's backups of a service.
	nodePrefix = "node-"
)

// turns is the world-readable file with which the appliance orders the backups of its services.
type turns struct {
	Node  string          `json:"node,omitempty"` // empty outside a cluster
	Parts map[string]turn `json:"parts"`          // by formatTurnKey
	// CoreKey is the public key of the appliance, which the KMS accepts only for the appliance's own part.
	CoreKey string `json:"core_key,omitempty"`
}

// turn has the values of regular.Config.Follow and Retain for one process and destination.
type turn struct {
	After  time.Time `json:"after,omitzero"`
	Retain time.Time `json:"retain,omitzero"`
	// Last is for a KMS that cannot read the status file. A unit takes only that of the appliance.
	Last signedPart `json:"last,omitzero"`
}

func locateTurns(dataDir string) string {
	return filepath.Join(datadir.Published(dataDir, supervisor.Core), "backup-turns.json")
}

func formatTurnKey(service, to string) string {
	sum := sha256.Sum256([]byte(to))
	return service + "/" + hex.EncodeToString(sum[:8])
}

// readTurns returns the zero value for a file that is missing or invalid.
func readTurns(file string) (t turns) {
	text, err := atomicfile.Read(file, maxTurnsBytes)
	if err != nil || json.Unmarshal(text, &t) != nil || checkNodeName(t.Node) != nil {
		return turns{}
	}
	return t
}

func checkNodeName(name string) error {
	if name == "" {
		return nil
	}
	return pki.CheckName(node.ID(name))
}

// readNodeName returns the name of a cluster member, and otherwise "".
func readNodeName(dataDir string) string {
	identity, err := pki.Load(datadir.Cluster(dataDir))
	if err != nil {
		return ""
	}
	return string(identity.Name())
}
