package message

import (
	"github.com/sotto-edge/sotto/perc/mls/internal/ciphersuite"
	"github.com/sotto-edge/sotto/perc/mls/internal/codec"
)

// Types and usages of pre-shared keys.
const (
	PSKExternal      uint8 = 1
	PSKResumption    uint8 = 2
	UsageApplication uint8 = 1
)

// A PreSharedKeyID is defined in RFC 9420 §8.4.
type PreSharedKeyID struct {
	Type  uint8
	Usage uint8  // PSKResumption
	ID    []byte // psk_id or psk_group_id
	Epoch uint64 // PSKResumption
	Nonce []byte
}

func (p *PreSharedKeyID) Code(c *codec.Coder) {
	switch codec.Uint(c, &p.Type); p.Type {
	case PSKExternal:
		c.Bytes(&p.ID)
	case PSKResumption:
		codec.Uint(c, &p.Usage)
		c.Bytes(&p.ID)
		codec.Uint(c, &p.Epoch)
	default:
		c.Fail("unknown PSK type")
	}
	c.Bytes(&p.Nonce)
}

// ProposalType is defined in RFC 9420 §17.4.
type ProposalType uint16

// The default proposal types.
const (
	ProposalAdd ProposalType = 1 + iota
	ProposalUpdate
	ProposalRemove
	ProposalPreSharedKey
	ProposalReInit
	ProposalExternalInit
	ProposalGroupContextExtensions
)

// A Proposal is defined in RFC 9420 §12.1. Its type selects the fields.
type Proposal struct {
	Type       ProposalType
	KeyPackage *KeyPackage     // Add
	Leaf       *LeafNode       // Update
	Removed    uint32          // Remove
	PSK        *PreSharedKeyID // PreSharedKey
	Data       []byte          // group_id of ReInit, kem_output of ExternalInit
	Version    uint16          // ReInit
	Suite      ciphersuite.ID  // ReInit
	Extensions Extensions      // ReInit, GroupContextExtensions
}

func (p *Proposal) Code(c *codec.Coder) {
	switch codec.Uint(c, &p.Type); p.Type {
	case ProposalAdd:
		codec.Pointer(c, &p.KeyPackage)
	case ProposalUpdate:
		codec.Pointer(c, &p.Leaf)
	case ProposalRemove:
		codec.Uint(c, &p.Removed)
	case ProposalPreSharedKey:
		codec.Pointer(c, &p.PSK)
	case ProposalReInit:
		c.Bytes(&p.Data)
		codec.Uint(c, &p.Version)
		codec.Uint(c, &p.Suite)
		p.Extensions.Code(c)
	case ProposalExternalInit:
		c.Bytes(&p.Data)
	case ProposalGroupContextExtensions:
		p.Extensions.Code(c)
	default:
		c.Fail("unknown proposal type")
	}
}

// A ProposalOrRef is defined in RFC 9420 §12.4. Proposal is nil in a reference.
type ProposalOrRef struct {
	Proposal *Proposal
	Ref      []byte
}

func (p *ProposalOrRef) Code(c *codec.Coder) {
	const byValue, byReference uint8 = 1, 2
	kind := byReference
	if p.Proposal != nil {
		kind = byValue
	}
	switch codec.Uint(c, &kind); kind {
	case byValue:
		codec.Pointer(c, &p.Proposal)
	case byReference:
		c.Bytes(&p.Ref)
	default:
		c.Fail("unknown ProposalOrRef type")
	}
}

// An UpdatePathNode is defined in RFC 9420 §7.6.
type UpdatePathNode struct {
	EncryptionKey []byte
	Secrets       []ciphersuite.Ciphertext
}

func (n *UpdatePathNode) Code(c *codec.Coder) {
	c.Bytes(&n.EncryptionKey)
	codec.Vector(c, &n.Secrets)
}

// An UpdatePath is defined in RFC 9420 §7.6.
type UpdatePath struct {
	Leaf  LeafNode
	Nodes []UpdatePathNode
}

func (p *UpdatePath) Code(c *codec.Coder) {
	p.Leaf.Code(c)
	codec.Vector(c, &p.Nodes)
}

// A Commit is defined in RFC 9420 §12.4.
type Commit struct {
	Proposals []ProposalOrRef
	Path      *UpdatePath
}

func (m *Commit) Code(c *codec.Coder) {
	codec.Vector(c, &m.Proposals)
	codec.Optional(c, &m.Path)
}
