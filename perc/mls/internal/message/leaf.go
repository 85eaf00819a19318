// Package message defines the structures of RFC 9420 and the checks that need no group state.
// Each structure implements codec.Value.
package message

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/sotto-edge/sotto/perc/mls/internal/ciphersuite"
	"github.com/sotto-edge/sotto/perc/mls/internal/codec"
)

// Version is the protocol version mls10.
const Version uint16 = 1

func codeVersion(c *codec.Coder) {
	version := Version
	if codec.Uint(c, &version); version != Version {
		c.Fail("unsupported protocol version")
	}
}

// Extension types (RFC 9420 §17.3).
const (
	ExtensionRatchetTree          uint16 = 2
	ExtensionRequiredCapabilities uint16 = 3
	lastDefaultExtension          uint16 = 5
)

// An Extension is defined in RFC 9420 §7.2.
type Extension struct {
	Type uint16
	Data []byte
}

func (e *Extension) Code(c *codec.Coder) {
	codec.Uint(c, &e.Type)
	c.Bytes(&e.Data)
}

// Extensions has at most one extension of each type (RFC 9420 §13.4).
type Extensions []Extension

const maxExtensions = 64

func (list *Extensions) Code(c *codec.Coder) {
	codec.Vector(c, (*[]Extension)(list))
	if len(*list) > maxExtensions {
		c.Fail("too many extensions")
		return
	}
	for i, e := range *list {
		if _, found := (*list)[:i].Find(e.Type); found {
			c.Fail("duplicate extension")
		}
	}
}

// Find returns the data of an extension.
func (list Extensions) Find(extensionType uint16) ([]byte, bool) {
	for _, e := range list {
		if e.Type == extensionType {
			return e.Data, true
		}
	}
	return nil, false
}

// Credential types (RFC 9420 §17.5).
const (
	CredentialBasic uint16 = 1
	CredentialX509  uint16 = 2
)

// A Credential is defined in RFC 9420 §5.3.
type Credential struct {
	Type         uint16
	Identity     []byte
	Certificates [][]byte
}

func (r *Credential) Code(c *codec.Coder) {
	switch codec.Uint(c, &r.Type); r.Type {
	case CredentialBasic:
		c.Bytes(&r.Identity)
	case CredentialX509:
		codec.VectorFunc(c, &r.Certificates, (*codec.Coder).Bytes)
	default:
		c.Fail("unknown credential type")
	}
}

// Capabilities is defined in RFC 9420 §7.2.
type Capabilities struct {
	Versions, CipherSuites []uint16
	Types
}

func (p *Capabilities) Code(c *codec.Coder) {
	codeTypeLists(c, &p.Versions, &p.CipherSuites)
	p.Types.Code(c)
}

// Types is a part of Capabilities and all of RequiredCapabilities (RFC 9420 §11.1).
type Types struct{ Extensions, Proposals, Credentials []uint16 }

func (t *Types) Code(c *codec.Coder) { codeTypeLists(c, &t.Extensions, &t.Proposals, &t.Credentials) }

const maxTypes = 256

func codeTypeLists(c *codec.Coder, lists ...*[]uint16) {
	for _, list := range lists {
		if codec.VectorFunc(c, list, codec.Uint); len(*list) > maxTypes {
			c.Fail("too many capabilities")
		}
	}
}

// Covers reports whether each required type is listed in t or is a default type.
func (t *Types) Covers(required Types) bool {
	covers := func(have, want []uint16, lastDefault uint16) bool {
		return !slices.ContainsFunc(want, func(v uint16) bool {
			return (v == 0 || v > lastDefault) && !slices.Contains(have, v)
		})
	}
	return covers(t.Extensions, required.Extensions, lastDefaultExtension) &&
		covers(t.Proposals, required.Proposals, uint16(ProposalGroupContextExtensions)) &&
		covers(t.Credentials, required.Credentials, 0)
}

// LeafSource is a LeafNodeSource.
type LeafSource uint8

// The sources of a leaf node.
const (
	SourceKeyPackage LeafSource = 1 + iota
	SourceUpdate
	SourceCommit
)

// A LeafNode is defined in RFC 9420 §7.2.
type LeafNode struct {
	EncryptionKey, SignatureKey []byte
	Credential                  Credential
	Capabilities                Capabilities
	Source                      LeafSource
	NotBefore, NotAfter         uint64 // SourceKeyPackage
	ParentHash                  []byte // SourceCommit
	Extensions                  Extensions
	Signature                   []byte
}

