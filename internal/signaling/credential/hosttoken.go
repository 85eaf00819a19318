package credential

import "strings"

// The prefix of a host token's ID says what the removal of a host who joined with it does to the token.
const (
	// SharedHostPrefix marks a token that its room's creator may have passed on. It is suspended until the
	// meeting ends, because it may be the creator's only one.
	SharedHostPrefix = "h_"
	// PrivateHostPrefix marks a token that only its room's creator has. It stays valid.
	PrivateHostPrefix = "hp_"
	// HostLinkPrefix marks a token that was made to be passed on. It ends.
	HostLinkPrefix = "hl_"
)

// hostTokenMark separates the ID of a join or rejoin token from that of the host token from which it derives.
const hostTokenMark = "~"

// AppendHostToken returns the ID of a token that derives from a host token, if there is one.
func AppendHostToken(id, hostToken string) string {
	if hostToken == "" {
		return id
	}
	return id + hostTokenMark + hostToken
}

// FindHostToken is the inverse of AppendHostToken.
func FindHostToken(id string) string {
	_, hostToken, _ := strings.Cut(id, hostTokenMark)
	return hostToken
}
