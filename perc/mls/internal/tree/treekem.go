package tree

import (
	"bytes"
	"errors"
	"slices"

	"github.com/sotto-edge/sotto/perc/mls/internal/ciphersuite"
	"github.com/sotto-edge/sotto/perc/mls/internal/codec"
	"github.com/sotto-edge/sotto/perc/mls/internal/message"
)

const pathLabel = "UpdatePathNode"

// A step is a node of a filtered direct path (RFC 9420 §4.1.2).
type step struct {
	node, copathChild Index
	resolution        []Index // of the copath child
}

func (t *Tree) filteredPath(leaf uint32) []step {
	var path []step
	for x, copathChild := range t.directPath(leaf) {
		if resolution := t.Resolution(copathChild); len(resolution) > 0 {
			path = append(path, step{x, copathChild, resolution})
		}
	}
	return path
}

// recipients leaves out the sorted joiners, who get their path secret in the Welcome.
func (s step) recipients(joiners []uint32) []Index {
	return slices.DeleteFunc(slices.Clone(s.resolution), func(x Index) bool {
		return x.IsLeaf() && containsLeaf(joiners, uint32(x/2))
	})
}

// commonAncestor returns the position in path of the lowest node above another leaf, or -1.
func commonAncestor(path []step, leaf uint32) int {
	return slices.IndexFunc(path, func(s step) bool { return s.copathChild.Covers(leaf) })
}

// setPath replaces the direct path of a leaf, which it blanks, and returns the leaf's parent hash.
func (t *Tree) setPath(leaf uint32, path []step, nodes []message.UpdatePathNode) []byte {
	t.blankPath(leaf)
	var hash []byte
	for i, s := range slices.Backward(path) {
		p := &parentNode{encryptionKey: nodes[i].EncryptionKey, parentHash: hash}
		t.setNode(s.node, &node{parent: p})
		hash = t.parentHash(p, s.copathChild)
	}
	return hash
}

// MergePath validates another member's UpdatePath and merges it (RFC 9420 §7.5 and §12.4.2).
// After an error the tree must be discarded.
func (t *Tree) MergePath(suite ciphersuite.ID, groupID []byte, sender uint32, update *message.UpdatePath) error {
	path := t.filteredPath(sender)
	switch {
	case update.Leaf.Source != message.SourceCommit:
		return errors.New("mls: UpdatePath leaf has the wrong source")
	case len(update.Nodes) != len(path):
		return errors.New("mls: UpdatePath has the wrong length")
	case t.hasEncryptionKey(update.Leaf.EncryptionKey),
		slices.ContainsFunc(update.Nodes, func(n message.UpdatePathNode) bool { return t.hasEncryptionKey(n.EncryptionKey) }):
		return errors.New("mls: UpdatePath reuses a key of the tree")
	}
	for _, n := range update.Nodes {
		if err := suite.CheckPublicKey(n.EncryptionKey); err != nil {
			return err
		}
	}
	if err := update.Leaf.Verify(suite, groupID, sender); err != nil {
		return err
	}
	if !bytes.Equal(t.setPath(sender, path, update.Nodes), update.Leaf.ParentHash) {
		return errors.New("mls: UpdatePath has an invalid parent hash")
	}
	leaf := update.Leaf // a copy, so that the tree does not retain the path's nodes
	t.setNode(LeafIndex(sender), &node{leaf: &leaf})
	return nil
}

// Private is a member's private view of a tree.
type Private struct {
	Suite ciphersuite.ID
	Leaf  uint32
	Keys  map[Index]ciphersuite.KeyPair
}

// CloneFor returns a copy with only the keys that are still in a tree.
func (p *Private) CloneFor(t *Tree) *Private {
	next := &Private{p.Suite, p.Leaf, make(map[Index]ciphersuite.KeyPair, len(p.Keys))}
	for x, key := range p.Keys {
		if bytes.Equal(t.EncryptionKey(x), key.Public) {
			next.SetKey(x, key)
		}
	}
	return next
}

// SetKey stores a copy of a node's key and zeroizes the previous one.
func (p *Private) SetKey(x Index, key ciphersuite.KeyPair) {
	clear(p.Keys[x].Private)
	p.Keys[x] = ciphersuite.KeyPair{Private: bytes.Clone(key.Private), Public: key.Public}
}

// Erase zeroizes the keys.
func (p *Private) Erase() {
	for _, key := range p.Keys {
		clear(key.Private)
	}
	clear(p.Keys)
}

// deriveKey stores the key that a path secret gives a node, and returns the public key.
func (p *Private) deriveKey(x Index, pathSecret []byte) ([]byte, error) {
	nodeSecret := ciphersuite.DeriveSecret(pathSecret, "node")
	defer clear(nodeSecret)
	key, err := p.Suite.DeriveKeyPair(nodeSecret)
	defer clear(key.Private)
	p.SetKey(x, key)
	return key.Public, err
}

