package datadir

import "path/filepath"

// SchemaPermit is the file for store.PermitNewerSchemas, which the appliance writes and all services read.
func SchemaPermit(data string) string {
	if IsSeparated(data) {
		data = Published(data, "core")
	}
	return filepath.Join(data, "upgrading-from")
}
