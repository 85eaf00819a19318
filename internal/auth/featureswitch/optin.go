package featureswitch

// Whiteboard lets guests draw too, so its switch applies to a whole organization.
const Whiteboard = "whiteboard"

// ListOptIn returns the features that are off until an organization turns them on. They have no
// switches for groups or users, and are not among [Names].
func ListOptIn() []string { return []string{Whiteboard} }
