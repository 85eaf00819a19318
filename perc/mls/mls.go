// Package mls implements a member of a Messaging Layer Security group (RFC 9420), for applications
// that take their keys from the exporter.
//
// Call NewApplicant and publish its KeyPackage, then create a group or join one from a Welcome.
// An Epoch never advances: Commit and Process return the next one, and the caller erases the one
// that it no longer needs. A commit that loses a race therefore costs nothing but its own Next.
//
// Messages are encoded MLSMessages of at most 4 MiB, and a group has at most 16384 members.
// Credentials are basic, and the application must check those in Members after each Join and
// Process. External senders, external commits, pre-shared keys, reinitialization and application
// messages are refused. No value is safe for concurrent use.
package mls

import (
	"bytes"
	"errors"
	"slices"

	"github.com/sotto-edge/sotto/perc/mls/internal/ciphersuite"
	"github.com/sotto-edge/sotto/perc/mls/internal/codec"
	"github.com/sotto-edge/sotto/perc/mls/internal/group"
	"github.com/sotto-edge/sotto/perc/mls/internal/message"
)

// CipherSuite is a value of the registry in RFC 9420 §17.1.
type CipherSuite uint16

// The supported cipher suites.
const (
	X25519 CipherSuite = 1 // MLS_128_DHKEMX25519_AES128GCM_SHA256_Ed25519
	P256   CipherSuite = 2 // MLS_128_DHKEMP256_AES128GCM_SHA256_P256
)

// ErrRemoved is returned by Process for a commit that removes this member.
var ErrRemoved = group.ErrRemoved

var errErased = errors.New("mls: the keys are erased")

// A Member is the public identity in a leaf. Its slices must not be changed.
type Member struct {
	Leaf         uint32
	Credential   []byte // the identity of the basic credential
	SignatureKey []byte
}

// An Applicant holds the private keys of a KeyPackage. They must enter only one group.
type Applicant struct {
	keys   *group.Applicant
	erased bool
}

// Config describes a new member.
type Config struct {
	Suite CipherSuite
	// Credential returns the identity of the basic credential, given the public signature key.
	Credential func(signatureKey []byte) ([]byte, error)
	// SignatureKey is an Ed25519 seed or a P-256 scalar, by the suite. If nil, one is generated.
	SignatureKey []byte
}

// NewApplicant generates keys and a KeyPackage with an unlimited lifetime.
func NewApplicant(cfg Config) (*Applicant, error) {
	if cfg.Credential == nil {
		return nil, errors.New("mls: Config.Credential is nil")
	}
	keys, err := group.NewApplicant(ciphersuite.ID(cfg.Suite), cfg.SignatureKey, cfg.Credential)
	if err != nil {
		return nil, err
	}
	return &Applicant{keys: keys}, nil
}

// KeyPackage returns the encoded KeyPackage.
func (a *Applicant) KeyPackage() []byte {
	return codec.Marshal(&message.Message{Format: message.FormatKeyPackage, KeyPackage: a.keys.KeyPackage})
}

// CreateGroup returns epoch 0 of a group with this one member.
func (a *Applicant) CreateGroup(groupID []byte) (*Epoch, error) {
	if a.erased {
		return nil, errErased
	}
	return &Epoch{state: a.keys.Create(groupID)}, nil
}

// Join validates a Welcome, which must carry the ratchet tree, and returns its epoch.
func (a *Applicant) Join(welcome []byte) (*Epoch, error) {
	if a.erased {
		return nil, errErased
	}
	m, err := message.Parse(welcome, message.FormatWelcome)
	if err != nil {
		return nil, err
	}
	state, err := a.keys.Join(m.Welcome, nil)
	if err != nil {
		return nil, err
	}
	return &Epoch{state: state}, nil
}

// Erase zeroizes the private keys. Call it once the member has entered a group.
func (a *Applicant) Erase() {
	a.keys.Erase()
	a.erased = true
}

// InspectKeyPackage validates a KeyPackage and returns its identity, with Leaf zero.
func InspectKeyPackage(suite CipherSuite, keyPackage []byte) (Member, error) {
	id := ciphersuite.ID(suite)
	if err := id.Check(); err != nil {
		return Member{}, err
	}
	m, err := message.Parse(keyPackage, message.FormatKeyPackage)
	if err != nil {
		return Member{}, err
	}
	leaf := &m.KeyPackage.Leaf
	if leaf.Credential.Type != message.CredentialBasic || !slices.Contains(leaf.Capabilities.Credentials, message.CredentialBasic) {
		return Member{}, errors.New("mls: the KeyPackage does not use and support basic credentials")
	}
	if err := errors.Join(m.KeyPackage.Verify(id), group.CheckUsable(m.KeyPackage, id)); err != nil {
		return Member{}, err
	}
	return Member{Credential: leaf.Credential.Identity, SignatureKey: leaf.SignatureKey}, nil
}

// An Epoch is a member's state in one epoch of a group.
type Epoch struct {
	state  *group.State
	erased bool
}

