// Package coding adds to package plain the field types that the checkpoint of a room needs. Every
// function both writes and reads, and equal values give equal bytes.
package coding

import (
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/format/plain"
)

// LongText codes a string that may exceed the 65535 bytes of plain.Text.
func LongText(c *plain.Coder, v *string) {
	b := []byte(*v)
	if c.Blob(&b); c.Reading() {
		*v = string(b)
	}
}

// Digest codes a SHA-256 hash.
func Digest(c *plain.Coder, v *[32]byte) {
	b := v[:]
	if c.Blob(&b); len(b) != len(v) {
		c.Fail()
	} else if c.Reading() {
		copy(v[:], b)
	}
}

// Time codes a wall-clock time, for times that clients or operators see.
func Time(c *plain.Coder, v *time.Time) {
	Offset(c, v, time.Unix(0, 0))
}

// Offset codes a time as its distance from now, so that a deadline does not depend on the clocks
// of two nodes agreeing. The zero time stays zero.
func Offset(c *plain.Coder, v *time.Time, now time.Time) {
	set := !v.IsZero()
	if c.Bool(&set); !set {
		return
	}
	d := v.Sub(now)
	if plain.Int(c, &d); c.Reading() {
		*v = now.Add(d)
	}
}

// Prefix codes a network prefix, which may be the zero value.
func Prefix(c *plain.Coder, v *netip.Prefix) {
	b, err := v.MarshalText()
	if c.Blob(&b); c.Reading() {
		err = v.UnmarshalText(b)
	}
	if err != nil {
		c.Fail()
	}
}

// Map codes a map in the order of its keys. A map that was read is never nil.
func Map[V any](c *plain.Coder, v *map[string]V, value func(*plain.Coder, *V)) {
	keys := slices.Sorted(maps.Keys(*v))
	if c.Reading() {
		*v = map[string]V{}
	}
	plain.List(c, &keys, func(c *plain.Coder, key *string) {
		plain.Text(c, key)
		e := (*v)[*key]
		if value(c, &e); c.Reading() {
			(*v)[*key] = e
		}
	})
}

// Optional codes a value that may be nil.
func Optional[T any](c *plain.Coder, v **T, value func(*plain.Coder, *T)) {
	set := *v != nil
	if c.Bool(&set); !set {
		return
	}
	if c.Reading() {
		*v = new(T)
	}
	value(c, *v)
}