func (l *LeafNode) Code(c *codec.Coder) {
	l.codeContent(c)
	c.Bytes(&l.Signature)
}

func (l *LeafNode) codeContent(c *codec.Coder) {
	c.Bytes(&l.EncryptionKey)
	c.Bytes(&l.SignatureKey)
	l.Credential.Code(c)
	l.Capabilities.Code(c)
	switch codec.Uint(c, &l.Source); l.Source {
	case SourceKeyPackage:
		codec.Uint(c, &l.NotBefore)
		codec.Uint(c, &l.NotAfter)
	case SourceUpdate:
	case SourceCommit:
		c.Bytes(&l.ParentHash)
	default:
		c.Fail("unknown leaf node source")
	}
	l.Extensions.Code(c)
}

func (l *LeafNode) toBeSigned(groupID []byte, index uint32) []byte {
	if l.Source == SourceKeyPackage {
		return codec.Marshal(codec.Func(l.codeContent))
	}
	return codec.Marshal(codec.Func(l.codeContent), codec.Opaque(groupID), codec.Number(index))
}

// Sign sets the signature. The group and index do not matter for the leaf of a KeyPackage.
func (l *LeafNode) Sign(suite ciphersuite.ID, key, groupID []byte, index uint32) (err error) {
	l.Signature, err = suite.SignWithLabel(key, "LeafNodeTBS", l.toBeSigned(groupID, index))
	return err
}

// Verify makes the checks of RFC 9420 §7.3 that do not depend on other members.
func (l *LeafNode) Verify(suite ciphersuite.ID, groupID []byte, index uint32) error {
	for _, e := range l.Extensions {
		if !l.Capabilities.Covers(Types{Extensions: []uint16{e.Type}}) {
			return fmt.Errorf("mls: leaf extension %d is not among the leaf's capabilities", e.Type)
		}
	}
	if err := suite.CheckPublicKey(l.EncryptionKey); err != nil {
		return err
	}
	return suite.VerifyWithLabel(l.SignatureKey, "LeafNodeTBS", l.toBeSigned(groupID, index), l.Signature)
}

// A KeyPackage is defined in RFC 9420 §10.
type KeyPackage struct {
	Suite      ciphersuite.ID
	InitKey    []byte
	Leaf       LeafNode
	Extensions Extensions
	Signature  []byte
}

func (k *KeyPackage) Code(c *codec.Coder) {
	k.codeContent(c)
	c.Bytes(&k.Signature)
}

func (k *KeyPackage) codeContent(c *codec.Coder) {
	codeVersion(c)
	codec.Uint(c, &k.Suite)
	c.Bytes(&k.InitKey)
	k.Leaf.Code(c)
	k.Extensions.Code(c)
}

// Ref returns the KeyPackageRef.
func (k *KeyPackage) Ref() []byte {
	return ciphersuite.RefHash("MLS 1.0 KeyPackage Reference", codec.Marshal(k))
}

// Sign sets the signature of the KeyPackage, whose leaf is signed already.
func (k *KeyPackage) Sign(key []byte) (err error) {
	k.Signature, err = k.Suite.SignWithLabel(key, "KeyPackageTBS", codec.Marshal(codec.Func(k.codeContent)))
	return err
}

// Verify makes the checks of RFC 9420 §10.1 that do not depend on other members.
func (k *KeyPackage) Verify(suite ciphersuite.ID) error {
	switch {
	case k.Suite != suite:
		return errors.New("mls: KeyPackage has another cipher suite")
	case k.Leaf.Source != SourceKeyPackage:
		return errors.New("mls: KeyPackage leaf has the wrong source")
	case bytes.Equal(k.InitKey, k.Leaf.EncryptionKey):
		return errors.New("mls: KeyPackage init key equals its encryption key")
	}
	if err := suite.CheckPublicKey(k.InitKey); err != nil {
		return err
	}
	if err := k.Leaf.Verify(suite, nil, 0); err != nil {
		return err
	}
	return suite.VerifyWithLabel(k.Leaf.SignatureKey, "KeyPackageTBS", codec.Marshal(codec.Func(k.codeContent)), k.Signature)
}
