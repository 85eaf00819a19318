package update

import (
	"os"

	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/version"
)

// updateSchemaPermit lets the running version start again although a rollout has migrated its
// databases; see store.PermitNewerSchemas. The permit ends once the node has settled on another
// version, so a later downgrade is refused.
func updateSchemaPermit(dataDir, running string, r rollout) error {
	file := datadir.SchemaPermit(dataDir)
	permitted, err := os.ReadFile(file)
	switch {
	case string(permitted) == running:
		return nil
	case r.Attempt != nil && version.Compare(r.Attempt.Version, running) > 0, r.Failure != nil && version.Compare(r.Failure.Version, running) > 0:
		return atomicfile.Put(file, []byte(running), 0o644)
	case err == nil && r.Failure == nil:
		return os.Remove(file)
	}
	return nil
}
