package message

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/sotto-edge/sotto/perc/mls/internal/ciphersuite"
	"github.com/sotto-edge/sotto/perc/mls/internal/codec"
)

// WireFormat is defined in RFC 9420 §17.2.
type WireFormat uint16

// The wire formats.
const (
	FormatPublic WireFormat = 1 + iota
	FormatPrivate
	FormatWelcome
	FormatGroupInfo
	FormatKeyPackage
)

// ContentType is defined in RFC 9420 §6.
type ContentType uint8

// The content types.
const (
	ContentApplication ContentType = 1 + iota
	ContentProposal
	ContentCommit
)

// The sender types.
const (
	SenderMember uint8 = 1 + iota
	SenderExternal
	SenderNewMemberProposal
	SenderNewMemberCommit
)

// Content is a FramedContent with its FramedContentAuthData (RFC 9420 §6).
type Content struct {
	GroupID           []byte
	Epoch             uint64
	SenderType        uint8
	Sender            uint32
	AuthenticatedData []byte
	Type              ContentType
	Application       []byte
	Proposal          *Proposal
	Commit            *Commit

	Signature, ConfirmationTag []byte
}

// CodeFramed codes the FramedContent.
func (f *Content) CodeFramed(c *codec.Coder) {
	c.Bytes(&f.GroupID)
	codec.Uint(c, &f.Epoch)
	switch codec.Uint(c, &f.SenderType); f.SenderType {
	case SenderMember, SenderExternal:
		codec.Uint(c, &f.Sender)
	case SenderNewMemberProposal, SenderNewMemberCommit:
	default:
		c.Fail("unknown sender type")
	}
	c.Bytes(&f.AuthenticatedData)
	codec.Uint(c, &f.Type)
	f.CodeBody(c)
}

// CodeBody codes the application data, proposal or commit.
func (f *Content) CodeBody(c *codec.Coder) {
	switch f.Type {
	case ContentApplication:
		c.Bytes(&f.Application)
	case ContentProposal:
		codec.Pointer(c, &f.Proposal)
	case ContentCommit:
		codec.Pointer(c, &f.Commit)
	default:
		c.Fail("unknown content type")
	}
}

// CodeAuth codes the FramedContentAuthData.
func (f *Content) CodeAuth(c *codec.Coder) {
	c.Bytes(&f.Signature)
	if f.Type == ContentCommit {
		c.Bytes(&f.ConfirmationTag)
	}
}

// AuthenticatedContent is defined in RFC 9420 §6.1.
type AuthenticatedContent struct {
	Format WireFormat
	Content
}

func (a *AuthenticatedContent) Code(c *codec.Coder) {
	codec.Uint(c, &a.Format)
	a.CodeFramed(c)
	a.CodeAuth(c)
}

// Ref returns the ProposalRef of a proposal.
func (a *AuthenticatedContent) Ref() []byte {
	return ciphersuite.RefHash("MLS 1.0 Proposal Reference", codec.Marshal(a))
}

// A PublicMessage is defined in RFC 9420 §6.2.
type PublicMessage struct {
	Content
	MembershipTag []byte
}

func (m *PublicMessage) Code(c *codec.Coder) {
	m.CodeFramed(c)
	m.CodeAuth(c)
	if m.SenderType == SenderMember {
		c.Bytes(&m.MembershipTag)
	}
}

// A PrivateMessage is defined in RFC 9420 §6.3.
type PrivateMessage struct {
	GroupID                                   []byte
	Epoch                                     uint64
	Type                                      ContentType
	AuthenticatedData, SenderData, Ciphertext []byte
}

func (m *PrivateMessage) Code(c *codec.Coder) {
	m.CodeHeader(c)
	c.Bytes(&m.AuthenticatedData)
	c.Bytes(&m.SenderData)
	c.Bytes(&m.Ciphertext)
}

// CodeHeader codes the SenderDataAAD.
func (m *PrivateMessage) CodeHeader(c *codec.Coder) {
	c.Bytes(&m.GroupID)
	codec.Uint(c, &m.Epoch)
	codec.Uint(c, &m.Type)
}

// A Message is an MLSMessage (RFC 9420 §6). Its format selects the field.
type Message struct {
	Format     WireFormat
	Public     *PublicMessage
	Private    *PrivateMessage
	Welcome    *Welcome
	GroupInfo  *GroupInfo
	KeyPackage *KeyPackage
}

func (m *Message) Code(c *codec.Coder) {
	codeVersion(c)
	switch codec.Uint(c, &m.Format); m.Format {
	case FormatPublic:
		codec.Pointer(c, &m.Public)
	case FormatPrivate:
		codec.Pointer(c, &m.Private)
	case FormatWelcome:
		codec.Pointer(c, &m.Welcome)
	case FormatGroupInfo:
		codec.Pointer(c, &m.GroupInfo)
	case FormatKeyPackage:
		codec.Pointer(c, &m.KeyPackage)
	default:
		c.Fail("unknown wire format")
	}
}

// Parse parses a copy of an MLSMessage that must have one of the given formats.
func Parse(data []byte, formats ...WireFormat) (*Message, error) {
	var m Message
	if err := codec.Unmarshal(bytes.Clone(data), &m); err != nil {
		return nil, err
	}
	if !slices.Contains(formats, m.Format) {
		return nil, fmt.Errorf("mls: unexpected wire format %d", m.Format)
	}
	return &m, nil
}
