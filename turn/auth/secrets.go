package auth

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// Fingerprint identifies what a credential derives from, without revealing it. That of a shared
// secret has 16 hexadecimal digits and depends only on the secret, so it may be stored.
type Fingerprint string

// JoinToken is the fingerprint of the appliance's tokens.
const JoinToken Fingerprint = "token"

const userPrefix = "user:"

// IsSharedSecret reports whether the fingerprint is that of a shared secret.
func (f Fingerprint) IsSharedSecret() bool {
	return f != JoinToken && !strings.HasPrefix(string(f), userPrefix)
}

// fingerprintUser identifies a static user's MD5 key, which is the same for a password and its hashed form.
// It is keyed, because a password may be weak enough to be guessed from a plain hash.
func fingerprintUser(cfg Config, key Key) Fingerprint {
	mac := hmac.New(sha256.New, cfg.getServerKey())
	mac.Write([]byte("\"sotto turn user fingerprint 1")) // no realm has a quote, so this is never the key of nonces
	mac.Write(key.secret.b)
	return Fingerprint(userPrefix + hex.EncodeToString(mac.Sum(nil)[:8]))
}

var getProcessKey = sync.OnceValue(rand.Text)

func (cfg Config) getServerKey() []byte {
	if cfg.NonceSecret.IsZero() {
		return []byte(getProcessKey())
	}
	return []byte(*cfg.NonceSecret.text)
}

// Fingerprint returns the fingerprint of a shared secret.
func (s Secret) Fingerprint() Fingerprint {
	mac := hmac.New(sha256.New, []byte(*s.text))
	mac.Write([]byte("sotto turn secret fingerprint 1"))
	return Fingerprint(hex.EncodeToString(mac.Sum(nil)[:8]))
}

// sharedSecret is a secret of a credentialSet.
type sharedSecret struct {
	Secret
	fingerprint Fingerprint
	mediaOnly   bool
	lastUsed    *atomic.Int64 // in Unix seconds; the sets of successive reloads share it
}

// listSharedSecrets puts the media secret first, in case cfg.Secrets has it too.
func listSharedSecrets(cfg Config) (all []sharedSecret) {
	if s := cfg.MediaSecret; !s.IsZero() {
		all = append(all, sharedSecret{s, s.Fingerprint(), true, new(atomic.Int64)})
	}
	for _, s := range cfg.Secrets {
		all = append(all, sharedSecret{s, s.Fingerprint(), false, new(atomic.Int64)})
	}
	return all
}

func (a *credentialSet) findSecret(f Fingerprint) *sharedSecret {
	if i := slices.IndexFunc(a.secrets, func(s sharedSecret) bool { return s.fingerprint == f }); i >= 0 {
		return &a.secrets[i]
	}
	return nil
}

// HasCredential reports whether the password, the shared secret or the token key of a [Candidate]
// is still configured.
func (a *Authority) HasCredential(user string, f Fingerprint) bool {
	set := a.current.Load()
	switch {
	case f == JoinToken:
		return set.cfg.Tokens != nil
	case f.IsSharedSecret():
		return set.findSecret(f) != nil
	}
	return set.fingerprints[user] == f
}

// RecordUse notes that a shared secret has authenticated a request.
func (a *Authority) RecordUse(f Fingerprint, now time.Time) {
	if s := a.current.Load().findSecret(f); s != nil {
		s.lastUsed.Store(now.Unix())
	}
}

// GetLastUse returns the time of the last [Authority.RecordUse] of a shared secret, or the zero time.
func (a *Authority) GetLastUse(f Fingerprint) time.Time {
	if s := a.current.Load().findSecret(f); s != nil && s.lastUsed.Load() != 0 {
		return time.Unix(s.lastUsed.Load(), 0)
	}
	return time.Time{}
}
