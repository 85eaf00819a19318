package policy

import (
	"net/netip"
	"slices"
)

// Sources says from where clients may come. It does not change, and may be nil: from everywhere.
type Sources struct {
	denied  map[netip.Prefix]bool
	lengths [2][]int // of the networks in denied, the longest first, of IPv4 and IPv6
}

// NewSources makes a policy. Of all networks that have an address the longest prefix counts; of one that is in both lists, deny.
func NewSources(allow, deny []netip.Prefix) *Sources {
	s := &Sources{denied: make(map[netip.Prefix]bool)}
	for i, list := range [][]netip.Prefix{allow, deny} {
		for _, p := range list {
			p = plainPrefix(p).Masked()
			s.denied[p] = i == 1
			at := &s.lengths[family(p.Addr())]
			if !slices.Contains(*at, p.Bits()) {
				*at = append(*at, p.Bits())
			}
		}
	}
	for i := range s.lengths {
		slices.Sort(s.lengths[i])
		slices.Reverse(s.lengths[i])
	}
	return s
}

// Denied reports whether clients at an address are refused.
func (s *Sources) Denied(a netip.Addr) bool {
	denied, _ := s.match(a)
	return denied
}

// Allowed reports whether an address is allowed explicitly, which exempts it from rate limits.
func (s *Sources) Allowed(a netip.Addr) bool {
	denied, listed := s.match(a)
	return listed && !denied
}

func (s *Sources) match(a netip.Addr) (denied, listed bool) {
	a = plain(a)
	if s == nil || !a.IsValid() {
		return false, false
	}
	for _, bits := range s.lengths[family(a)] {
		p, _ := a.Prefix(bits) // never fails for a length of its family
		if denied, ok := s.denied[p]; ok {
			return denied, true
		}
	}
	return false, false
}

func family(a netip.Addr) int {
	if a.Is4() {
		return 0
	}
	return 1
}