// GroupID returns the ID of the group.
func (e *Epoch) GroupID() []byte { return bytes.Clone(e.state.Context.GroupID) }

// Number returns the epoch number.
func (e *Epoch) Number() uint64 { return e.state.Context.Epoch }

// OwnLeaf returns this member's leaf index.
func (e *Epoch) OwnLeaf() uint32 { return e.state.OwnLeaf() }

// Members returns the members in the order of their leaves.
func (e *Epoch) Members() []Member {
	var members []Member
	for i, leaf := range e.state.Tree.Leaves() {
		members = append(members, Member{i, leaf.Credential.Identity, leaf.SignatureKey})
	}
	return members
}

// Authenticator returns the epoch authenticator (RFC 9420 §8.7), or nil after Erase.
func (e *Epoch) Authenticator() []byte {
	if e.erased {
		return nil
	}
	return bytes.Clone(e.state.Secrets.Authenticator)
}

// Export derives a secret of at most 8160 bytes with MLS-Exporter (RFC 9420 §8.5).
func (e *Epoch) Export(label string, context []byte, length int) ([]byte, error) {
	if e.erased {
		return nil, errErased
	}
	if length < 0 || length > ciphersuite.MaxExpandSize {
		return nil, errors.New("mls: invalid length of an exported secret")
	}
	return e.state.Secrets.Export(label, context, length), nil
}

// ProposeUpdate returns a proposal to replace this member's encryption key, for another member to
// commit. A member's own commit replaces the key as well.
func (e *Epoch) ProposeUpdate() ([]byte, error) {
	if e.erased {
		return nil, errErased
	}
	return e.state.ProposeUpdate()
}

// AddProposal authenticates a member's proposal and stores it, up to 1024 per epoch. Commit includes
// the stored proposals that are valid, and Process resolves references to them.
func (e *Epoch) AddProposal(proposal []byte) error {
	if e.erased {
		return errErased
	}
	return e.state.AddProposal(proposal)
}

// A PendingCommit takes effect when the delivery service returns its Message: the member then
// continues with Next. If another commit arrives first, the member erases Next.
type PendingCommit struct {
	Message []byte // a PublicMessage
	Welcome []byte // nil if no member is added
	Next    *Epoch
}

// Commit removes leaves, adds KeyPackages and gives this member's path fresh keys.
func (e *Epoch) Commit(remove []uint32, add [][]byte) (*PendingCommit, error) {
	return e.commit(remove, add, e.state.Commit)
}

// CommitPartial is Commit, except that a commit that only adds members has no path (RFC 9420 §12.4).
// Its size is then independent of the group's. The new members cannot derive earlier epochs, but the
// commit gives no post-compromise security.
func (e *Epoch) CommitPartial(remove []uint32, add [][]byte) (*PendingCommit, error) {
	return e.commit(remove, add, e.state.CommitPartial)
}

func (e *Epoch) commit(remove []uint32, add [][]byte, commitProposals func([]*message.Proposal) (*group.Pending, error)) (*PendingCommit, error) {
	if e.erased {
		return nil, errErased
	}
	var proposals []*message.Proposal
	for _, leaf := range remove {
		proposals = append(proposals, &message.Proposal{Type: message.ProposalRemove, Removed: leaf})
	}
	for _, keyPackage := range add {
		m, err := message.Parse(keyPackage, message.FormatKeyPackage)
		if err != nil {
			return nil, err
		}
		proposals = append(proposals, &message.Proposal{Type: message.ProposalAdd, KeyPackage: m.KeyPackage})
	}
	pending, err := commitProposals(proposals)
	if err != nil {
		return nil, err
	}
	return &PendingCommit{pending.Commit, pending.Welcome, &Epoch{state: pending.Next}}, nil
}

// CommitInfo describes a processed commit, for the application's own rules.
type CommitInfo struct {
	Committer uint32 // the leaf index
	Private   bool   // the commit was a PrivateMessage
	// OtherProposals counts the proposals other than Add and Remove by value.
	OtherProposals int
}

// Process validates another member's commit and returns the next epoch.
func (e *Epoch) Process(commit []byte) (*Epoch, CommitInfo, error) {
	if e.erased {
		return nil, CommitInfo{}, errErased
	}
	next, content, err := e.state.Process(commit)
	if err != nil {
		return nil, CommitInfo{}, err
	}
	info := CommitInfo{Committer: content.Sender, Private: content.Format == message.FormatPrivate}
	for _, p := range content.Commit.Proposals {
		if p.Proposal == nil || p.Proposal.Type != message.ProposalAdd && p.Proposal.Type != message.ProposalRemove {
			info.OtherProposals++
		}
	}
	return &Epoch{state: next}, info, nil
}

// Erase zeroizes the secrets of this epoch. Other epochs are not affected. Temporary copies inside
// the standard library's primitives are beyond its reach.
func (e *Epoch) Erase() {
	e.state.Erase()
	e.erased = true
}
