package ratelimit

import (
	"strconv"
	"testing"
)

func TestSourceOf(t *testing.T) {
	one, same, other := SourceOf("[2001:db8:1::1]:5"), SourceOf("[2001:db8:1::2]:6"), SourceOf("198.51.100.1:7")
	if one != same || one == other || SourceOf("[::ffff:198.51.100.1]:9") != other || SourceOf("[fe80::1%eth0]:1") != SourceOf("[fe80::2]:1") {
		t.Errorf("networks %v %v %v", one, same, other)
	}
	for _, nobody := range []string{"127.0.0.1:1", "[::1]:1", "", "somewhere"} {
		if SourceOf(nobody).IsValid() {
			t.Errorf("%q counts as %v", nobody, SourceOf(nobody))
		}
	}
}

func TestShares(t *testing.T) {
	var s Shares
	one, other := SourceOf("198.51.100.1:1"), SourceOf("198.51.100.2:1")
	s.Acquire(one)
	s.Acquire(one)
	if !s.OverShare(one, 2) || s.OverShare(one, 3) || s.OverShare(other, 1) {
		t.Errorf("shares %v", s.of)
	}
	s.Release(one)
	if s.OverShare(one, 2) {
		t.Error("what is given back counts")
	}
	s.Release(one)
	for i := range 4 { // of one site, in networks of its own each
		n := SourceOf("[2001:db8:1:" + strconv.Itoa(i) + "::1]:1")
		if s.OverShare(n, 2) {
			t.Errorf("network %d is greedy", i)
		}
		s.Acquire(n)
	}
	if !s.OverShare(SourceOf("[2001:db8:1:9::1]:1"), 2) || s.OverShare(SourceOf("[2001:db8:2::1]:1"), 2) {
		t.Errorf("shares %v", s.of)
	}
	for i := range 4 {
		s.Release(SourceOf("[2001:db8:1:" + strconv.Itoa(i) + "::1]:1"))
	}
	nobody := SourceOf("127.0.0.1:1")
	s.Acquire(nobody)
	if s.OverShare(nobody, 0) || len(s.of) != 0 {
		t.Errorf("nobody is greedy: %v", s.of)
	}
	s.Release(nobody)
}
