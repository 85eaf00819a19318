package datadir

import "path/filepath"

// File names in the data directory of a SIP gateway.
const (
	SIPSecretKey     = "secret-key"      // encrypts the passwords in the database
	SIPNextSecretKey = "secret-key.next" // exists while that key is being replaced
	SIPServiceKey    = "service.key"     // of the KMS service account
	SIPOpsSocket     = "ops.sock"        // HTTP: readiness and metrics
	SIPAttachSocket  = "attach.sock"     // the appliance sends a child gateway its settings
)

// SIP returns the data directory of the SIP gateway within an appliance's.
func SIP(data string) string { return filepath.Join(ServicesRoot(data), "sip") }
