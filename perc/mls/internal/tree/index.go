package tree

import "math/bits"

// An Index is the position of a node in the array representation of a tree (RFC 9420 Appendix C).
type Index uint32

// LeafIndex returns the position of a leaf.
func LeafIndex(leaf uint32) Index { return Index(2 * leaf) }

// Root returns the root of a tree whose number of leaves is a power of two.
func Root(leaves uint32) Index { return Index(leaves - 1) }

// IsLeaf reports whether the node is a leaf.
func (x Index) IsLeaf() bool { return x&1 == 0 }

// Left returns the left child of a parent node.
func (x Index) Left() Index { return x ^ 1<<(x.level()-1) }

// Right returns the right child of a parent node.
func (x Index) Right() Index { return x ^ 3<<(x.level()-1) }

// Parent returns the parent of a node other than the root.
func (x Index) Parent() Index {
	k := x.level()
	return (x | 1<<k) &^ (2 << k)
}

// Sibling returns the other child of the node's parent.
func (x Index) Sibling() Index { return x ^ 2<<x.level() }

// Covers reports whether a leaf is in the subtree of the node.
func (x Index) Covers(leaf uint32) bool {
	first, end := x.leafRange()
	return first <= leaf && leaf < end
}

func (x Index) leafRange() (first, end uint32) {
	k := x.level()
	first = uint32(x) >> (k + 1) << k
	return first, first + 1<<k
}

func (x Index) level() int { return bits.TrailingZeros32(^uint32(x)) }
