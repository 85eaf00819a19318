package group

import (
	"bytes"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/perc/mls/internal/ciphersuite"
	"github.com/sotto-edge/sotto/perc/mls/internal/codec"
	"github.com/sotto-edge/sotto/perc/mls/internal/message"
	"github.com/sotto-edge/sotto/perc/mls/internal/tree"
	"github.com/sotto-edge/sotto/test/lab/must"
)

const suite = ciphersuite.X25519

func newApplicant() *Applicant {
	return must.GetOrPanic(NewApplicant(suite, nil, func([]byte) ([]byte, error) { return nil, nil }))
}

// addProposal returns an Add whose KeyPackage is signed after the change.
func addProposal(a *Applicant, change func(*message.KeyPackage)) *message.Proposal {
	k := *a.KeyPackage
	change(&k)
	must.GetOrPanic(0, k.Leaf.Sign(suite, a.SignatureKey, nil, 0))
	must.GetOrPanic(0, k.Sign(a.SignatureKey))
	return &message.Proposal{Type: message.ProposalAdd, KeyPackage: &k}
}

func unchanged(*message.KeyPackage) {}

func newGroup() (first, second *State) {
	a := newApplicant()
	pending := must.GetOrPanic(newApplicant().Create([]byte("group")).Commit([]*message.Proposal{addProposal(a, unchanged), addProposal(newApplicant(), unchanged)}))
	return pending.Next, must.GetOrPanic(a.Join(must.GetOrPanic(message.Parse(pending.Welcome, message.FormatWelcome)).Welcome, nil))
}

// A member can sign and tag any commit, so each rule must hold on its own.
func TestInvalidCommitsOfAMember(t *testing.T) {
	sender, receiver := newGroup()
	type change func(*message.Commit)
	with := func(proposals ...*message.Proposal) change {
		return func(c *message.Commit) {
			c.Path = nil
			for _, p := range proposals {
				c.Proposals = append(c.Proposals, message.ProposalOrRef{Proposal: p})
			}
		}
	}
	add := func(f func(*message.KeyPackage)) change { return with(addProposal(newApplicant(), f)) }
	remove := func(leaf uint32) *message.Proposal {
		return &message.Proposal{Type: message.ProposalRemove, Removed: leaf}
	}
	twice := addProposal(newApplicant(), unchanged)
	extensions := &message.Proposal{Type: message.ProposalGroupContextExtensions, Extensions: message.Extensions{{Type: 0xf000}}}
	psk := &message.PreSharedKeyID{Type: message.PSKExternal, Nonce: make([]byte, ciphersuite.HashSize)}
	usedKey := sender.Tree.Leaf(1).EncryptionKey
	for _, c := range []struct {
		want   string
		change change
	}{
		{"confirmation tag", func(*message.Commit) {}},
		{"required path", with()},
		{"required path", with(remove(2))},
		{"leaf 0 is", with(remove(0))},
		{"leaf 2 is", with(remove(2), remove(2))},
		{"leaf 3 is", with(remove(3))},
		{"leaf 4294967295 is", with(remove(1<<32 - 1))},
		{"leaf 0 is", with(&message.Proposal{Type: message.ProposalUpdate, Leaf: sender.Tree.Leaf(0)})},
		{"unknown proposal", func(c *message.Commit) { c.Proposals = []message.ProposalOrRef{{Ref: []byte{1}}} }},
		{"unsupported proposal", with(&message.Proposal{Type: message.ProposalExternalInit})},
		{"more than one", with(extensions, extensions)},
		{"lacks a capability", func(c *message.Commit) { c.Proposals = []message.ProposalOrRef{{Proposal: extensions}} }},
		{"unknown pre-shared key", with(&message.Proposal{Type: message.ProposalPreSharedKey, PSK: psk})},
		{"duplicate signature key", with(twice, twice)},
		{"duplicate encryption key", add(func(k *message.KeyPackage) { k.Leaf.EncryptionKey = usedKey })},
		{"init key equals", add(func(k *message.KeyPackage) { k.InitKey = k.Leaf.EncryptionKey })},
		{"invalid HPKE public key", add(func(k *message.KeyPackage) { k.InitKey = []byte{1} })},
		{"wrong source", add(func(k *message.KeyPackage) { k.Leaf.Source = message.SourceUpdate })},
		{"lacks a capability", add(func(k *message.KeyPackage) { k.Leaf.Credential.Type = message.CredentialX509 })},
		{"leaf's capabilities", add(func(k *message.KeyPackage) { k.Leaf.Extensions = extensions.Extensions })},
		{"wrong length", func(c *message.Commit) { c.Path.Nodes = c.Path.Nodes[1:] }},
		{"number of ciphertexts", func(c *message.Commit) { c.Path.Nodes[1].Secrets = nil }},
		{"reuses a key", func(c *message.Commit) { c.Path.Nodes[0].EncryptionKey = usedKey }},
		{"parent hash", func(c *message.Commit) { c.Path.Nodes[1].EncryptionKey = ciphersuite.RandomSecret() }},
		{"signature of LeafNodeTBS", func(c *message.Commit) { c.Path.Leaf.Credential.Identity = []byte("other") }},
		{"decrypt UpdatePathNode", func(c *message.Commit) { c.Path.Nodes[0].Secrets = c.Path.Nodes[1].Secrets }},
	} {
		commit := must.GetOrPanic(message.Parse(must.GetOrPanic(sender.Commit(nil)).Commit, message.FormatPublic)).Public.Commit
		c.change(commit)
		content := must.GetOrPanic(sender.signContent(message.Content{Type: message.ContentCommit, Commit: commit}))
		if _, _, err := receiver.Process(must.GetOrPanic(sender.framer.Protect(content))); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("error = %v, want %q", err, c.want)
		}
	}
	if _, _, err := receiver.Process(must.GetOrPanic(sender.Commit(nil)).Commit); err != nil {
		t.Errorf("after the invalid commits: %v", err)
	}
}

