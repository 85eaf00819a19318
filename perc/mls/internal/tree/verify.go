package tree

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/sotto-edge/sotto/perc/mls/internal/ciphersuite"
	"github.com/sotto-edge/sotto/perc/mls/internal/codec"
	"github.com/sotto-edge/sotto/perc/mls/internal/message"
)

// Verify checks the leaf signatures and parent hashes of a received tree (RFC 9420 §12.4.3.1).
func (t *Tree) Verify(suite ciphersuite.ID, groupID []byte) error {
	for i, n := range t.nodes {
		var err error
		switch {
		case n == nil:
		case n.leaf != nil:
			err = n.leaf.Verify(suite, groupID, uint32(i/2))
		case t.chainsTo(Index(i).Left()) == t.chainsTo(Index(i).Right()):
			err = errors.New("mls: invalid parent hash")
		default:
			err = suite.CheckPublicKey(n.parent.encryptionKey)
		}
		if err != nil {
			return fmt.Errorf("%w (node %d)", err, i)
		}
	}
	return nil
}

// chainsTo reports whether the parent of child is parent-hash valid with respect to a node in the
// resolution of child (RFC 9420 §7.9.2).
func (t *Tree) chainsTo(child Index) bool {
	p := t.nodes[child.Parent()].parent
	// checkUnmerged has established that p's unmerged leaves below child are in the resolution.
	rest := slices.DeleteFunc(t.Resolution(child), func(x Index) bool {
		return x.IsLeaf() && containsLeaf(p.unmerged, uint32(x/2))
	})
	if len(rest) != 1 {
		return false
	}
	want := t.parentHash(p, child.Sibling())
	n := t.nodes[rest[0]]
	if n.leaf != nil {
		return bytes.Equal(n.leaf.ParentHash, want)
	}
	return bytes.Equal(n.parent.parentHash, want)
}

// checkUnmerged checks the unmerged leaves of a parent node (RFC 9420 §7.1 and §12.4.3.1).
func (t *Tree) checkUnmerged(x Index) error {
	unmerged := t.nodes[x].parent.unmerged
	for i, leaf := range unmerged {
		if i > 0 && unmerged[i-1] >= leaf || !x.Covers(leaf) || t.Leaf(leaf) == nil {
			return fmt.Errorf("mls: node %d has an invalid unmerged leaf", x)
		}
		for y := LeafIndex(leaf).Parent(); y != x; y = y.Parent() {
			if t.nodes[y] != nil && !containsLeaf(t.nodes[y].parent.unmerged, leaf) {
				return fmt.Errorf("mls: node %d lacks unmerged leaf %d", y, leaf)
			}
		}
	}
	return nil
}

// CheckMembers makes the checks of RFC 9420 §7.3 and §13.4 that involve the whole group: keys are
// unique, and each member supports the group's extensions and every credential type in use.
func (t *Tree) CheckMembers(groupExtensions message.Extensions) error {
	var required message.Types
	if data, found := groupExtensions.Find(message.ExtensionRequiredCapabilities); found {
		if err := codec.Unmarshal(data, &required); err != nil {
			return err
		}
	}
	for _, e := range groupExtensions {
		required.Extensions = append(required.Extensions, e.Type)
	}
	signatureKeys := make(map[string]bool, t.Size())
	for _, leaf := range t.Leaves() {
		if signatureKeys[string(leaf.SignatureKey)] {
			return errors.New("mls: duplicate signature key")
		}
		signatureKeys[string(leaf.SignatureKey)] = true
		if !slices.Contains(required.Credentials, leaf.Credential.Type) {
			required.Credentials = append(required.Credentials, leaf.Credential.Type)
		}
	}
	for i, leaf := range t.Leaves() {
		if !leaf.Capabilities.Covers(required) {
			return fmt.Errorf("mls: leaf %d lacks a capability that the group requires", i)
		}
	}
	encryptionKeys := make(map[string]bool, len(t.nodes))
	for i, n := range t.nodes {
		if n == nil {
			continue
		}
		key := t.EncryptionKey(Index(i))
		if encryptionKeys[string(key)] {
			return errors.New("mls: duplicate encryption key")
		}
		encryptionKeys[string(key)] = true
	}
	return nil
}

func (t *Tree) hasEncryptionKey(key []byte) bool {
	for i, n := range t.nodes {
		if n != nil && bytes.Equal(t.EncryptionKey(Index(i)), key) {
			return true
		}
	}
	return false
}
