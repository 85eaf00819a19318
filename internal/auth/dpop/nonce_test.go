package dpop

import (
	"crypto/ed25519"
	"errors"
	"strconv"
	"testing"
	"time"
)

// memoryCluster purges each record as soon as it expires.
type memoryCluster struct {
	now     time.Time
	records map[[16]byte]time.Time
	nodes   map[string]*Verifier
}

func (c *memoryCluster) Add(proof [16]byte, expires time.Time) (bool, error) {
	added := !c.now.Before(c.records[proof])
	c.records[proof] = expires
	return added, nil
}

func (c *memoryCluster) Register(v *Verifier) string {
	node := strconv.Itoa(len(c.nodes))
	c.nodes[node] = v
	return node
}

func (c *memoryCluster) Redeem(node string, r Redemption) error { return c.nodes[node].Redeem(r) }

func TestNoncesOfOtherProcesses(t *testing.T) {
	for name, nonceKey := range map[string][]byte{"recorded by the issuer": nil, "recorded in the cache": random(32)} {
		t.Run(name, func(t *testing.T) {
			c := &memoryCluster{now: time.Now(), records: map[[16]byte]time.Time{}, nodes: map[string]*Verifier{}}
			cfg := Config{Cluster: c, NonceKey: nonceKey, Now: func() time.Time { return c.now }}
			issuer, second, third := NewVerifier(cfg), NewVerifier(cfg), NewVerifier(cfg)
			prove := func(nonce string) string {
				proof, err := Prove(ed25519.NewKeyFromSeed(random(32)), Request{Nonce: nonce}, c.now.Add(-time.Hour))
				if err != nil {
					t.Fatal(err)
				}
				return proof
			}
			expect := func(step string, v *Verifier, proof string, want error) {
				t.Helper()
				if _, err := v.Verify(proof, Request{}); !errors.Is(err, want) {
					t.Errorf("%s: got %v, want %v", step, err, want)
				}
			}
			nonce := issuer.Nonce()
			proof := prove(nonce)
			expect("first use", second, proof, nil)
			expect("altered nonce", second, prove("B"+nonce[1:]), ErrNonce)
			c.now = c.now.Add(298 * time.Second)
			expect("late replay", third, proof, ErrReplayed)
			expect("late replay at the issuer", issuer, proof, ErrReplayed)
			if nonceKey != nil {
				clear(c.records)
				expect("replay after a restore", NewVerifier(cfg), proof, ErrNonce)
			}
			c.now = c.now.Add(2 * time.Second)
			expect("expired nonce", second, prove(nonce), ErrNonce)
		})
	}
}
