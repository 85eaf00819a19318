// Package featureswitch names the features that an organisation can turn off for its users
// (docs/administer/policy.md). The identity service resolves the switches, and each server enforces
// those of its own features.
package featureswitch

import (
	"slices"
	"strings"
)

// The names are stored and appear in tokens.
const (
	Meetings  = "meetings"  // create and schedule meetings
	Recording = "recording" // start a recording
	Telephone = "telephone" // dial out from a meeting
	Messaging = "messaging"
	Files     = "files"    // upload and download in spaces
	Bots      = "bots"     // own bots, register and approve integrations
	Captions  = "captions" // caption one's own speech, and start the captions connector

	Broadcasts = "broadcasts" // create a viewer link, and start a live stream
)

// Names returns all features.
func Names() []string {
	return []string{Meetings, Recording, Telephone, Messaging, Files, Bots, Captions, Broadcasts}
}

// IsListed reports whether a space-separated list contains a feature.
func IsListed(list, name string) bool { return slices.Contains(strings.Fields(list), name) }
