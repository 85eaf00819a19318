// Package schedule implements the key schedule and the secret tree (RFC 9420 §8 and §9).
package schedule

import (
	"github.com/sotto-edge/sotto/perc/mls/internal/ciphersuite"
	"github.com/sotto-edge/sotto/perc/mls/internal/codec"
	"github.com/sotto-edge/sotto/perc/mls/internal/message"
)

// Secrets are derived from an epoch secret (RFC 9420 §8, Table 4).
type Secrets struct {
	SenderData, Encryption, Exporter, External, Confirmation, Membership, Resumption, Authenticator, Init []byte
}

func (s *Secrets) byLabel() map[string]*[]byte {
	return map[string]*[]byte{
		"sender data": &s.SenderData, "encryption": &s.Encryption, "exporter": &s.Exporter,
		"external": &s.External, "confirm": &s.Confirmation, "membership": &s.Membership,
		"resumption": &s.Resumption, "authentication": &s.Authenticator, "init": &s.Init,
	}
}

// JoinerSecret returns the joiner secret of the epoch with the given context.
func JoinerSecret(initSecret, commitSecret []byte, context *message.GroupContext) []byte {
	extracted := ciphersuite.Extract(initSecret, commitSecret)
	defer clear(extracted)
	return ciphersuite.ExpandWithLabel(extracted, "joiner", codec.Marshal(context), ciphersuite.HashSize)
}

// WelcomeSecret returns the secret whose key encrypts the GroupInfo.
func WelcomeSecret(joinerSecret, pskSecret []byte) []byte {
	extracted := ciphersuite.Extract(joinerSecret, pskSecret)
	defer clear(extracted)
	return ciphersuite.DeriveSecret(extracted, "welcome")
}

// Derive returns the secrets of an epoch.
func Derive(joinerSecret, pskSecret []byte, context *message.GroupContext) *Secrets {
	extracted := ciphersuite.Extract(joinerSecret, pskSecret)
	defer clear(extracted)
	epochSecret := ciphersuite.ExpandWithLabel(extracted, "epoch", codec.Marshal(context), ciphersuite.HashSize)
	defer clear(epochSecret)
	s := new(Secrets)
	for label, secret := range s.byLabel() {
		*secret = ciphersuite.DeriveSecret(epochSecret, label)
	}
	return s
}

// Export implements MLS-Exporter (RFC 9420 §8.5).
func (s *Secrets) Export(label string, context []byte, length int) []byte {
	secret := ciphersuite.DeriveSecret(s.Exporter, label)
	defer clear(secret)
	return ciphersuite.ExpandWithLabel(secret, "exported", ciphersuite.Hash(context), length)
}

// Erase zeroizes the secrets.
func (s *Secrets) Erase() {
	for _, secret := range s.byLabel() {
		clear(*secret)
	}
}

// PSKSecret combines pre-shared keys (RFC 9420 §8.4). Without any it returns zeros.
func PSKSecret(ids []message.PreSharedKeyID, keys [][]byte) []byte {
	secret := make([]byte, ciphersuite.HashSize)
	for i := range ids {
		extracted := ciphersuite.Extract(nil, keys[i])
		label := codec.Marshal(&ids[i], codec.Number(uint16(i)), codec.Number(uint16(len(ids))))
		input := ciphersuite.ExpandWithLabel(extracted, "derived psk", label, ciphersuite.HashSize)
		next := ciphersuite.Extract(input, secret)
		clear(extracted)
		clear(input)
		clear(secret)
		secret = next
	}
	return secret
}

// ConfirmedHash returns the confirmed transcript hash after a commit (RFC 9420 §8.2).
func ConfirmedHash(interimHash []byte, commit *message.AuthenticatedContent) []byte {
	return ciphersuite.Hash(codec.Marshal(
		codec.Raw(interimHash), codec.Number(commit.Format), codec.Func(commit.CodeFramed), codec.Opaque(commit.Signature)))
}

// InterimHash returns the interim transcript hash (RFC 9420 §8.2).
func InterimHash(confirmedHash, confirmationTag []byte) []byte {
	return ciphersuite.Hash(codec.Marshal(codec.Raw(confirmedHash), codec.Opaque(confirmationTag)))
}
