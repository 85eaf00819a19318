// Package framing signs, encrypts and authenticates the messages of members (RFC 9420 §6).
package framing

import (
	"bytes"
	"crypto/hmac"
	"crypto/rand"
	"crypto/subtle"
	"errors"
	"fmt"

	"github.com/sotto-edge/sotto/perc/mls/internal/ciphersuite"
	"github.com/sotto-edge/sotto/perc/mls/internal/codec"
	"github.com/sotto-edge/sotto/perc/mls/internal/message"
	"github.com/sotto-edge/sotto/perc/mls/internal/schedule"
)

const signatureLabel = "FramedContentTBS"

var (
	errPublicApplication = errors.New("mls: application data in a PublicMessage")
	errOtherEpoch        = errors.New("mls: message is for another group or epoch")
)

// A Framer protects the messages of one epoch.
type Framer struct {
	Context    *message.GroupContext
	Secrets    *schedule.Secrets
	SecretTree *schedule.SecretTree
	// SignatureKey returns the public key of a member, or nil.
	SignatureKey func(leaf uint32) []byte
}

// Sign completes content, whose Format, Sender, Type and body are set, except for a commit's
// confirmation tag.
func (f *Framer) Sign(content *message.AuthenticatedContent, key []byte) (err error) {
	content.GroupID, content.Epoch, content.SenderType = f.Context.GroupID, f.Context.Epoch, message.SenderMember
	content.Signature, err = f.Context.Suite.SignWithLabel(key, signatureLabel, f.toBeSigned(content))
	return err
}

// Protect returns signed content as an encoded MLSMessage.
func (f *Framer) Protect(content *message.AuthenticatedContent) ([]byte, error) {
	m := message.Message{Format: content.Format}
	switch {
	case content.Format == message.FormatPrivate:
		var err error
		if m.Private, err = f.encrypt(&content.Content); err != nil {
			return nil, err
		}
	case content.Type == message.ContentApplication:
		return nil, errPublicApplication
	default:
		m.Public = &message.PublicMessage{Content: content.Content, MembershipTag: f.membershipTag(content)}
	}
	return codec.Marshal(&m), nil
}

// Unprotect authenticates an encoded PublicMessage or PrivateMessage from a member.
func (f *Framer) Unprotect(data []byte) (*message.AuthenticatedContent, error) {
	m, err := message.Parse(data, message.FormatPublic, message.FormatPrivate)
	if err != nil {
		return nil, err
	}
	if m.Format == message.FormatPrivate {
		return f.decrypt(m.Private)
	}
	content := &message.AuthenticatedContent{Format: m.Format, Content: m.Public.Content}
	switch {
	case !f.isCurrent(content.GroupID, content.Epoch):
		return nil, errOtherEpoch
	case content.SenderType != message.SenderMember:
		return nil, errors.New("mls: external senders are not supported")
	case content.Type == message.ContentApplication:
		return nil, errPublicApplication
	case !hmac.Equal(m.Public.MembershipTag, f.membershipTag(content)):
		return nil, errors.New("mls: invalid membership tag")
	}
	return content, f.verify(content)
}

func (f *Framer) isCurrent(groupID []byte, epoch uint64) bool {
	return epoch == f.Context.Epoch && bytes.Equal(groupID, f.Context.GroupID)
}

func (f *Framer) toBeSigned(content *message.AuthenticatedContent) []byte {
	return codec.Marshal(codec.Number(message.Version), codec.Number(content.Format), codec.Func(content.CodeFramed), f.Context)
}

func (f *Framer) membershipTag(content *message.AuthenticatedContent) []byte {
	return ciphersuite.MAC(f.Secrets.Membership, codec.Marshal(codec.Raw(f.toBeSigned(content)), codec.Func(content.CodeAuth)))
}