// DecryptPathSecret decrypts this member's path secret from an UpdatePath that is merged into t.
// The context is the provisional GroupContext, and joiners are sorted.
func (p *Private) DecryptPathSecret(t *Tree, sender uint32, update *message.UpdatePath, joiners []uint32, context *message.GroupContext) ([]byte, error) {
	path := t.filteredPath(sender)
	for i, s := range path {
		if len(update.Nodes[i].Secrets) != len(s.recipients(joiners)) {
			return nil, errors.New("mls: UpdatePath has the wrong number of ciphertexts")
		}
	}
	if at := commonAncestor(path, p.Leaf); at >= 0 {
		for i, x := range path[at].recipients(joiners) {
			if key, found := p.Keys[x]; found {
				return p.Suite.DecryptWithLabel(key.Private, pathLabel, codec.Marshal(context), update.Nodes[at].Secrets[i])
			}
		}
	}
	return nil, errors.New("mls: UpdatePath has no ciphertext for this member")
}

// ApplyPathSecret derives the keys from the common ancestor with the sender upward, checks them
// against the tree and returns the commit secret. It zeroizes the path secret.
func (p *Private) ApplyPathSecret(t *Tree, sender uint32, secret []byte) ([]byte, error) {
	defer func() { clear(secret) }()
	path := t.filteredPath(sender)
	at := commonAncestor(path, p.Leaf)
	if at < 0 || len(secret) != ciphersuite.HashSize {
		return nil, errors.New("mls: invalid path secret")
	}
	for _, s := range path[at:] {
		public, err := p.deriveKey(s.node, secret)
		if err != nil {
			return nil, err
		}
		if !bytes.Equal(public, t.EncryptionKey(s.node)) {
			return nil, errors.New("mls: path secret does not match the public key")
		}
		next := ciphersuite.DeriveSecret(secret, "path")
		clear(secret)
		secret = next
	}
	return bytes.Clone(secret), nil
}

// A Path is this member's new UpdatePath with its secrets.
type Path struct {
	Update  message.UpdatePath
	steps   []step
	secrets [][]byte // one per step, then the commit secret
}

// NewPath gives this member's leaf and direct path fresh keys, in t and in p (RFC 9420 §7.4).
// The first secret is random, so the commit secret is fresh even if the filtered path is empty.
func (p *Private) NewPath(t *Tree, groupID, signatureKey []byte) (*Path, error) {
	p.Erase()
	path := &Path{steps: t.filteredPath(p.Leaf), secrets: [][]byte{ciphersuite.RandomSecret()}}
	for i, s := range path.steps {
		public, err := p.deriveKey(s.node, path.secrets[i])
		if err != nil {
			path.Erase()
			return nil, err
		}
		path.Update.Nodes = append(path.Update.Nodes, message.UpdatePathNode{EncryptionKey: public})
		path.secrets = append(path.secrets, ciphersuite.DeriveSecret(path.secrets[i], "path"))
	}
	key, err := p.Suite.GenerateKeyPair()
	if err == nil {
		p.Keys[LeafIndex(p.Leaf)] = key
		leaf := *t.Leaf(p.Leaf)
		leaf.Source, leaf.EncryptionKey = message.SourceCommit, key.Public
		leaf.ParentHash = t.setPath(p.Leaf, path.steps, path.Update.Nodes)
		err = leaf.Sign(p.Suite, signatureKey, groupID, p.Leaf)
		path.Update.Leaf = leaf
		t.setNode(LeafIndex(p.Leaf), &node{leaf: &leaf})
	}
	if err != nil {
		path.Erase()
		return nil, err
	}
	return path, nil
}

// Encrypt adds the encrypted path secrets to the UpdatePath (RFC 9420 §7.6). The context is the
// provisional GroupContext, and joiners are sorted.
func (p *Path) Encrypt(t *Tree, joiners []uint32, context *message.GroupContext) error {
	encoded := codec.Marshal(context)
	for i, s := range p.steps {
		for _, x := range s.recipients(joiners) {
			ciphertext, err := context.Suite.EncryptWithLabel(t.EncryptionKey(x), pathLabel, encoded, p.secrets[i])
			if err != nil {
				return err
			}
			p.Update.Nodes[i].Secrets = append(p.Update.Nodes[i].Secrets, ciphertext)
		}
	}
	return nil
}

// SecretFor returns the path secret of the common ancestor with another member.
func (p *Path) SecretFor(leaf uint32) []byte { return p.secrets[commonAncestor(p.steps, leaf)] }

// CommitSecret returns the commit secret.
func (p *Path) CommitSecret() []byte { return p.secrets[len(p.steps)] }

// Erase zeroizes the secrets.
func (p *Path) Erase() {
	for _, secret := range p.secrets {
		clear(secret)
	}
}
