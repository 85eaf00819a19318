package group

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/sotto-edge/sotto/perc/mls/internal/message"
	"github.com/sotto-edge/sotto/perc/mls/internal/tree"
)

// maxProposals limits the proposals that an epoch stores.
const maxProposals = 1024

var errTooManyProposals = errors.New("mls: too many proposals in this epoch")

type proposal struct {
	*message.Proposal
	sender uint32
	ref    []byte // nil for a proposal by value
}

// ProposeUpdate stores and returns an Update proposal with a fresh encryption key.
func (s *State) ProposeUpdate() ([]byte, error) {
	if len(s.proposals) == maxProposals {
		return nil, errTooManyProposals
	}
	key, err := s.Context.Suite.GenerateKeyPair()
	if err != nil {
		return nil, err
	}
	s.updateKeys = append(s.updateKeys, key)
	leaf := *s.Tree.Leaf(s.OwnLeaf())
	leaf.Source, leaf.EncryptionKey, leaf.ParentHash = message.SourceUpdate, key.Public, nil
	if err := leaf.Sign(s.Context.Suite, s.signatureKey, s.Context.GroupID, s.OwnLeaf()); err != nil {
		return nil, err
	}
	content, err := s.signContent(message.Content{Type: message.ContentProposal, Proposal: &message.Proposal{Type: message.ProposalUpdate, Leaf: &leaf}})
	if err != nil {
		return nil, err
	}
	s.proposals = append(s.proposals, proposal{content.Proposal, content.Sender, content.Ref()})
	return s.framer.Protect(content)
}

// AddProposal authenticates a proposal and stores it for a commit to refer to.
func (s *State) AddProposal(data []byte) error {
	content, err := s.framer.Unprotect(data)
	if err != nil {
		return err
	}
	if content.Type != message.ContentProposal {
		return errors.New("mls: message is not a proposal")
	}
	ref := content.Ref()
	if s.findProposal(ref) >= 0 {
		return nil
	}
	if len(s.proposals) == maxProposals {
		return errTooManyProposals
	}
	s.proposals = append(s.proposals, proposal{content.Proposal, content.Sender, ref})
	return nil
}

func (s *State) findProposal(ref []byte) int {
	return slices.IndexFunc(s.proposals, func(p proposal) bool { return bytes.Equal(p.ref, ref) })
}

// changes is the result of applying the proposals of a commit.
type changes struct {
	tree         *tree.Tree
	extensions   message.Extensions
	joiners      []uint32              // ascending
	keyPackages  []*message.KeyPackage // of the joiners
	psks         []message.PreSharedKeyID
	removed      []uint32
	pathRequired bool
}

// applyOrder is the order of RFC 9420 §12.3. Other types are refused.
var applyOrder = map[message.ProposalType]int{
	message.ProposalGroupContextExtensions: 1, message.ProposalUpdate: 2, message.ProposalRemove: 3,
	message.ProposalAdd: 4, message.ProposalPreSharedKey: 5,
}

// applyProposals validates a list (RFC 9420 §12.2) and applies it to a copy of the tree. The
// caller checks the final tree with CheckMembers.
func (s *State) applyProposals(list []proposal, committer uint32) (*changes, error) {
	list = slices.Clone(list)
	slices.SortStableFunc(list, func(a, b proposal) int { return cmp.Compare(applyOrder[a.Type], applyOrder[b.Type]) })
	c := &changes{tree: s.Tree.Clone(), extensions: s.Context.Extensions, pathRequired: len(list) == 0}
	changed := map[uint32]bool{committer: true}
	claimLeaf := func(leaf uint32) error {
		if changed[leaf] || s.Tree.Leaf(leaf) == nil {
			return fmt.Errorf("mls: leaf %d is blank, the committer's, or changed twice", leaf)
		}
		changed[leaf], c.pathRequired = true, true
		return nil
	}
	for i, p := range list {
		switch p.Type {
		case message.ProposalGroupContextExtensions:
			if i > 0 {
				return nil, errors.New("mls: more than one GroupContextExtensions proposal")
			}
			c.extensions, c.pathRequired = p.Extensions, true
		case message.ProposalUpdate:
			if err := claimLeaf(p.sender); err != nil {
				return nil, err
			}
			if p.Leaf.Source != message.SourceUpdate || bytes.Equal(p.Leaf.EncryptionKey, s.Tree.Leaf(p.sender).EncryptionKey) {
				return nil, errors.New("mls: Update has the wrong source or keeps the encryption key")
			}
			if err := p.Leaf.Verify(s.Context.Suite, s.Context.GroupID, p.sender); err != nil {
				return nil, err
			}
			c.tree.Update(p.sender, p.Leaf)
		case message.ProposalRemove:
			if err := claimLeaf(p.Removed); err != nil {
				return nil, err
			}
			c.tree.Remove(p.Removed)
			c.removed = append(c.removed, p.Removed)
		case message.ProposalAdd:
			if err := p.KeyPackage.Verify(s.Context.Suite); err != nil {
				return nil, err
			}
			leaf, err := c.tree.Add(&p.KeyPackage.Leaf)
			if err != nil {
				return nil, err
			}
			c.joiners, c.keyPackages = append(c.joiners, leaf), append(c.keyPackages, p.KeyPackage)
		case message.ProposalPreSharedKey:
			c.psks = append(c.psks, *p.PSK)
		default:
			return nil, fmt.Errorf("mls: unsupported proposal type %d", p.Type)
		}
	}
	return c, nil
}

// selectProposals appends to list each stored proposal that keeps it valid: Removes first, then
// the others from the newest (RFC 9420 §12.2).
func (s *State) selectProposals(list []proposal) []proposal {
	for _, removes := range []bool{true, false} {
		for _, p := range slices.Backward(s.proposals) {
			if (p.Type == message.ProposalRemove) != removes || p.Type == message.ProposalAdd && CheckUsable(p.KeyPackage, s.Context.Suite) != nil {
				continue
			}
			c, err := s.applyProposals(append(list, p), s.OwnLeaf())
			if err != nil || c.tree.CheckMembers(c.extensions) != nil {
				continue
			}
			if secret, err := s.psks.secret(c.psks); err == nil {
				clear(secret)
				list = append(list, p)
			}
		}
	}
	return list
}
