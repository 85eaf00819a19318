package credential

import (
	"strings"

	"github.com/sotto-edge/sotto/internal/auth/id"
)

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

// linkParentMark separates a host link's own ID from that of the host token that issued it.
const linkParentMark = "+"

// NewHostLink returns the ID of a host link that derives from a host token.
func NewHostLink(parent string) string { return id.New(HostLinkPrefix) + linkParentMark + parent }

// FindLinkParent is the inverse of NewHostLink. It returns "" for any other ID.
func FindLinkParent(hostLink string) string {
	_, parent, _ := strings.Cut(hostLink, linkParentMark)
	return parent
}

// hostTokenMark separates the ID of a join or rejoin token from that of the host token from which it derives.
const hostTokenMark = "~"

// AppendHostToken returns the ID of a token that derives from a host token, if there is one.
func AppendHostToken(own, hostToken string) string {
	if hostToken == "" {
		return own
	}
	return own + hostTokenMark + hostToken
}

// FindHostToken is the inverse of AppendHostToken.
func FindHostToken(derived string) string {
	_, hostToken, _ := strings.Cut(derived, hostTokenMark)
	return hostToken
}
