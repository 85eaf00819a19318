package dpop

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"strings"
	"time"
)

// A nonce is its expiry in Unix seconds and a MAC of that, in base64url. In a Cluster, a dot and the
// issuing node follow.
const nonceLen = 8 + 16

// Cluster is a ReplayCache whose nodes can also reach each other, so that they accept each other's
// nonces even while the cache is unavailable.
type Cluster interface {
	ReplayCache
	// Register lets the other nodes call v.Redeem, and returns the ID of this node.
	Register(v *Verifier) (node string)
	// Redeem calls [Verifier.Redeem] on another node. It returns ErrNonce if that node does not answer.
	Redeem(node string, r Redemption) error
}

// Redemption asks the issuer of a nonce to record a proof that is valid in all other respects.
type Redemption struct {
	Nonce   string   `json:"nonce"`   // without the node
	Proof   [16]byte `json:"proof"`   // hash of the key and jti
	Account string   `json:"account"` // whose quota the record uses
}

// Nonce returns a nonce for a client that was refused with ErrNonce.
func (v *Verifier) Nonce() string {
	expiry := v.cfg.Now().Add(v.cfg.Nonce).Unix()
	nonce := encoding.EncodeToString(v.sealNonce(uint64(max(expiry, v.findEarliestExpiry()))))
	if v.cluster != nil {
		nonce += "." + v.node
	}
	return nonce
}

// Redeem records a proof that another node has received. It returns ErrNonce unless the nonce is a
// current one of v, and otherwise nil, ErrReplayed or ErrBusy.
func (v *Verifier) Redeem(r Redemption) error {
	if !v.isNonceCurrent(r.Nonce) {
		return ErrNonce
	}
	return v.first(r.Proof, r.Account)
}

func (v *Verifier) sharesNonceKey() bool { return v.cfg.Shared != nil && len(v.cfg.NonceKey) > 0 }

// splitNonce separates a nonce from its issuing node, which is empty unless it is another one.
func (v *Verifier) splitNonce(text string) (nonce, node string) {
	if v.cluster == nil {
		return text, ""
	}
	if nonce, node, _ = strings.Cut(text, "."); node == v.node {
		node = ""
	}
	return nonce, node
}

func (v *Verifier) sealNonce(expiry uint64) []byte {
	b := binary.BigEndian.AppendUint64(make([]byte, 0, nonceLen), expiry)
	m := hmac.New(sha256.New, v.key)
	m.Write(b)
	return append(b, m.Sum(nil)[:nonceLen-8]...)
}

// readNonceExpiry returns the zero time for a nonce that is not authentic.
func (v *Verifier) readNonceExpiry(nonce string) time.Time {
	b, err := encoding.DecodeString(nonce)
	if err != nil || len(b) != nonceLen || !hmac.Equal(b, v.sealNonce(binary.BigEndian.Uint64(b))) {
		return time.Time{}
	}
	return time.Unix(int64(binary.BigEndian.Uint64(b)), 0)
}

func (v *Verifier) isNonceCurrent(nonce string) bool {
	expiry := v.readNonceExpiry(nonce)
	return v.cfg.Now().Before(expiry) && expiry.Unix() >= v.findEarliestExpiry()
}

// findEarliestExpiry excludes shared nonces that predate this process, whose database may have been
// restored without the records of their proofs.
func (v *Verifier) findEarliestExpiry() int64 {
	if !v.sharesNonceKey() {
		return 0
	}
	return v.started.Add(v.cfg.Nonce).Unix()
}
