package delta

import (
	"bytes"
	"encoding/binary"
	"hash/maphash"
	"math/bits"

	"github.com/sotto-edge/sotto/internal/format/plain"
	"github.com/sotto-edge/sotto/internal/system/bufpool"
)

const (
	// minCopy is the shortest copy that is worth its operation.
	minCopy = 5
	// maxShift covers the varints of a few counters that have changed their lengths.
	maxShift = 3
	// After searchAfter bytes without a match nearby, the rest of the owner's part is searched.
	searchAfter = 12
	anchorBits  = 12
)

type encoder struct {
	base, next *Base
	out        []byte

	// next.bytes[:done] is encoded. The pending operation has the literal up to copyAt, and then a copy.
	done, copyAt, copyFrom, copyLength int
	position                           int // in the base, after the last encoded copy

	seed    maphash.Seed
	owned   map[plain.Owner]int // parts of the base
	shared  map[uint64]int      // the same by their hash
	anchors [1 << anchorBits]int32
}

// Encode returns the delta from base to next, which need their parts. It may hold keys, and belongs to bufpool.
func Encode(base, next *Base) []byte {
	e := &encoder{base: base, next: next, out: bufpool.Get(len(next.bytes) + 64), seed: maphash.MakeSeed(), owned: map[plain.Owner]int{}, shared: map[uint64]int{}}
	e.out = binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(e.out, base.sum), next.sum)
	e.out = binary.AppendUvarint(e.out, uint64(len(next.bytes)))
	for i, p := range base.parts {
		if p.Owner != (plain.Owner{}) {
			e.owned[p.Owner] = i
		} else {
			e.shared[maphash.Bytes(e.seed, base.getPart(i))] = i
		}
	}
	expected := 0 // the part of the base that follows the last match
	for i, p := range next.parts {
		if p.Owner == (plain.Owner{}) {
			expected = e.matchWhole(i, expected) + 1
		} else if old, ok := e.owned[p.Owner]; ok {
			e.matchWithin(i, old)
			expected = old + 1
		}
	}
	if e.addCopy(len(next.bytes), 0, 0); e.done < len(next.bytes) {
		e.writeOperation()
	}
	return e.out
}

func (b *Base) getPart(i int) []byte {
	if i+1 < len(b.parts) {
		return b.bytes[b.parts[i].Start:b.parts[i+1].Start]
	}
	return b.bytes[b.parts[i].Start:]
}

// matchWhole copies a shared part if the base has an equal one. It returns that one's index, or else expected.
func (e *encoder) matchWhole(i, expected int) int {
	part := e.next.getPart(i)
	isEqual := func(old int) bool {
		return old < len(e.base.parts) && e.base.parts[old].Owner == plain.Owner{} && bytes.Equal(e.base.getPart(old), part)
	}
	old := expected
	if !isEqual(old) {
		if old = e.shared[maphash.Bytes(e.seed, part)]; len(part) < minCopy || !isEqual(old) {
			return expected
		}
	}
	e.addCopy(e.next.parts[i].Start, e.base.parts[old].Start, len(part))
	return old
}

// matchWithin copies the runs that an owner's part has in common with its previous one.
func (e *encoder) matchWithin(i, old int) {
	part, previous, indexed := e.next.getPart(i), e.base.getPart(old), false
	for at, from, missed := 0, 0, 0; at < len(part); {
		found, length := findNearby(part[at:], previous, from)
		if length == 0 && missed >= searchAfter && len(part)-at >= 8 {
			if !indexed {
				e.indexAnchors(previous)
				indexed = true
			}
			found = int(e.anchors[hashAnchor(part[at:])]) // it may be left from another part, but only previous is compared
			if length = measureMatch(part[at:], previous, found); length < searchAfter {
				length = 0
			}
		}
		if length == 0 {
			at, from, missed = at+1, from+1, missed+1
			continue
		}
		e.addCopy(e.next.parts[i].Start+at, e.base.parts[old].Start+found, length)
		at, from, missed = at+length, found+length, 0
	}
}

// findNearby returns a match of b at the position from, or else the longest within maxShift of it.
func findNearby(b, previous []byte, from int) (found, length int) {
	if len(b) < minCopy {
		return 0, 0
	}
	if length = measureMatch(b, previous, from); length >= minCopy {
		return from, length
	}
	start := binary.LittleEndian.Uint32(b)
	for candidate := max(0, from-maxShift); candidate <= min(from+maxShift, len(previous)-minCopy); candidate++ {
		if binary.LittleEndian.Uint32(previous[candidate:]) != start {
			continue
		}
		if n := measureMatch(b, previous, candidate); n > length {
			found, length = candidate, n
		}
	}
	if length <= minCopy {
		return 0, 0
	}
	return found, length
}

// measureMatch returns the length of the common prefix of b and previous[from:], where from may be out of range.
func measureMatch(b, previous []byte, from int) (n int) {
	if from < 0 || from >= len(previous) {
		return 0
	}
	previous = previous[from:]
	limit := min(len(b), len(previous))
	for ; n+8 <= limit; n += 8 {
		if difference := binary.LittleEndian.Uint64(b[n:]) ^ binary.LittleEndian.Uint64(previous[n:]); difference != 0 {
			return n + bits.TrailingZeros64(difference)/8
		}
	}
	for n < limit && b[n] == previous[n] {
		n++
	}
	return n
}

func hashAnchor(b []byte) uint64 {
	return binary.LittleEndian.Uint64(b) * 0x9e3779b97f4a7c15 >> (64 - anchorBits)
}

func (e *encoder) indexAnchors(previous []byte) {
	for from := len(previous) - 8; from >= 0; from -= 4 {
		e.anchors[hashAnchor(previous[from:])] = int32(from)
	}
}

// addCopy says that next has bytes of the base at a position. What lies between two copies is a literal.
func (e *encoder) addCopy(at, from, length int) {
	if at == e.copyAt+e.copyLength && from == e.copyFrom+e.copyLength && length > 0 {
		e.copyLength += length
		return
	}
	if e.copyLength > 0 {
		e.writeOperation()
	}
	e.copyAt, e.copyFrom, e.copyLength = at, from, length
}

func (e *encoder) writeOperation() {
	literal := e.next.bytes[e.done:e.copyAt]
	e.out = append(binary.AppendVarint(e.out, int64(len(literal))), literal...)
	e.out = binary.AppendVarint(binary.AppendVarint(e.out, int64(e.copyLength)), int64(e.copyFrom-e.position-len(literal)))
	e.done, e.position = e.copyAt+e.copyLength, e.copyFrom+e.copyLength
}
