package message

import (
	"github.com/sotto-edge/sotto/perc/mls/internal/ciphersuite"
	"github.com/sotto-edge/sotto/perc/mls/internal/codec"
)

// A GroupContext is defined in RFC 9420 §8.1.
type GroupContext struct {
	Suite                             ciphersuite.ID
	GroupID                           []byte
	Epoch                             uint64
	TreeHash, ConfirmedTranscriptHash []byte
	Extensions                        Extensions
}

func (g *GroupContext) Code(c *codec.Coder) {
	codeVersion(c)
	codec.Uint(c, &g.Suite)
	c.Bytes(&g.GroupID)
	codec.Uint(c, &g.Epoch)
	c.Bytes(&g.TreeHash)
	c.Bytes(&g.ConfirmedTranscriptHash)
	g.Extensions.Code(c)
}

// A GroupInfo is defined in RFC 9420 §12.4.3.
type GroupInfo struct {
	Context         GroupContext
	Extensions      Extensions
	ConfirmationTag []byte
	Signer          uint32
	Signature       []byte
}

func (g *GroupInfo) Code(c *codec.Coder) {
	g.codeContent(c)
	c.Bytes(&g.Signature)
}

func (g *GroupInfo) codeContent(c *codec.Coder) {
	g.Context.Code(c)
	g.Extensions.Code(c)
	c.Bytes(&g.ConfirmationTag)
	codec.Uint(c, &g.Signer)
}

// Sign sets the signature.
func (g *GroupInfo) Sign(key []byte) (err error) {
	g.Signature, err = g.Context.Suite.SignWithLabel(key, "GroupInfoTBS", codec.Marshal(codec.Func(g.codeContent)))
	return err
}

// Verify checks the signature.
func (g *GroupInfo) Verify(key []byte) error {
	return g.Context.Suite.VerifyWithLabel(key, "GroupInfoTBS", codec.Marshal(codec.Func(g.codeContent)), g.Signature)
}

// A PathSecret is defined in RFC 9420 §12.4.3.1.
type PathSecret struct{ Secret []byte }

func (p *PathSecret) Code(c *codec.Coder) { c.Bytes(&p.Secret) }

// GroupSecrets is defined in RFC 9420 §12.4.3.1.
type GroupSecrets struct {
	JoinerSecret []byte
	Path         *PathSecret
	PSKs         []PreSharedKeyID
}

func (g *GroupSecrets) Code(c *codec.Coder) {
	c.Bytes(&g.JoinerSecret)
	codec.Optional(c, &g.Path)
	codec.Vector(c, &g.PSKs)
}

// EncryptedGroupSecrets is defined in RFC 9420 §12.4.3.1.
type EncryptedGroupSecrets struct {
	NewMember []byte
	Secrets   ciphersuite.Ciphertext
}

func (e *EncryptedGroupSecrets) Code(c *codec.Coder) {
	c.Bytes(&e.NewMember)
	e.Secrets.Code(c)
}

// A Welcome is defined in RFC 9420 §12.4.3.1.
type Welcome struct {
	Suite              ciphersuite.ID
	Secrets            []EncryptedGroupSecrets
	EncryptedGroupInfo []byte
}

func (w *Welcome) Code(c *codec.Coder) {
	codec.Uint(c, &w.Suite)
	codec.Vector(c, &w.Secrets)
	c.Bytes(&w.EncryptedGroupInfo)
}
