package datadir

import "path/filepath"

// File names in the data directory of a content process.
const (
	ContentOpsSocket      = "ops.sock"      // readiness and status
	ContentCoreSocket     = "core.sock"     // the link's connection on which the appliance is the server
	ContentRequestsSocket = "requests.sock" // the link's connection for the requests of clients
	ContentEnabled        = "enabled"       // exists once a service has been given consent
)

// Content returns the data directory of the content process that the appliance runs.
func Content(data string) string { return filepath.Join(ServicesRoot(data), "content") }
