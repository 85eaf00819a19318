// Package codec implements the presentation language of RFC 9420 §2.1.
//
// A structure describes its layout once, in a Code method that serves both Marshal and Unmarshal.
// Only the canonical encoding is accepted, so a parsed value encodes to the same bytes. No
// structure is recursive, which bounds the nesting.
package codec

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
)

const (
	// MaxSize is the size of the largest input in bytes.
	MaxSize = 4 << 20
	// MaxElements is the largest number of elements in a parsed vector.
	MaxElements = 1 << 15
)

// ErrMalformed is wrapped by every error of Unmarshal.
var ErrMalformed = errors.New("mls: malformed message")

// A Value has an encoding. Code must not change the value while it is written.
type Value interface{ Code(*Coder) }

// Func is a Value without a type of its own.
type Func func(*Coder)

// Code calls f.
func (f Func) Code(c *Coder) { f(c) }

// A Coder reads or writes. After the first error it reads nothing more.
type Coder struct {
	buf     []byte // the unread input, or the output
	reading bool
	err     error
}

// Marshal returns the concatenated encodings of the values.
func Marshal(values ...Value) []byte {
	c := Coder{buf: make([]byte, 0, 256)}
	for _, v := range values {
		v.Code(&c)
	}
	return c.buf
}

// Unmarshal parses all of data. The values refer to data afterwards.
func Unmarshal(data []byte, values ...Value) error {
	c := Coder{buf: data, reading: true}
	if len(data) > MaxSize {
		c.Fail("too large")
	}
	for _, v := range values {
		v.Code(&c)
	}
	if len(c.buf) > 0 {
		c.Fail("trailing bytes")
	}
	return c.err
}

// Fail ends reading with an error.
func (c *Coder) Fail(reason string) {
	if c.reading && c.err == nil {
		c.err, c.buf = fmt.Errorf("%w: %s", ErrMalformed, reason), nil
	}
}

// Padding reads the rest of the input, which must be zero. It writes nothing.
func (c *Coder) Padding() {
	if c.reading && slices.ContainsFunc(c.take(len(c.buf)), func(b byte) bool { return b != 0 }) {
		c.Fail("nonzero padding")
	}
}

// Fixed codes an array of bytes.
func (c *Coder) Fixed(b []byte) {
	if c.reading {
		copy(b, c.take(len(b)))
		return
	}
	c.buf = append(c.buf, b...)
}

// Length codes the header of a vector (RFC 9420 §2.1.2).
func (c *Coder) Length(n *int) {
	if !c.reading {
		c.buf = appendLength(c.buf, *n)
		return
	}
	first := c.take(1)
	if first == nil {
		return
	}
	prefix := first[0] >> 6
	value := int(first[0] & 0x3f)
	for _, b := range c.take(1<<prefix - 1) {
		value = value<<8 | int(b)
	}
	if prefix == 3 || value < [...]int{0, 1 << 6, 1 << 14}[prefix] {
		c.Fail("invalid vector length")
		return
	}
	*n = value
}

// Bytes codes an opaque vector.
func (c *Coder) Bytes(b *[]byte) {
	n := len(*b)
	c.Length(&n)
	if c.reading {
		*b = c.take(n)
		return
	}
	c.buf = append(c.buf, *b...)
}

// Opaque returns an opaque vector for writing.
func Opaque(b []byte) Value { return Func(func(c *Coder) { c.Bytes(&b) }) }

// Raw returns bytes without a header for writing.
func Raw(b []byte) Value { return Func(func(c *Coder) { c.Fixed(b) }) }

type unsigned interface {
	~uint8 | ~uint16 | ~uint32 | ~uint64
}

// Number returns an integer for writing.
func Number[T unsigned](v T) Value { return Func(func(c *Coder) { Uint(c, &v) }) }

// Uint codes an integer.
func Uint[T unsigned](c *Coder, v *T) {
	size := 0
	for ones := uint64(^T(0)); ones != 0; ones >>= 8 {
		size++
	}
	var b [8]byte
	binary.BigEndian.PutUint64(b[:], uint64(*v))
	c.Fixed(b[8-size:])
	if c.reading {
		*v = T(binary.BigEndian.Uint64(b[:]))
	}
}

// VectorFunc codes a vector whose elements each code at least one byte.
func VectorFunc[T any](c *Coder, s *[]T, element func(*Coder, *T)) {
	if !c.reading {
		start := len(c.buf)
		for i := range *s {
			element(c, &(*s)[i])
		}
		var header [4]byte
		c.buf = slices.Insert(c.buf, start, appendLength(header[:0], len(c.buf)-start)...)
		return
	}
	var body []byte
	c.Bytes(&body)
	rest := c.buf
	for c.buf = body; len(c.buf) > 0; {
		if len(*s) == MaxElements {
			c.Fail("too many elements")
			break
		}
		*s = append(*s, *new(T))
		element(c, &(*s)[len(*s)-1])
	}
	if c.err == nil {
		c.buf = rest
	}
}

type pointer[T any] interface {
	*T
	Value
}

// Vector codes a vector of structures.
func Vector[T any, P pointer[T]](c *Coder, s *[]T) {
	VectorFunc(c, s, func(c *Coder, v *T) { P(v).Code(c) })
}

// Pointer codes a structure that is allocated when it is read.
func Pointer[T any, P pointer[T]](c *Coder, p **T) {
	if c.reading {
		*p = new(T)
	}
	P(*p).Code(c)
}

// Optional codes an optional structure (RFC 9420 §2.1.1).
func Optional[T any, P pointer[T]](c *Coder, p **T) {
	var present uint8
	if *p != nil {
		present = 1
	}
	Uint(c, &present)
	switch present {
	case 0:
	case 1:
		Pointer[T, P](c, p)
	default:
		c.Fail("invalid presence octet")
	}
}

func (c *Coder) take(n int) []byte {
	if n > len(c.buf) {
		c.Fail("truncated")
		return nil
	}
	b := c.buf[:n:n]
	c.buf = c.buf[n:]
	return b
}

func appendLength(b []byte, n int) []byte {
	switch {
	case n < 1<<6:
		return append(b, byte(n))
	case n < 1<<14:
		return binary.BigEndian.AppendUint16(b, uint16(n)|1<<14)
	}
	return binary.BigEndian.AppendUint32(b, uint32(n)|1<<31)
}
