// Package tree implements the ratchet tree and TreeKEM (RFC 9420 §4 and §7).
//
// Nodes are immutable and shared between the trees of successive epochs. Tree hashes are cached,
// so a change costs one hash per level.
package tree

import (
	"errors"
	"fmt"
	"iter"
	"math/bits"
	"slices"

	"github.com/sotto-edge/sotto/perc/mls/internal/ciphersuite"
	"github.com/sotto-edge/sotto/perc/mls/internal/codec"
	"github.com/sotto-edge/sotto/perc/mls/internal/message"
)

// MaxLeaves is the size of the largest tree.
const MaxLeaves = codec.MaxElements / 2

const typeLeaf, typeParent uint8 = 1, 2

// A parentNode is defined in RFC 9420 §7.1.
type parentNode struct {
	encryptionKey, parentHash []byte
	unmerged                  []uint32 // sorted
}

func (p *parentNode) Code(c *codec.Coder) {
	c.Bytes(&p.encryptionKey)
	c.Bytes(&p.parentHash)
	codec.VectorFunc(c, &p.unmerged, codec.Uint)
}

// A node is a leaf or a parent. A blank node is a nil *node.
type node struct {
	leaf   *message.LeafNode
	parent *parentNode
}

func (n *node) Code(c *codec.Coder) {
	kind := typeParent
	if n.leaf != nil {
		kind = typeLeaf
	}
	switch codec.Uint(c, &kind); kind {
	case typeLeaf:
		codec.Pointer(c, &n.leaf)
	case typeParent:
		codec.Pointer(c, &n.parent)
	default:
		c.Fail("unknown node type")
	}
}

// A Tree is the public state of a ratchet tree. Its number of leaves is a power of two.
type Tree struct {
	nodes  []*node
	hashes [][]byte // nil where not yet computed
}

// New returns a tree with one member.
func New(leaf *message.LeafNode) *Tree {
	return &Tree{nodes: []*node{{leaf: leaf}}, hashes: make([][]byte, 1)}
}

// Parse parses a ratchet_tree extension (RFC 9420 §12.4.3.3) and checks its structure.
func Parse(data []byte) (*Tree, error) {
	t := new(Tree)
	if err := codec.Unmarshal(data, codeNodes(&t.nodes)); err != nil {
		return nil, err
	}
	if len(t.nodes) == 0 || t.nodes[len(t.nodes)-1] == nil {
		return nil, errors.New("mls: ratchet tree ends with a blank node")
	}
	leaves := uint32(1) << bits.Len(uint(len(t.nodes)/2))
	if leaves > MaxLeaves {
		return nil, errors.New("mls: ratchet tree is too large")
	}
	t.resize(leaves)
	for i, n := range t.nodes {
		if n != nil && Index(i).IsLeaf() != (n.leaf != nil) {
			return nil, fmt.Errorf("mls: node %d has the wrong type", i)
		}
	}
	for i, n := range t.nodes {
		if n != nil && n.parent != nil {
			if err := t.checkUnmerged(Index(i)); err != nil {
				return nil, err
			}
		}
	}
	return t, nil
}

// Marshal returns the data of a ratchet_tree extension.
func (t *Tree) Marshal() []byte {
	nodes := t.nodes
	for nodes[len(nodes)-1] == nil {
		nodes = nodes[:len(nodes)-1]
	}
	return codec.Marshal(codeNodes(&nodes))
}

func codeNodes(nodes *[]*node) codec.Func {
	return func(c *codec.Coder) { codec.VectorFunc(c, nodes, codec.Optional[node]) }
}

// Clone returns a tree that can be changed independently.
func (t *Tree) Clone() *Tree { return &Tree{slices.Clone(t.nodes), slices.Clone(t.hashes)} }

// Size returns the number of leaves, including blank ones.
func (t *Tree) Size() uint32 { return uint32(len(t.nodes)+1) / 2 }

// Leaf returns nil for a leaf that is blank or outside the tree.
func (t *Tree) Leaf(leaf uint32) *message.LeafNode {
	if leaf >= t.Size() || t.nodes[2*leaf] == nil {
		return nil
	}
	return t.nodes[2*leaf].leaf
}

// Leaves yields the non-blank leaves from left to right.
func (t *Tree) Leaves() iter.Seq2[uint32, *message.LeafNode] {
	return func(yield func(uint32, *message.LeafNode) bool) {
		for i := range t.Size() {
			if leaf := t.Leaf(i); leaf != nil && !yield(i, leaf) {
				return
			}
		}
	}
}

// EncryptionKey returns nil for a node that is blank or outside the tree.
func (t *Tree) EncryptionKey(x Index) []byte {
	switch {
	case int(x) >= len(t.nodes) || t.nodes[x] == nil:
		return nil
	case x.IsLeaf():
		return t.nodes[x].leaf.EncryptionKey
	}
	return t.nodes[x].parent.encryptionKey
}

