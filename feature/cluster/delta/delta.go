// Package delta describes a checkpoint by its differences from the previous one.
//
// The sender calls [Encode], and the receiver [Apply]. Both then keep the checkpoint as their [Base].
//
// Guarantees:
//   - Apply returns exactly the sender's bytes, or an error.
//   - The size of a delta does not tell whether one participant's text resembles another's secret, as
//     that of compressed data would. A part with an owner is compared only with that owner's previous
//     part, and any other part matches as a whole or not at all.
//
// A delta has the CRC-32C of the base and of the result, and the result's length. Operations follow, each
// with the length and bytes of a literal, the length of a copy from the base, and that copy's distance from
// where the previous one would have continued. Lengths and distances are varints.
package delta

import (
	"encoding/binary"
	"errors"
	"hash/crc32"

	"github.com/sotto-edge/sotto/internal/format/plain"
	"github.com/sotto-edge/sotto/internal/system/bufpool"
)

// The errors of Apply.
var (
	ErrOtherBase = errors.New("delta: the base is not the sender's")
	ErrMalformed = errors.New("delta: malformed")
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Base is a copy of a checkpoint, which may hold keys. The zero value is empty.
type Base struct {
	bytes []byte
	parts []plain.Part // only the sender needs them
	sum   uint32
}

// NewBase copies a checkpoint, and keeps its parts.
func NewBase(checkpoint []byte, parts []plain.Part) Base {
	return Base{append(bufpool.Get(len(checkpoint)), checkpoint...), parts, crc32.Checksum(checkpoint, castagnoli)}
}

// Bytes returns the checkpoint, which is valid until Wipe.
func (b *Base) Bytes() []byte { return b.bytes }

// Wipe zeroizes the copy, and leaves the Base empty.
func (b *Base) Wipe() {
	bufpool.Put(b.bytes)
	*b = Base{}
}

// Apply returns the checkpoint that a delta describes, if it has at most limit bytes.
func Apply(base *Base, delta []byte, limit int) (Base, error) {
	if len(delta) < 8 {
		return Base{}, ErrMalformed
	}
	if len(base.bytes) == 0 || binary.BigEndian.Uint32(delta) != base.sum {
		return Base{}, ErrOtherBase
	}
	size, n := binary.Uvarint(delta[8:])
	if n <= 0 || size > uint64(limit) {
		return Base{}, ErrMalformed
	}
	next := Base{bytes: bufpool.Get(int(size)), sum: binary.BigEndian.Uint32(delta[4:])}
	if !next.runOperations(base.bytes, delta[8+n:], int(size)) || crc32.Checksum(next.bytes, castagnoli) != next.sum {
		next.Wipe()
		return Base{}, ErrMalformed
	}
	return next, nil
}

func (b *Base) runOperations(base, operations []byte, size int) bool {
	ok, position := true, 0
	read := func(least, most int) int {
		v, n := binary.Varint(operations)
		if ok = ok && n > 0 && v >= int64(least) && v <= int64(most); !ok {
			return 0
		}
		operations = operations[n:]
		return int(v)
	}
	for len(operations) > 0 {
		literal := read(0, size-len(b.bytes))
		if literal > len(operations) {
			return false
		}
		b.bytes, operations, position = append(b.bytes, operations[:literal]...), operations[literal:], position+literal
		length := read(0, size-len(b.bytes))
		if position += read(-position, len(base)-length-position); !ok {
			return false
		}
		b.bytes, position = append(b.bytes, base[position:position+length]...), position+length
	}
	return len(b.bytes) == size
}
