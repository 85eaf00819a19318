package federation

import (
	"context"
	"crypto/ed25519"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const (
	scheme       = "Sotto-Peer"
	maxClockSkew = 5 * time.Minute
	keyLifetime  = 10 * time.Minute
	// keyFetchInterval bounds the requests to a peer that forged credentials can cause.
	keyFetchInterval = time.Second
)

// credentials prove that a request comes from the appliance of a domain. They name their recipient,
// who therefore cannot present them to a third installation.
type credentials struct {
	from      string
	issued    int64 // Unix time
	signature []byte
}

func (c credentials) signedText(to string) []byte {
	return fmt.Appendf(nil, "sotto federation 1\x00%s\x00%s\x00%d", c.from, to, c.issued)
}

// formatCredentials returns the value of an Authorization header.
func formatCredentials(key ed25519.PrivateKey, from, to string, now time.Time) string {
	c := credentials{from: from, issued: now.Unix()}
	return fmt.Sprintf("%s %s~%d~%s", scheme, from, c.issued, base64.RawURLEncoding.EncodeToString(ed25519.Sign(key, c.signedText(to))))
}

func parseCredentials(header string, now time.Time) (c credentials, err error) {
	text, ok := strings.CutPrefix(header, scheme+" ")
	parts := strings.SplitN(text, "~", 3)
	if !ok || len(parts) != 3 {
		return c, errors.New("no credentials of a peer")
	}
	c.from = parts[0]
	if c.issued, err = strconv.ParseInt(parts[1], 10, 64); err != nil || c.issued < now.Add(-maxClockSkew).Unix() || c.issued > now.Add(maxClockSkew).Unix() {
		return c, errors.New("the credentials have expired, or the clocks differ by more than five minutes")
	}
	c.signature, err = base64.RawURLEncoding.DecodeString(parts[2])
	return c, err
}

// keyDocument is the response of GET /key.
type keyDocument struct {
	Domain string `json:"domain"`
	Key    []byte `json:"key"`
}

// keyCache holds the public key of a peer.
type keyCache struct {
	current atomic.Pointer[cachedKey]

	fetching  sync.Mutex
	attempted time.Time
}

type cachedKey struct {
	key     ed25519.PublicKey
	fetched time.Time
}

func (k *keyCache) verifies(text, signature []byte) bool {
	cached := k.current.Load()
	return cached != nil && time.Since(cached.fetched) < keyLifetime && ed25519.Verify(cached.key, text, signature)
}

// verify checks credentials against the key that the peer publishes at its configured URL.
func (p *peer) verify(ctx context.Context, c credentials) error {
	text, k := c.signedText(p.cfg.Domain), &p.key
	if k.verifies(text, c.signature) {
		return nil
	}
	k.fetching.Lock()
	defer k.fetching.Unlock()
	if time.Since(k.attempted) >= keyFetchInterval {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), callTimeout) // others wait for the result
		defer cancel()
		var document keyDocument
		err := p.exchange(ctx, http.MethodGet, "/key", "", nil, &document)
		if k.attempted = time.Now(); err != nil {
			return fmt.Errorf("fetch the key of %s: %w", p.domain, err)
		}
		if document.Domain != p.domain || len(document.Key) != ed25519.PublicKeySize {
			return fmt.Errorf("%s is not the appliance of %s", p.url, p.domain)
		}
		k.current.Store(&cachedKey{document.Key, time.Now()})
	}
	if !k.verifies(text, c.signature) {
		return fmt.Errorf("the credentials are not signed by %s", p.domain)
	}
	return nil
}
