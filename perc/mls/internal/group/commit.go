package group

import (
	"errors"
	"math"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/perc/mls/internal/ciphersuite"
	"github.com/sotto-edge/sotto/perc/mls/internal/message"
	"github.com/sotto-edge/sotto/perc/mls/internal/schedule"
	"github.com/sotto-edge/sotto/perc/mls/internal/tree"
)

// ErrRemoved is returned for a commit that removes this member.
var ErrRemoved = errors.New("mls: the commit removes this member")

var errLastEpoch = errors.New("mls: epoch number is exhausted")

// CheckUsable makes the checks of a KeyPackage that fall to the member who adds it: its lifetime
// (RFC 9420 §7.3), and that its keys can be encrypted to. An X25519 key of low order in the tree
// would make every later commit fail.
func CheckUsable(k *message.KeyPackage, suite ciphersuite.ID) error {
	if now := uint64(time.Now().Unix()); now < k.Leaf.NotBefore || now > k.Leaf.NotAfter {
		return errors.New("mls: KeyPackage is outside its lifetime")
	}
	for _, key := range [][]byte{k.InitKey, k.Leaf.EncryptionKey} {
		if _, err := suite.EncryptWithLabel(key, "KeyPackage", nil, nil); err != nil {
			return err
		}
	}
	return nil
}

// Pending is a commit that its author has not applied.
type Pending struct {
	Commit, Welcome []byte
	Next            *State
}

// Commit commits proposals by value and the valid stored ones (RFC 9420 §12.4.1). The commit is a
// PublicMessage and always has a path. s stays unchanged.
func (s *State) Commit(byValue []*message.Proposal) (*Pending, error) { return s.commit(byValue, true) }

// CommitPartial is Commit without a path, unless the proposals require one (RFC 9420 §12.4).
func (s *State) CommitPartial(byValue []*message.Proposal) (*Pending, error) {
	return s.commit(byValue, false)
}

func (s *State) commit(byValue []*message.Proposal, forcePath bool) (_ *Pending, err error) {
	if s.Context.Epoch == math.MaxUint64 {
		return nil, errLastEpoch
	}
	var list []proposal
	for _, p := range byValue {
		if p.Type == message.ProposalAdd {
			if err := CheckUsable(p.KeyPackage, s.Context.Suite); err != nil {
				return nil, err
			}
		}
		list = append(list, proposal{Proposal: p, sender: s.OwnLeaf()})
	}
	list = s.selectProposals(list)
	c, err := s.applyProposals(list, s.OwnLeaf())
	if err != nil {
		return nil, err
	}
	if err := c.tree.CheckMembers(c.extensions); err != nil {
		return nil, err
	}
	pskSecret, err := s.psks.secret(c.psks)
	if err != nil {
		return nil, err
	}
	defer clear(pskSecret)

	next := s.successor(c)
	defer next.eraseOnError(&err)
	var path *tree.Path
	if forcePath || c.pathRequired {
		if path, err = next.private.NewPath(next.Tree, s.Context.GroupID, s.signatureKey); err != nil {
			return nil, err
		}
		defer path.Erase()
	}
	next.Context.TreeHash = next.Tree.Hash()
	commitSecret := make([]byte, ciphersuite.HashSize)
	if path != nil {
		if err := path.Encrypt(next.Tree, c.joiners, &next.Context); err != nil {
			return nil, err
		}
		commitSecret = path.CommitSecret()
	}
	content, err := s.signContent(message.Content{Type: message.ContentCommit, Commit: newCommit(list, path)})
	if err != nil {
		return nil, err
	}
	next.Context.ConfirmedTranscriptHash = schedule.ConfirmedHash(s.interimHash, content)
	joinerSecret := schedule.JoinerSecret(s.Secrets.Init, commitSecret, &next.Context)
	defer clear(joinerSecret)
	content.ConfirmationTag = next.startEpoch(joinerSecret, pskSecret)

	pending := &Pending{Next: next}
	if pending.Commit, err = s.framer.Protect(content); err != nil {
		return nil, err
	}
	if len(c.joiners) > 0 {
		if pending.Welcome, err = next.newWelcome(c, path, joinerSecret, pskSecret, content.ConfirmationTag); err != nil {
			return nil, err
		}
	}
	return pending, nil
}

