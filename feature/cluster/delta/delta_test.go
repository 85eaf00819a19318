package delta_test

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/feature/cluster/delta"
	"github.com/sotto-edge/sotto/internal/format/plain"
)

const limit = 1 << 20

// piece is a part of a checkpoint. One without an owner is shared.
type piece struct {
	owner string
	data  []byte
}

func buildBase(pieces ...piece) *delta.Base {
	b, parts := []byte("header"), []plain.Part{{}}
	for _, p := range pieces {
		parts, b = append(parts, plain.Part{Start: len(b), Owner: plain.Owner{ID: p.owner}}), append(b, p.data...)
	}
	base := delta.NewBase(b, parts)
	return &base
}

func drawBytes(r *rand.Rand, n int) []byte {
	b := make([]byte, n)
	for i := range b {
		b[i] = byte(r.IntN(1 + 255*(n%2))) // even lengths are all zeros, which match anywhere
	}
	return b
}

func TestRandomEditsAreReproduced(t *testing.T) {
	for seed := range uint64(50) {
		r := rand.New(rand.NewPCG(seed, 0))
		pieces := []piece{{"first", drawBytes(r, 999)}}
		sent := buildBase(pieces...)
		held := delta.NewBase(sent.Bytes(), nil)
		for step := range 200 {
			for range r.IntN(4) {
				switch i := r.IntN(len(pieces)); r.IntN(6) {
				case 0:
					pieces = slices.Insert(pieces, i, piece{[]string{"", fmt.Sprint(step)}[r.IntN(2)], drawBytes(r, r.IntN(500))})
				case 1:
					pieces = slices.Delete(pieces, i, min(i+1, len(pieces)-1))
				case 2:
					pieces[i], pieces[0] = pieces[0], pieces[i]
				default:
					from := r.IntN(len(pieces[i].data) + 1)
					pieces[i].data = slices.Replace(pieces[i].data, from, min(from+r.IntN(40), len(pieces[i].data)), drawBytes(r, r.IntN(40))...)
				}
			}
			next := buildBase(pieces...)
			var err error
			if held, err = delta.Apply(&held, delta.Encode(sent, next), limit); err != nil || !bytes.Equal(held.Bytes(), next.Bytes()) {
				t.Fatalf("seed %d, step %d: the result differs: %v", seed, step, err)
			}
			sent = next
		}
	}
}

func TestDeltaIsAsSmallAsTheChange(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 0))
	var pieces []piece
	for i := range 200 {
		pieces = append(pieces, piece{fmt.Sprint(i), drawBytes(r, 4999)}, piece{"", drawBytes(r, 99)})
	}
	base := buildBase(pieces...)
	pieces[100].data = slices.Insert(pieces[100].data, 2000, drawBytes(r, 99)...)
	if size := len(delta.Encode(base, buildBase(pieces[2:]...))); size > 200 {
		t.Errorf("a leave and 99 new bytes take %d bytes", size)
	}
}

func TestSizeDoesNotRevealAnotherParticipantsSecret(t *testing.T) {
	secret, wrong := []byte("the key of another participant!!"), []byte("THE_KEY_OF_ANOTHER_PARTICIPANT??")
	for _, victim := range []string{"victim", ""} {
		for _, attacker := range []string{"attacker", ""} {
			measure := func(guess []byte) int {
				return len(delta.Encode(buildBase(piece{victim, secret}, piece{attacker, []byte("name")}), buildBase(piece{victim, secret}, piece{attacker, guess})))
			}
			if near, far := measure(slices.Concat(secret[:31], wrong[31:])), measure(wrong); near != far {
				t.Errorf("owners %q and %q: %d bytes for a near guess, %d for a wrong one", victim, attacker, near, far)
			}
		}
	}
}

func TestBadDeltasAreRefused(t *testing.T) {
	base, next := buildBase(piece{"a", []byte("the first state")}), buildBase(piece{"a", []byte("the first state, changed")})
	good := delta.Encode(base, next)
	for _, other := range []*delta.Base{next, {}} {
		if _, err := delta.Apply(other, good, limit); !errors.Is(err, delta.ErrOtherBase) {
			t.Errorf("another base: %v", err)
		}
	}
	if _, err := delta.Apply(base, good, len(next.Bytes())-1); !errors.Is(err, delta.ErrMalformed) {
		t.Errorf("beyond the limit: %v", err)
	}
	for i := range good {
		changed := slices.Clone(good)
		changed[i] ^= 0x10
		for _, bad := range [][]byte{good[:i], changed} {
			if got, err := delta.Apply(base, bad, limit); err == nil && !bytes.Equal(got.Bytes(), next.Bytes()) {
				t.Errorf("%x gave %q", bad, got.Bytes())
			}
		}
	}
}

func FuzzApply(f *testing.F) {
	base := buildBase(piece{"a", []byte("the first state of a meeting")})
	f.Add(delta.Encode(base, buildBase(piece{"a", []byte("the second state of a meeting")})))
	f.Fuzz(func(t *testing.T, b []byte) {
		if got, err := delta.Apply(base, b, 4096); err == nil && len(got.Bytes()) > 4096 {
			t.Errorf("%d bytes exceed the limit", len(got.Bytes()))
		}
		next := buildBase(piece{"a", b})
		if got, err := delta.Apply(base, delta.Encode(base, next), len(next.Bytes())); err != nil || !bytes.Equal(got.Bytes(), next.Bytes()) {
			t.Errorf("the result differs: %v", err)
		}
	})
}
