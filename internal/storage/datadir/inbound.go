package datadir

import "path/filepath"

// File names in the data directory of an inbound service.
const (
	InboundKey        = "service.key" // of its KMS account
	InboundOpsSocket  = "ops.sock"    // readiness and metrics
	InboundLinkSocket = "link.sock"   // the appliance connects to it
	InboundTLS        = "tls"         // the self-signed certificate of a service on another machine
)

// Inbound returns the data directory of the inbound service that the appliance runs.
func Inbound(data string) string { return filepath.Join(ServicesRoot(data), "inbound") }
