package id

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"strings"
)

// markedRandom is the number of random bytes in a marked room ID. The mark replaces the other four.
const markedRandom = 6

// NewMarked returns a room ID for which IsMarked holds. A node that knows no marks accepts it as any
// other. It has only 48 random bits, so the caller must check that it is unused.
func (r *Rooms) NewMarked() string {
	b := make([]byte, markedRandom, roomRandom+roomMAC)
	_, _ = rand.Read(b)
	b = append(b, r.computeMark(b)...)
	return group(encoding.EncodeToString(append(b, r.mac(b)...)))
}

// IsMarked reports whether a canonical room ID is from NewMarked. Another ID passes with a
// probability of 2^-32.
func (r *Rooms) IsMarked(room string) bool {
	b, err := encoding.DecodeString(strings.ReplaceAll(room, "-", ""))
	return err == nil && len(b) == roomRandom+roomMAC && hmac.Equal(b[markedRandom:roomRandom], r.computeMark(b[:markedRandom]))
}

func (r *Rooms) computeMark(b []byte) []byte {
	h := hmac.New(sha256.New, r.key)
	h.Write([]byte("sotto room mark 1\x00"))
	h.Write(b)
	return h.Sum(nil)[:roomRandom-markedRandom]
}
