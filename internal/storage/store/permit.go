package store

import (
	"os"

	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/version"
)

const permitVariable = "SOTTO_SCHEMA_PERMIT"

// PermitNewerSchemas lets this process and its children open databases that a later version has
// migrated, whenever a file holds their own version. A node runs on such a schema during every
// upgrade, and must be able to restart if the upgrade fails.
func PermitNewerSchemas(file string) {
	_ = os.Setenv(permitVariable, file) // fails only for a path with a NUL
}

func isNewerSchemaPermitted() bool {
	permitted, err := atomicfile.Read(os.Getenv(permitVariable), 1<<10)
	return err == nil && string(permitted) == version.String()
}
