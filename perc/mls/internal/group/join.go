package group

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/sotto-edge/sotto/perc/mls/internal/ciphersuite"
	"github.com/sotto-edge/sotto/perc/mls/internal/codec"
	"github.com/sotto-edge/sotto/perc/mls/internal/message"
	"github.com/sotto-edge/sotto/perc/mls/internal/schedule"
	"github.com/sotto-edge/sotto/perc/mls/internal/tree"
)

const welcomeLabel = "Welcome"

// An Applicant is a KeyPackage with its private keys.
type Applicant struct {
	KeyPackage                           *message.KeyPackage
	InitKey, EncryptionKey, SignatureKey []byte
	PSKs                                 PSKStore
}

// NewApplicant generates keys and a KeyPackage with a basic credential and an unlimited lifetime.
// signatureKey may be nil.
func NewApplicant(suite ciphersuite.ID, signatureKey []byte, identity func(signatureKey []byte) ([]byte, error)) (_ *Applicant, err error) {
	if err := suite.Check(); err != nil {
		return nil, err
	}
	signature, err1 := suite.NewSignatureKey(signatureKey)
	encryption, err2 := suite.GenerateKeyPair()
	initial, err3 := suite.GenerateKeyPair()
	a := &Applicant{InitKey: initial.Private, EncryptionKey: encryption.Private, SignatureKey: signature.Private}
	defer func() {
		if err != nil {
			a.Erase()
		}
	}()
	if err := errors.Join(err1, err2, err3); err != nil {
		return nil, err
	}
	credential, err := identity(bytes.Clone(signature.Public))
	if err != nil {
		return nil, err
	}
	a.KeyPackage = &message.KeyPackage{Suite: suite, InitKey: initial.Public, Leaf: message.LeafNode{
		EncryptionKey: encryption.Public, SignatureKey: signature.Public,
		Credential: message.Credential{Type: message.CredentialBasic, Identity: bytes.Clone(credential)},
		Capabilities: message.Capabilities{
			Versions: []uint16{message.Version}, CipherSuites: []uint16{uint16(suite)},
			Types: message.Types{Credentials: []uint16{message.CredentialBasic}},
		},
		Source: message.SourceKeyPackage, NotAfter: math.MaxInt64,
	}}
	if err := a.KeyPackage.Leaf.Sign(suite, a.SignatureKey, nil, 0); err != nil {
		return nil, err
	}
	return a, a.KeyPackage.Sign(a.SignatureKey)
}

// Erase zeroizes the private keys.
func (a *Applicant) Erase() {
	clear(a.InitKey)
	clear(a.EncryptionKey)
	clear(a.SignatureKey)
}

// Create returns epoch 0 of a new group (RFC 9420 §11).
func (a *Applicant) Create(groupID []byte) *State {
	t := tree.New(&a.KeyPackage.Leaf)
	s := a.newState(message.GroupContext{Suite: a.KeyPackage.Suite, GroupID: bytes.Clone(groupID), TreeHash: t.Hash()}, t, 0)
	secret := ciphersuite.RandomSecret() // makes the epoch secret random
	defer clear(secret)
	s.startEpoch(secret, nil)
	return s
}

// An Invitation is the decrypted content of a Welcome. Nothing in it is verified yet.
type Invitation struct {
	Info      message.GroupInfo
	Secrets   message.GroupSecrets
	PSKSecret []byte
}

// Erase zeroizes the secrets.
func (v *Invitation) Erase() {
	clear(v.Secrets.JoinerSecret)
	clear(v.PSKSecret)
	if v.Secrets.Path != nil {
		clear(v.Secrets.Path.Secret)
	}
}

// OpenWelcome decrypts the group secrets and the GroupInfo.
func (a *Applicant) OpenWelcome(w *message.Welcome) (_ *Invitation, err error) {
	suite, ref := a.KeyPackage.Suite, a.KeyPackage.Ref()
	at := slices.IndexFunc(w.Secrets, func(e message.EncryptedGroupSecrets) bool { return bytes.Equal(e.NewMember, ref) })
	if at < 0 || w.Suite != suite {
		return nil, errors.New("mls: Welcome is not for this KeyPackage")
	}
	plaintext, err := suite.DecryptWithLabel(a.InitKey, welcomeLabel, w.EncryptedGroupInfo, w.Secrets[at].Secrets)
	if err != nil {
		return nil, err
	}
	v := new(Invitation)
	defer func() {
		if err != nil {
			v.Erase()
		}
	}()
	if err := codec.Unmarshal(plaintext, &v.Secrets); err != nil {
		return nil, err
	}
	if v.PSKSecret, err = a.PSKs.secret(v.Secrets.PSKs); err != nil {
		return nil, err
	}
	key := welcomeKey(v.Secrets.JoinerSecret, v.PSKSecret)
	defer key.Erase()
	info, err := key.Open(nil, w.EncryptedGroupInfo)
	if err != nil {
		return nil, fmt.Errorf("mls: decrypt GroupInfo: %w", err)
	}
	if err := codec.Unmarshal(info, &v.Info); err != nil {
		return nil, err
	}
	if v.Info.Context.Suite != suite {
		return nil, errors.New("mls: GroupInfo has another cipher suite")
	}
	return v, nil
}