// Add applies an Add proposal (RFC 9420 §12.1.1) and returns the index of the new leaf.
func (t *Tree) Add(leaf *message.LeafNode) (uint32, error) {
	var index uint32
	for t.Leaf(index) != nil {
		index++
	}
	if index == MaxLeaves {
		return 0, errors.New("mls: group is full")
	}
	if index == t.Size() {
		t.resize(2 * index)
	}
	t.setNode(LeafIndex(index), &node{leaf: leaf})
	for x := range t.directPath(index) {
		if t.nodes[x] != nil {
			p := *t.nodes[x].parent
			at, _ := slices.BinarySearch(p.unmerged, index)
			p.unmerged = slices.Insert(slices.Clone(p.unmerged), at, index)
			t.setNode(x, &node{parent: &p})
		}
	}
	return index, nil
}

// Update applies an Update proposal (RFC 9420 §12.1.2) to a non-blank leaf.
func (t *Tree) Update(index uint32, leaf *message.LeafNode) {
	t.blankPath(index)
	t.setNode(LeafIndex(index), &node{leaf: leaf})
}

// Remove applies a Remove proposal (RFC 9420 §12.1.3) to a non-blank leaf.
func (t *Tree) Remove(index uint32) {
	t.blankPath(index)
	for t.Size() > 1 && len(t.Resolution(t.root().Right())) == 0 {
		t.resize(t.Size() / 2)
	}
}

// Resolution implements RFC 9420 §4.1.1.
func (t *Tree) Resolution(x Index) []Index { return t.appendResolution(nil, x) }

func (t *Tree) appendResolution(out []Index, x Index) []Index {
	switch n := t.nodes[x]; {
	case n != nil:
		out = append(out, x)
		if n.parent != nil {
			for _, leaf := range n.parent.unmerged {
				out = append(out, LeafIndex(leaf))
			}
		}
	case !x.IsLeaf():
		out = t.appendResolution(t.appendResolution(out, x.Left()), x.Right())
	}
	return out
}

// Hash returns the tree hash of the root.
func (t *Tree) Hash() []byte { return t.NodeHash(t.root()) }

// NodeHash returns the tree hash of a node (RFC 9420 §7.8).
func (t *Tree) NodeHash(x Index) []byte { return t.hashWithout(x, nil) }

// hashWithout returns the tree hash that a node had before the sorted leaves were added.
func (t *Tree) hashWithout(x Index, leaves []uint32) []byte {
	leaves = leavesBelow(x, leaves)
	if len(leaves) == 0 && t.hashes[x] != nil {
		return t.hashes[x]
	}
	var n node
	if t.nodes[x] != nil {
		n = *t.nodes[x]
	}
	var input []byte
	if x.IsLeaf() {
		if len(leaves) > 0 {
			n.leaf = nil
		}
		input = codec.Marshal(codec.Number(typeLeaf), codec.Number(uint32(x/2)),
			codec.Func(func(c *codec.Coder) { codec.Optional(c, &n.leaf) }))
	} else {
		if n.parent != nil && len(leaves) > 0 {
			p := *n.parent
			p.unmerged = slices.DeleteFunc(slices.Clone(p.unmerged), func(leaf uint32) bool { return containsLeaf(leaves, leaf) })
			n.parent = &p
		}
		input = codec.Marshal(codec.Number(typeParent), codec.Func(func(c *codec.Coder) { codec.Optional(c, &n.parent) }),
			codec.Opaque(t.hashWithout(x.Left(), leaves)), codec.Opaque(t.hashWithout(x.Right(), leaves)))
	}
	hash := ciphersuite.Hash(input)
	if len(leaves) == 0 {
		t.hashes[x] = hash
	}
	return hash
}

// parentHash implements RFC 9420 §7.9.
func (t *Tree) parentHash(p *parentNode, copathChild Index) []byte {
	return ciphersuite.Hash(codec.Marshal(
		codec.Opaque(p.encryptionKey), codec.Opaque(p.parentHash), codec.Opaque(t.hashWithout(copathChild, p.unmerged))))
}

func (t *Tree) root() Index { return Root(t.Size()) }

// directPath yields each ancestor of a leaf, from the lowest, with its child on the copath.
func (t *Tree) directPath(leaf uint32) iter.Seq2[Index, Index] {
	return func(yield func(Index, Index) bool) {
		for x := LeafIndex(leaf); x != t.root() && yield(x.Parent(), x.Sibling()); {
			x = x.Parent()
		}
	}
}

func (t *Tree) blankPath(leaf uint32) {
	t.setNode(LeafIndex(leaf), nil)
	for x := range t.directPath(leaf) {
		t.nodes[x] = nil
	}
}

func (t *Tree) setNode(x Index, n *node) {
	t.nodes[x], t.hashes[x] = n, nil
	for x != t.root() {
		x = x.Parent()
		t.hashes[x] = nil
	}
}

func (t *Tree) resize(leaves uint32) {
	nodes, hashes := make([]*node, 2*leaves-1), make([][]byte, 2*leaves-1)
	copy(nodes, t.nodes)
	copy(hashes, t.hashes)
	t.nodes, t.hashes = nodes, hashes
}

func leavesBelow(x Index, sorted []uint32) []uint32 {
	first, end := x.leafRange()
	from, _ := slices.BinarySearch(sorted, first)
	to, _ := slices.BinarySearch(sorted, end)
	return sorted[from:to]
}

func containsLeaf(sorted []uint32, leaf uint32) bool {
	_, found := slices.BinarySearch(sorted, leaf)
	return found
}
