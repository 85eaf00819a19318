// Package plain serializes state to bytes and back from a single description: a function that lists
// each field once, in order, and is run by a [Coder] that either writes or reads.
//
// Start with [NewWriter] and [NewReader]. Integers are big-endian and of fixed size, strings and byte
// slices have a length prefix, and lists have a count. More compact formats are written by hand and
// parsed with a [Reader], which Coder also uses.
//
// Guarantees:
//   - Encoding and decoding share one field list, so they cannot diverge.
//   - Decoding untrusted input is safe: lengths are checked against the remaining input before
//     anything is allocated, and the first error stops decoding.
//
// The package does not interpret the data. A caller that serializes keys must wrap the result in a
// type that cannot be logged.
package plain

import (
	"encoding/binary"
	"errors"
)

// ErrMalformed is the error of bytes that do not have the form that is read.
var ErrMalformed = errors.New("plain: malformed state")

// Coder writes to or reads from a byte string.
type Coder struct {
	w       []byte
	r       Reader // carries the error of either way
	reading bool
	compact bool
	parts   []Part // nil without TrackParts
	owned   bool   // within BeginOwned
}

// NewWriter returns a Coder that appends to dst.
func NewWriter(dst []byte) *Coder { return &Coder{w: dst} }

// NewReader returns a Coder that reads b.
func NewReader(b []byte) *Coder { return &Coder{r: Read(b), reading: true} }

// Reading says which way the Coder goes.
func (c *Coder) Reading() bool { return c.reading }

// UseVarints codes all further integers and counts as varints instead of in a fixed size.
func (c *Coder) UseVarints() { c.compact = true }

// varint codes v as a signed varint.
func (c *Coder) varint(v int64) int64 {
	if !c.reading {
		c.w = binary.AppendVarint(c.w, v)
		return v
	}
	v, n := binary.Varint(c.r.Rest())
	c.r.Require(n > 0)
	c.r.Take(max(n, 0))
	return v
}

// count codes the length of a blob or list. When reading, it is at most the remaining input.
func (c *Coder) count(n int) int {
	v := int64(n)
	switch {
	case c.compact:
		v = c.varint(v)
	case c.reading:
		v = int64(c.r.Uint32())
	default:
		c.w = binary.BigEndian.AppendUint32(c.w, uint32(n))
	}
	if c.reading {
		if c.r.Require(v >= 0 && v <= int64(len(c.r.Rest()))); !c.r.OK() {
			return 0
		}
	}
	return int(v)
}

// Bytes returns what was written, or what is left to read.
func (c *Coder) Bytes() []byte {
	if c.reading {
		return c.r.Rest()
	}
	return c.w
}

// Err returns the first error.
func (c *Coder) Err() error { return c.r.Err() }

// End returns the first error, or ErrMalformed if something is left to read.
func (c *Coder) End() error { return c.r.End() }

// Fail makes the Coder fail: for values that the description knows to be wrong.
func (c *Coder) Fail() { c.r.Require(false) }

// Number is what the fixed-size fields hold.
type Number interface {
	~uint8 | ~uint16 | ~uint32 | ~uint64 | ~int8 | ~int32 | ~int64 | ~int
}

// Int codes v in eight bytes or as a varint, whatever its size in memory. A value that does not fit
// the field it is read into is malformed.
func Int[T Number](c *Coder, v *T) {
	var u uint64
	switch {
	case !c.reading && c.compact && uint64(*v) < 64: // most values take one byte
		c.w = append(c.w, byte(*v)<<1)
		return
	case !c.reading && c.compact:
		c.w = binary.AppendVarint(c.w, int64(*v))
		return
	case !c.reading:
		c.w = binary.BigEndian.AppendUint64(c.w, uint64(*v))
		return
	case c.compact:
		u = uint64(c.varint(0))
	default:
		u = c.r.Uint64()
	}
	c.r.Require(uint64(T(u)) == u)
	if c.r.OK() {
		*v = T(u)
	}
}

// Bool codes v.
func (c *Coder) Bool(v *bool) {
	if !c.reading {
		c.w = AppendBool(c.w, *v)
		return
	}
	if b := c.r.Bool(); c.r.OK() {
		*v = b
	}
}

// Text codes a string of at most 65535 bytes.
func Text[T ~string](c *Coder, v *T) {
	if !c.reading {
		if len(*v) > 65535 {
			c.Fail()
			return
		}
		c.w = binary.BigEndian.AppendUint16(c.w, uint16(len(*v)))
		c.w = append(c.w, *v...)
		return
	}
	if b := c.r.Take(int(c.r.Uint16())); c.r.OK() {
		*v = T(b)
	}
}

// Blob codes bytes. What is read aliases the input.
func (c *Coder) Blob(v *[]byte) {
	n := c.count(len(*v))
	if !c.reading {
		c.w = append(c.w, *v...)
		return
	}
	if b := c.r.Take(n); c.r.OK() {
		*v = b
	}
}

// Encoded codes bytes that have their own encoding, and no length prefix. To read them, it calls measure with
// the remaining input, which returns their length, or -1 if they are malformed. What is read aliases the input.
func (c *Coder) Encoded(v *[]byte, measure func([]byte) int) {
	if !c.reading {
		c.w = append(c.w, *v...)
	} else if b := c.r.Take(measure(c.r.Rest())); c.r.OK() {
		*v = b
	}
}

// List codes a list, each element by each. Every element takes at least one byte, so that a count cannot promise more than there
// is to read. Reading into an empty list reuses its capacity.
func List[T any](c *Coder, v *[]T, each func(c *Coder, e *T)) {
	n := c.count(len(*v))
	if !c.reading {
		for i := range *v {
			c.startPart(Owner{})
			each(c, &(*v)[i])
		}
		c.startPart(Owner{})
		return
	}
	if !c.r.OK() {
		return
	}
	if len(*v) > 0 {
		*v = nil
	}
	if cap(*v) < min(n, 16) {
		*v = make([]T, 0, min(n, 16)) // not n: an element may be far larger than its encoding
	}
	for i := range n {
		var zero T
		*v = append(*v, zero)
		if each(c, &(*v)[i]); !c.r.OK() {
			*v = (*v)[:i]
			return
		}
	}
}
