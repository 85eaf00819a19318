package id

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"strings"
)

// markedRandom is the number of random bytes in a marked room ID. The mark replaces the other four.
const markedRandom = 6

// The labels of the marks.
const (
	ownedLabel   = "sotto room mark 1\x00"
	guardedLabel = "sotto room guard 1\x00"
)

// NewMarked returns a room ID for which IsMarked holds. A node that knows no marks accepts it as any
// other. It has only 48 random bits, so the caller must check that it is unused.
func (r *Rooms) NewMarked() string { return r.generateWithMark(ownedLabel) }

// IsMarked reports whether a canonical room ID is from NewMarked. Another ID passes with a
// probability of 2^-32.
func (r *Rooms) IsMarked(room string) bool { return r.hasMark(room, ownedLabel) }

// NewGuarded is NewMarked with the mark that IsGuarded checks.
func (r *Rooms) NewGuarded() string { return r.generateWithMark(guardedLabel) }

// IsGuarded is IsMarked for the IDs from NewGuarded.
func (r *Rooms) IsGuarded(room string) bool { return r.hasMark(room, guardedLabel) }

func (r *Rooms) generateWithMark(label string) string {
	b := make([]byte, markedRandom, roomRandom+roomMAC)
	_, _ = rand.Read(b)
	b = append(b, r.computeMark(label, b)...)
	return group(encoding.EncodeToString(append(b, r.mac(b)...)))
}

func (r *Rooms) hasMark(room, label string) bool {
	b, err := encoding.DecodeString(strings.ReplaceAll(room, "-", ""))
	return err == nil && len(b) == roomRandom+roomMAC && hmac.Equal(b[markedRandom:roomRandom], r.computeMark(label, b[:markedRandom]))
}

func (r *Rooms) computeMark(label string, b []byte) []byte {
	h := hmac.New(sha256.New, r.key)
	h.Write([]byte(label))
	h.Write(b)
	return h.Sum(nil)[:roomRandom-markedRandom]
}
