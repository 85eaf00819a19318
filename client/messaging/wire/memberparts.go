package wire

import (
	"bytes"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"slices"
)

// A client that has a member list divides it into parts, and sends a digest of each. It receives the
// parts that differ. Unlike a version, this needs no counter that every reader of a space would write.
const (
	maxMemberParts  = 256
	membersPerPart  = 8
	partDigestBytes = 8
)

func findPart(account string, parts int) int {
	sum := sha256.Sum256([]byte(account))
	return int(binary.BigEndian.Uint16(sum[:])) % parts
}

func digestParts(members []Member, parts int) []byte {
	digests := make([]byte, parts*partDigestBytes)
	for _, m := range members {
		sum := sha256.Sum256(fmt.Appendf(nil, "%s %s %d", m.Account, m.Role, m.Read))
		digest := digests[findPart(m.Account, parts)*partDigestBytes:][:partDigestBytes]
		subtle.XORBytes(digest, digest, sum[:])
	}
	return digests
}

func countParts(known []Member) int { return min(len(known)/membersPerPart+1, maxMemberParts) }

// FormatKnownMembers returns the parameter that describes a client's copy of a member list.
func FormatKnownMembers(known []Member) string {
	return base64.RawURLEncoding.EncodeToString(digestParts(known, countParts(known)))
}

// OmitKnown removes the parts of the list that the client has, given the result of [FormatKnownMembers].
func (l *Members) OmitKnown(known string) error {
	theirs, err := base64.RawURLEncoding.DecodeString(known)
	parts := len(theirs) / partDigestBytes
	if err != nil || parts == 0 || parts > maxMemberParts || len(theirs)%partDigestBytes != 0 {
		return Errorf(CodeBadRequest, "known must be 1 to %d digests of %d bytes, in base64url without padding", maxMemberParts, partDigestBytes)
	}
	ours := digestParts(l.Members, parts)
	l.Parts = []int{}
	for i := range parts {
		if start, end := i*partDigestBytes, (i+1)*partDigestBytes; !bytes.Equal(ours[start:end], theirs[start:end]) {
			l.Parts = append(l.Parts, i)
		}
	}
	l.Members = slices.DeleteFunc(l.Members, func(m Member) bool { return !slices.Contains(l.Parts, findPart(m.Account, parts)) })
	return nil
}

// AddKnown reverses [Members.OmitKnown], except for the order. It leaves a whole list unchanged.
func (l *Members) AddKnown(known []Member) {
	if l.Parts == nil {
		return
	}
	for _, m := range known {
		if !slices.Contains(l.Parts, findPart(m.Account, countParts(known))) {
			l.Members = append(l.Members, m)
		}
	}
	l.Parts = nil
}
