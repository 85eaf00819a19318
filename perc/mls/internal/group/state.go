// Package group implements the evolution of an MLS group (RFC 9420 §11 and §12).
//
// A State is one epoch. Making or processing a commit returns a new State that shares no secret
// memory with the old one, so either can be erased.
package group

import (
	"bytes"
	"crypto/hmac"
	"errors"

	"github.com/sotto-edge/sotto/perc/mls/internal/ciphersuite"
	"github.com/sotto-edge/sotto/perc/mls/internal/codec"
	"github.com/sotto-edge/sotto/perc/mls/internal/framing"
	"github.com/sotto-edge/sotto/perc/mls/internal/message"
	"github.com/sotto-edge/sotto/perc/mls/internal/schedule"
	"github.com/sotto-edge/sotto/perc/mls/internal/tree"
)

// PSKStore returns a pre-shared key, or nil. A nil store has none.
type PSKStore func(message.PreSharedKeyID) []byte

func (store PSKStore) secret(ids []message.PreSharedKeyID) ([]byte, error) {
	keys := make([][]byte, len(ids))
	seen := map[string]bool{}
	for i, id := range ids {
		encoded := string(codec.Marshal(&id))
		if seen[encoded] || len(id.Nonce) != ciphersuite.HashSize || id.Type == message.PSKResumption && id.Usage != message.UsageApplication {
			return nil, errors.New("mls: invalid or duplicate PreSharedKeyID")
		}
		seen[encoded] = true
		if store != nil {
			keys[i] = store(id)
		}
		if keys[i] == nil {
			return nil, errors.New("mls: unknown pre-shared key")
		}
	}
	return schedule.PSKSecret(ids, keys), nil
}

// A State is a member's view of one epoch.
type State struct {
	Context message.GroupContext
	Tree    *tree.Tree
	Secrets *schedule.Secrets

	private      *tree.Private
	signatureKey []byte
	psks         PSKStore
	interimHash  []byte
	framer       framing.Framer
	proposals    []proposal            // received in this epoch, in order
	updateKeys   []ciphersuite.KeyPair // of this member's Update proposals
}

// OwnLeaf returns this member's leaf index.
func (s *State) OwnLeaf() uint32 { return s.private.Leaf }

// Erase zeroizes the secrets. Only Context and Tree may be used afterwards.
func (s *State) Erase() {
	s.private.Erase()
	clear(s.signatureKey)
	for _, key := range s.updateKeys {
		clear(key.Private)
	}
	if s.Secrets != nil {
		s.Secrets.Erase()
		s.framer.SecretTree.Erase()
	}
}

// eraseOnError is deferred while a State is under construction.
func (s *State) eraseOnError(err *error) {
	if *err != nil {
		s.Erase()
	}
}

// startEpoch runs the key schedule for the final Context and returns the confirmation tag.
func (s *State) startEpoch(joinerSecret, pskSecret []byte) []byte {
	s.Secrets = schedule.Derive(joinerSecret, pskSecret, &s.Context)
	s.framer = framing.Framer{
		Context: &s.Context, Secrets: s.Secrets, SecretTree: schedule.NewSecretTree(s.Secrets.Encryption, s.Tree.Size()),
		SignatureKey: func(index uint32) []byte {
			if leaf := s.Tree.Leaf(index); leaf != nil {
				return leaf.SignatureKey
			}
			return nil
		},
	}
	tag := ciphersuite.MAC(s.Secrets.Confirmation, s.Context.ConfirmedTranscriptHash)
	s.interimHash = schedule.InterimHash(s.Context.ConfirmedTranscriptHash, tag)
	return tag
}

// confirmEpoch is startEpoch for a receiver.
func (s *State) confirmEpoch(joinerSecret, pskSecret, tag []byte) error {
	if !hmac.Equal(s.startEpoch(joinerSecret, pskSecret), tag) {
		return errors.New("mls: invalid confirmation tag")
	}
	return nil
}

// successor returns the next epoch with the tree of c, but without a tree hash or secrets.
func (s *State) successor(c *changes) *State {
	next := &State{
		Context: s.Context, Tree: c.tree, private: s.private.CloneFor(c.tree),
		signatureKey: bytes.Clone(s.signatureKey), psks: s.psks,
	}
	next.Context.Epoch++
	next.Context.Extensions = c.extensions
	own := tree.LeafIndex(s.OwnLeaf())
	for _, key := range s.updateKeys {
		if bytes.Equal(key.Public, c.tree.EncryptionKey(own)) {
			next.private.SetKey(own, key)
		}
	}
	return next
}

func (s *State) signContent(content message.Content) (*message.AuthenticatedContent, error) {
	content.Sender = s.OwnLeaf()
	signed := &message.AuthenticatedContent{Format: message.FormatPublic, Content: content}
	return signed, s.framer.Sign(signed, s.signatureKey)
}