func newCommit(list []proposal, path *tree.Path) *message.Commit {
	commit := &message.Commit{Proposals: make([]message.ProposalOrRef, len(list))}
	if path != nil {
		commit.Path = &path.Update
	}
	for i, p := range list {
		if commit.Proposals[i].Ref = p.ref; p.ref == nil {
			commit.Proposals[i].Proposal = p.Proposal
		}
	}
	return commit
}

// Process validates another member's commit and returns the next epoch (RFC 9420 §12.4.2) and the
// commit's content. s stays usable.
func (s *State) Process(data []byte) (*State, *message.AuthenticatedContent, error) {
	content, err := s.framer.Unprotect(data)
	switch {
	case err != nil:
		return nil, nil, err
	case content.Type != message.ContentCommit:
		return nil, nil, errors.New("mls: message is not a commit")
	case content.Sender == s.OwnLeaf():
		return nil, nil, errors.New("mls: the commit is this member's own")
	case s.Context.Epoch == math.MaxUint64:
		return nil, nil, errLastEpoch
	}
	c, err := s.applyCommit(content.Commit, content.Sender)
	if err != nil {
		return nil, nil, err
	}
	next, err := s.deriveNext(c, content)
	return next, content, err
}

// applyCommit validates and applies the public part of a commit.
func (s *State) applyCommit(commit *message.Commit, sender uint32) (*changes, error) {
	list := make([]proposal, len(commit.Proposals))
	for i, p := range commit.Proposals {
		list[i] = proposal{Proposal: p.Proposal, sender: sender}
		if p.Proposal == nil {
			at := s.findProposal(p.Ref)
			if at < 0 {
				return nil, errors.New("mls: the commit refers to an unknown proposal")
			}
			list[i] = s.proposals[at]
		}
	}
	c, err := s.applyProposals(list, sender)
	if err != nil {
		return nil, err
	}
	if commit.Path != nil {
		if err := c.tree.MergePath(s.Context.Suite, s.Context.GroupID, sender, commit.Path); err != nil {
			return nil, err
		}
	} else if c.pathRequired {
		return nil, errors.New("mls: the commit lacks a required path")
	}
	if err := c.tree.CheckMembers(c.extensions); err != nil {
		return nil, err
	}
	if slices.Contains(c.removed, s.OwnLeaf()) {
		return nil, ErrRemoved
	}
	return c, nil
}

func (s *State) deriveNext(c *changes, content *message.AuthenticatedContent) (_ *State, err error) {
	pskSecret, err := s.psks.secret(c.psks)
	if err != nil {
		return nil, err
	}
	defer clear(pskSecret)
	next := s.successor(c)
	defer next.eraseOnError(&err)
	next.Context.TreeHash = next.Tree.Hash()
	commitSecret := make([]byte, ciphersuite.HashSize)
	if path := content.Commit.Path; path != nil {
		pathSecret, err := next.private.DecryptPathSecret(next.Tree, content.Sender, path, c.joiners, &next.Context)
		if err != nil {
			return nil, err
		}
		if commitSecret, err = next.private.ApplyPathSecret(next.Tree, content.Sender, pathSecret); err != nil {
			return nil, err
		}
		defer clear(commitSecret)
	}
	next.Context.ConfirmedTranscriptHash = schedule.ConfirmedHash(s.interimHash, content)
	joinerSecret := schedule.JoinerSecret(s.Secrets.Init, commitSecret, &next.Context)
	defer clear(joinerSecret)
	if err := next.confirmEpoch(joinerSecret, pskSecret, content.ConfirmationTag); err != nil {
		return nil, err
	}
	return next, nil
}
