package datadir

import "path/filepath"

// Streaming returns the data directory of the streaming connector that the appliance runs.
func Streaming(data string) string { return filepath.Join(ServicesRoot(data), "streaming") }

// Files in the data directory of a streaming connector.
const (
	StreamingKey          = "service.key" // of its KMS service account
	StreamingState        = "streams.sealed"
	StreamingAttachSocket = "attach.sock"
)