func (f *Framer) verify(content *message.AuthenticatedContent) error {
	key := f.SignatureKey(content.Sender)
	if key == nil {
		return errors.New("mls: sender is not a member")
	}
	return f.Context.Suite.VerifyWithLabel(key, signatureLabel, f.toBeSigned(content), content.Signature)
}

// senderData is defined in RFC 9420 §6.3.2.
type senderData struct {
	leaf, generation uint32
	reuseGuard       [4]byte
}

func (s *senderData) Code(c *codec.Coder) {
	codec.Uint(c, &s.leaf)
	codec.Uint(c, &s.generation)
	c.Fixed(s.reuseGuard[:])
}

func (s *senderData) contentKey(r *schedule.Ratchet) (ciphersuite.AEADKey, error) {
	key, err := r.Key(s.generation)
	subtle.XORBytes(key.Nonce[:], key.Nonce[:], s.reuseGuard[:])
	return key, err
}

func contentAAD(m *message.PrivateMessage) []byte {
	return codec.Marshal(codec.Func(m.CodeHeader), codec.Opaque(m.AuthenticatedData))
}

func (f *Framer) encrypt(content *message.Content) (*message.PrivateMessage, error) {
	ratchet, err := f.SecretTree.Ratchet(content.Sender, content.Type != message.ContentApplication)
	if err != nil {
		return nil, err
	}
	sender := senderData{leaf: content.Sender, generation: ratchet.Next()}
	rand.Read(sender.reuseGuard[:])
	key, err := sender.contentKey(ratchet)
	if err != nil {
		return nil, err
	}
	defer key.Erase()
	ratchet.Delete(sender.generation)
	m := &message.PrivateMessage{GroupID: content.GroupID, Epoch: content.Epoch, Type: content.Type, AuthenticatedData: content.AuthenticatedData}
	m.Ciphertext = key.Seal(contentAAD(m), codec.Marshal(codec.Func(content.CodeBody), codec.Func(content.CodeAuth)))
	senderKey := schedule.SenderDataKey(f.Secrets.SenderData, m.Ciphertext)
	defer senderKey.Erase()
	m.SenderData = senderKey.Seal(codec.Marshal(codec.Func(m.CodeHeader)), codec.Marshal(&sender))
	return m, nil
}

func (f *Framer) decrypt(m *message.PrivateMessage) (*message.AuthenticatedContent, error) {
	if !f.isCurrent(m.GroupID, m.Epoch) {
		return nil, errOtherEpoch
	}
	senderKey := schedule.SenderDataKey(f.Secrets.SenderData, m.Ciphertext)
	defer senderKey.Erase()
	plaintext, err := senderKey.Open(codec.Marshal(codec.Func(m.CodeHeader)), m.SenderData)
	if err != nil {
		return nil, fmt.Errorf("mls: decrypt sender data: %w", err)
	}
	var sender senderData
	if err := codec.Unmarshal(plaintext, &sender); err != nil {
		return nil, err
	}
	ratchet, err := f.SecretTree.Ratchet(sender.leaf, m.Type != message.ContentApplication)
	if err != nil {
		return nil, err
	}
	key, err := sender.contentKey(ratchet)
	if err != nil {
		return nil, err
	}
	defer key.Erase()
	if plaintext, err = key.Open(contentAAD(m), m.Ciphertext); err != nil {
		return nil, fmt.Errorf("mls: decrypt content: %w", err)
	}
	content := &message.AuthenticatedContent{Format: message.FormatPrivate, Content: message.Content{
		GroupID: m.GroupID, Epoch: m.Epoch, SenderType: message.SenderMember, Sender: sender.leaf,
		AuthenticatedData: m.AuthenticatedData, Type: m.Type,
	}}
	if err := codec.Unmarshal(plaintext, codec.Func(content.CodeBody), codec.Func(content.CodeAuth), codec.Func((*codec.Coder).Padding)); err != nil {
		return nil, err
	}
	if err := f.verify(content); err != nil {
		return nil, err
	}
	ratchet.Delete(sender.generation)
	return content, nil
}
