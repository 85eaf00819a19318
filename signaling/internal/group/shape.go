package group

import (
	"iter"
	"slices"
)

// shape is a ratchet tree without keys (RFC 9420 §4). It predicts the size of an UpdatePath.
type shape struct {
	leaves []string // participants, or "" where blank; the length is zero or a power of two
	// The size of each parent's resolution, which is 1 plus its unmerged leaves, or 0 if it is blank.
	// A parent's index is that of the first leaf of its right subtree.
	parents []int
}

// A subtree is a node, named by its leaves.
type subtree struct{ first, width int }

func (n subtree) middle() int    { return n.first + n.width/2 }
func (n subtree) left() subtree  { return subtree{n.first, n.width / 2} }
func (n subtree) right() subtree { return subtree{n.middle(), n.width / 2} }

// walkPath yields the index of each ancestor of a leaf, with its child on the copath.
func (s *shape) walkPath(leaf int) iter.Seq2[int, subtree] {
	return func(yield func(int, subtree) bool) {
		for width := 1; width < len(s.leaves); width *= 2 {
			first := leaf &^ (width - 1)
			if !yield(first|width, subtree{first ^ width, width}) {
				return
			}
		}
	}
}

// addLeaf applies an Add (RFC 9420 §12.1.1).
func (s *shape) addLeaf(id string) {
	leaf := slices.Index(s.leaves, "")
	if leaf < 0 {
		leaf = len(s.leaves)
		s.leaves = append(s.leaves, make([]string, max(1, leaf))...)
		s.parents = append(s.parents, make([]int, max(1, leaf))...)
	}
	s.leaves[leaf] = id
	for parent := range s.walkPath(leaf) {
		if s.parents[parent] > 0 {
			s.parents[parent]++
		}
	}
}

// removeLeaf applies a Remove (RFC 9420 §12.1.3). Truncation would change no resolution.
func (s *shape) removeLeaf(leaf int) {
	s.leaves[leaf] = ""
	for parent := range s.walkPath(leaf) {
		s.parents[parent] = 0
	}
}

// mergePath applies the UpdatePath of a leaf (RFC 9420 §7.5).
func (s *shape) mergePath(leaf int) {
	for parent, copath := range s.walkPath(leaf) {
		s.parents[parent] = min(1, s.countResolution(copath))
	}
}

// countResolution returns the size of a node's resolution (RFC 9420 §4.1.1).
func (s *shape) countResolution(n subtree) int {
	switch {
	case n.width == 1:
		return min(1, len(s.leaves[n.first]))
	case s.parents[n.middle()] > 0:
		return s.parents[n.middle()]
	}
	return s.countResolution(n.left()) + s.countResolution(n.right())
}

// sumPaths returns, for each leaf, the sum of a function over its path to the root.
func (s *shape) sumPaths(weigh func(node, sibling subtree) int) []int {
	sums := make([]int, len(s.leaves))
	for width := 1; width < len(sums); width *= 2 {
		for first := 0; first < len(sums); first += width {
			weight := weigh(subtree{first, width}, subtree{first ^ width, width})
			for i := range width {
				sums[first+i] += weight
			}
		}
	}
	return sums
}

// countCiphertexts returns the number of encrypted path secrets in each leaf's UpdatePath.
func (s *shape) countCiphertexts() []int {
	return s.sumPaths(func(_, sibling subtree) int { return s.countResolution(sibling) })
}

// countSavings returns, for each leaf, how many ciphertexts its UpdatePath would save the members
// whose own has more than limit.
func (s *shape) countSavings(limit int) []int {
	costs := s.countCiphertexts()
	return s.sumPaths(func(node, sibling subtree) (saved int) {
		each := max(0, s.countResolution(node)-1)
		for i := sibling.first; i < sibling.first+sibling.width; i++ {
			if s.leaves[i] != "" && costs[i] > limit {
				saved += each
			}
		}
		return saved
	})
}
