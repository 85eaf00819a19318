package dpop

import (
	"crypto/sha256"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/token"
)

// Config is what a Verifier goes by. The zero one is good.
type Config struct {
	// Window is how far a proof's clock may be off, either way. [60 s]
	Window time.Duration
	// Nonce is how long a nonce is good for. [5 min]
	Nonce time.Duration
	// Remembered is how many proofs are remembered while they could come again; more at a time are refused. [200 000]
	Remembered int
	// PerAccount is how many of them may come with tokens of one account: nobody who has one fills the memory of all. [2 000]
	PerAccount int
	// NonceOnly refuses proofs without a nonce.
	NonceOnly bool
	// Shared, if set, detects replay across processes. Without NonceKey it records only the proofs
	// that have no nonce, and if it fails, the client is asked for one. A proof with a nonce is
	// recorded by the issuer of the nonce.
	Shared ReplayCache
	// Cluster, if set, replaces Shared, and lets other processes reach the issuer of a nonce.
	Cluster Cluster
	// NonceKey makes nonces valid in all processes that have the key. Shared then records every
	// proof, and its failure is ErrUnavailable. It is ignored without Shared. [a random key]
	NonceKey []byte
	// Now is the clock. [time.Now]
	Now func() time.Time
}

// ReplayCache remembers the proofs that any of several processes has accepted.
type ReplayCache interface {
	// Add records a proof until it expires, and reports whether it is new.
	Add(proof [16]byte, expires time.Time) (bool, error)
}

// Verifier checks proofs. All methods may be called from any goroutine.
type Verifier struct {
	cfg     Config
	forgets bool    // the oldest, when the memory is full
	key     []byte  // authenticates nonces
	cluster Cluster // may be nil
	node    string  // this process in cluster
	started time.Time

	mu     sync.Mutex
	spans  [2]span // this one, and the one before
	turned time.Time
}

// span is what was seen in a stretch of time.
type span struct {
	proofs map[[16]byte]struct{}
	by     map[string]int // how many, by subjects of their tokens
}

func newSpan() span { return span{proofs: map[[16]byte]struct{}{}, by: map[string]int{}} }