// Join processes a Welcome (RFC 9420 §12.4.3.1). The encoded ratchetTree is used if the Welcome
// has no ratchet_tree extension.
func (a *Applicant) Join(w *message.Welcome, ratchetTree []byte) (_ *State, err error) {
	v, err := a.OpenWelcome(w)
	if err != nil {
		return nil, err
	}
	defer v.Erase()
	t, err := verifyTree(&v.Info, ratchetTree)
	if err != nil {
		return nil, err
	}
	own, found := a.findLeaf(t)
	if !found || own == v.Info.Signer {
		return nil, errors.New("mls: ratchet tree does not add this KeyPackage")
	}
	s := a.newState(v.Info.Context, t, own)
	defer s.eraseOnError(&err)
	if v.Secrets.Path != nil {
		commitSecret, err := s.private.ApplyPathSecret(t, v.Info.Signer, v.Secrets.Path.Secret)
		if err != nil {
			return nil, err
		}
		clear(commitSecret)
	}
	if err := s.confirmEpoch(v.Secrets.JoinerSecret, v.PSKSecret, v.Info.ConfirmationTag); err != nil {
		return nil, err
	}
	return s, nil
}

func (a *Applicant) findLeaf(t *tree.Tree) (uint32, bool) {
	own := &a.KeyPackage.Leaf
	for i, leaf := range t.Leaves() {
		if bytes.Equal(leaf.SignatureKey, own.SignatureKey) {
			return i, bytes.Equal(codec.Marshal(leaf), codec.Marshal(own))
		}
	}
	return 0, false
}

func (a *Applicant) newState(context message.GroupContext, t *tree.Tree, leaf uint32) *State {
	private := &tree.Private{Suite: context.Suite, Leaf: leaf, Keys: map[tree.Index]ciphersuite.KeyPair{}}
	private.SetKey(tree.LeafIndex(leaf), ciphersuite.KeyPair{Private: a.EncryptionKey, Public: a.KeyPackage.Leaf.EncryptionKey})
	return &State{Context: context, Tree: t, private: private, signatureKey: bytes.Clone(a.SignatureKey), psks: a.PSKs}
}

// verifyTree returns the ratchet tree after checking it and the GroupInfo against each other.
func verifyTree(info *message.GroupInfo, encoded []byte) (*tree.Tree, error) {
	if data, found := info.Extensions.Find(message.ExtensionRatchetTree); found {
		encoded = data
	}
	if encoded == nil {
		return nil, errors.New("mls: Welcome has no ratchet tree")
	}
	t, err := tree.Parse(encoded)
	if err != nil {
		return nil, err
	}
	signer := t.Leaf(info.Signer)
	if signer == nil {
		return nil, errors.New("mls: GroupInfo signer is not a member")
	}
	if err := info.Verify(signer.SignatureKey); err != nil {
		return nil, err
	}
	if !bytes.Equal(t.Hash(), info.Context.TreeHash) {
		return nil, errors.New("mls: ratchet tree does not match the tree hash")
	}
	if err := t.CheckMembers(info.Context.Extensions); err != nil {
		return nil, err
	}
	return t, t.Verify(info.Context.Suite, info.Context.GroupID)
}

func welcomeKey(joinerSecret, pskSecret []byte) *ciphersuite.AEADKey {
	secret := schedule.WelcomeSecret(joinerSecret, pskSecret)
	defer clear(secret)
	return ciphersuite.DeriveAEADKey(secret, nil)
}

// newWelcome returns the Welcome into s for the members that a commit adds. path may be nil.
func (s *State) newWelcome(c *changes, path *tree.Path, joinerSecret, pskSecret, confirmationTag []byte) ([]byte, error) {
	info := message.GroupInfo{
		Context: s.Context, ConfirmationTag: confirmationTag, Signer: s.OwnLeaf(),
		Extensions: message.Extensions{{Type: message.ExtensionRatchetTree, Data: s.Tree.Marshal()}},
	}
	if err := info.Sign(s.signatureKey); err != nil {
		return nil, err
	}
	key := welcomeKey(joinerSecret, pskSecret)
	defer key.Erase()
	w := &message.Welcome{Suite: s.Context.Suite, EncryptedGroupInfo: key.Seal(nil, codec.Marshal(&info))}
	for i, keyPackage := range c.keyPackages {
		groupSecrets := message.GroupSecrets{JoinerSecret: joinerSecret, PSKs: c.psks}
		if path != nil {
			groupSecrets.Path = &message.PathSecret{Secret: path.SecretFor(c.joiners[i])}
		}
		secrets := codec.Marshal(&groupSecrets)
		ciphertext, err := w.Suite.EncryptWithLabel(keyPackage.InitKey, welcomeLabel, w.EncryptedGroupInfo, secrets)
		clear(secrets)
		if err != nil {
			return nil, err
		}
		w.Secrets = append(w.Secrets, message.EncryptedGroupSecrets{NewMember: keyPackage.Ref(), Secrets: ciphertext})
	}
	return codec.Marshal(&message.Message{Format: message.FormatWelcome, Welcome: w}), nil
}