func TestUnusableKeyPackages(t *testing.T) {
	s, _ := newGroup()
	for name, change := range map[string]func(*message.KeyPackage){
		"expired":   func(k *message.KeyPackage) { k.Leaf.NotAfter = 1 },
		"low order": func(k *message.KeyPackage) { k.Leaf.EncryptionKey = make([]byte, 32) },
	} {
		if _, err := s.Commit([]*message.Proposal{addProposal(newApplicant(), change)}); err == nil {
			t.Errorf("%s: added", name)
		}
	}
}

// The member that signs a GroupInfo can put any tree into it.
func TestInvalidTreesOfAMember(t *testing.T) {
	s, _ := newGroup()
	for want, part := range map[string][]byte{
		"invalid parent hash":      s.Tree.EncryptionKey(1),
		"signature of LeafNodeTBS": s.Tree.Leaf(2).Signature,
	} {
		encoded := s.Tree.Marshal()
		encoded[bytes.Index(encoded, part)] ^= 1
		forged := must.GetOrPanic(tree.Parse(encoded))
		if want != "invalid parent hash" { // a fresh path covers the forged leaf with valid parent hashes
			must.GetOrPanic(s.private.CloneFor(forged).NewPath(forged, s.Context.GroupID, s.signatureKey))
		}
		info := message.GroupInfo{Context: s.Context}
		info.Context.TreeHash = forged.Hash()
		must.GetOrPanic(0, info.Sign(s.signatureKey))
		if _, err := verifyTree(&info, forged.Marshal()); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error = %v, want %q", err, want)
		}
		if _, err := verifyTree(&info, s.Tree.Marshal()); err == nil || !strings.Contains(err.Error(), "tree hash") {
			t.Errorf("another tree: %v", err)
		}
	}
	if _, err := tree.Parse(codec.Marshal(codec.Opaque([]byte{0}))); err == nil {
		t.Error("a blank tree is accepted")
	}
}