// NewVerifier returns a verifier that has seen nothing.
func NewVerifier(cfg Config) *Verifier {
	if cfg.Window == 0 {
		cfg.Window = time.Minute
	}
	if cfg.Nonce == 0 {
		cfg.Nonce = 5 * time.Minute
	}
	if cfg.Remembered == 0 {
		cfg.Remembered = 200_000
	}
	if cfg.PerAccount == 0 {
		cfg.PerAccount = 2000
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Cluster != nil {
		cfg.Shared = cfg.Cluster
	}
	now := cfg.Now()
	v := &Verifier{cfg: cfg, key: random(32), started: now, turned: now, spans: [2]span{newSpan(), newSpan()}}
	if v.sharesNonceKey() {
		v.key = cfg.NonceKey
	} else if cfg.Cluster != nil {
		v.cluster = cfg.Cluster
		v.node = v.cluster.Register(v)
	}
	return v
}

// Apart returns a verifier that takes the same nonces and has a memory of its own, for requests that strangers may send as many of as they
// like: however full they make it, proofs at the first one are not refused for it. Nor are they at this one: it forgets the oldest instead,
// so it is for ways on which nobody can record what passes.
func (v *Verifier) Apart() *Verifier {
	return &Verifier{cfg: v.cfg, forgets: true, key: v.key, started: v.started, turned: v.cfg.Now(), spans: [2]span{newSpan(), newSpan()}}
}

// Verify returns the key that a proof shows its sender to have: any key, for requests without a token.
func (v *Verifier) Verify(proof string, r Request) (token.ProofKey, error) {
	key, c, err := v.check(proof, r)
	if err != nil {
		return token.ProofKey{}, err
	}
	return key, v.checkReplay(key, c, "")
}

// VerifyFor wants the proof to be by the key that the token of the request names; of is what that token says. A proof by another key is not
// remembered.
func (v *Verifier) VerifyFor(of token.Claims, proof string, r Request) error {
	key, c, err := v.check(proof, r)
	switch {
	case err != nil:
		return err
	case key.Thumbprint() != of.Proof:
		return ErrKey
	}
	return v.checkReplay(key, c, of.Subject)
}

// checkReplay records a proof locally first, so that an account's quota also limits its writes to
// the shared cache.
func (v *Verifier) checkReplay(key token.ProofKey, c claims, account string) error {
	sum := sha256.Sum256([]byte(key.Thumbprint() + c.ID))
	mark := [16]byte(sum[:16])
	if err := v.first(mark, account); err != nil || v.cfg.Shared == nil {
		return err
	}
	// Each proof has exactly one place that decides whether it is new, and its signed nonce selects
	// that place. Falling back to another one would accept the proof twice.
	if nonce, node := v.splitNonce(c.Nonce); node != "" {
		return v.cluster.Redeem(node, Redemption{Nonce: nonce, Proof: mark, Account: account})
	}
	// Records outlive their proofs, to allow for a process whose clock is behind.
	expires := c.issuedAt().Add(2 * v.cfg.Window)
	if c.Nonce != "" {
		if !v.sharesNonceKey() {
			return nil
		}
		expires = v.readNonceExpiry(c.Nonce).Add(v.cfg.Nonce)
	}
	switch added, err := v.cfg.Shared.Add(mark, expires); {
	case err != nil && v.sharesNonceKey():
		return ErrUnavailable
	case err != nil:
		return ErrNonce
	case !added:
		return ErrReplayed
	}
	return nil
}

// check looks at everything but whether the proof was seen before.
func (v *Verifier) check(proof string, r Request) (token.ProofKey, claims, error) {
	key, c, err := parse(proof)
	switch {
	case err != nil:
	case len(c.ID) < 8 || len(c.ID) > 128:
		err = ErrMalformed
	case c.Method != r.Method || !sameURL(c.URL, r.URL):
		err = ErrTarget
	case c.Token != hash(r.Token):
		err = ErrToken
	case r.Body != nil && c.Body != hash(string(r.Body)):
		err = ErrBody
	case !v.fresh(c):
		err = ErrNonce
	}
	return key, c, err
}

// fresh says whether a proof was made just now. One from before the start may have been seen by the process before this one.
func (v *Verifier) fresh(c claims) bool {
	now := v.cfg.Now()
	if c.Nonce != "" || v.cfg.NonceOnly {
		nonce, node := v.splitNonce(c.Nonce)
		return node != "" || v.isNonceCurrent(nonce) // another node checks its own in checkReplay
	}
	made := c.issuedAt()
	return !made.Before(v.started) && made.After(now.Add(-v.cfg.Window)) && made.Before(now.Add(v.cfg.Window))
}

// first says whether a proof is seen for the first time. account is whose share of the memory it takes; empty: nobody's.
func (v *Verifier) first(mark [16]byte, account string) error {
	// Longer than any proof is fresh: one made a window ahead of us lasts two of them.
	length := max(2*v.cfg.Window, v.cfg.Nonce)
	v.mu.Lock()
	defer v.mu.Unlock()
	if now := v.cfg.Now(); now.Sub(v.turned) >= length {
		if now.Sub(v.turned) >= 2*length {
			v.spans[0] = newSpan()
		}
		v.spans[0], v.spans[1], v.turned = newSpan(), v.spans[0], now
	}
	for _, s := range v.spans {
		if _, ok := s.proofs[mark]; ok {
			return ErrReplayed
		}
	}
	if account != "" && v.spans[0].by[account]+v.spans[1].by[account] >= v.cfg.PerAccount {
		return ErrBusy
	}
	if len(v.spans[0].proofs)+len(v.spans[1].proofs) >= v.cfg.Remembered {
		if !v.forgets {
			return ErrBusy
		}
		v.spans[1] = span{}
		if len(v.spans[0].proofs) > v.cfg.Remembered/2 {
			v.spans[0], v.spans[1] = newSpan(), v.spans[0]
		}
	}
	v.spans[0].proofs[mark] = struct{}{}
	if account != "" {
		v.spans[0].by[account]++
	}
	return nil
}
