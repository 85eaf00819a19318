// Package membership describes the members of a space that owns rooms. Messaging produces them, signaling
// applies them, and package roomcopy stores them.
package membership

// Role is what a member may do with the rooms of a space. The zero value is that of a non-member.
type Role uint8

// The roles.
const (
	Member    Role = iota + 1 // joins without knocking
	Moderator                 // also closes rooms and replaces their links
)

// ForeignPrefix precedes the user ID of a member of another installation, who joins as a guest.
const ForeignPrefix = "foreign:"

// Members maps account IDs to roles.
type Members map[string]Role

// Includes reports whether an account is a member.
func (m Members) Includes(account string) bool { return m[account] != 0 }
