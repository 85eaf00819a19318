package wire

// maxListedMembers is the size up to which clients keep the whole member list of a space.
const maxListedMembers = 1000

// IsLarge reports whether the space has so many members that no ordinary action may list them.
func (s Space) IsLarge() bool { return s.Members > maxListedMembers }

// GroupChoice repeats the choice of a directory group that has been made at the KMS.
type GroupChoice struct {
	Group string `json:"group" pattern:"^[a-z0-9_]{0,64}$" doc:"ID of the group. Empty: the space follows none, and keeps its members."`
}
