package turnserver

import (
	"encoding/hex"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/turn/auth"
)

// IssueCredentials computes time-limited credentials from the seed in the data directory. The
// appliance does not have to be running.
func IssueCredentials(cfg config.TURN, dir, user string, expires time.Time) (auth.Credentials, error) {
	seed, err := token.LoadSeed(datadir.Seed(dir))
	if err != nil {
		return auth.Credentials{}, err
	}
	authority, err := newDefaultAuthority(cfg, seed, false)
	if err != nil {
		return auth.Credentials{}, err
	}
	return authority.Issue(user, expires)
}

// newDefaultAuthority returns the credentials of the default realm. Two secrets derive from the seed: one
// signs what IssueCredentials returns, and the other the participants' credentials. Nodes of every release
// sign those with the same secret, so each node accepts them and confines them to the media ports.
func newDefaultAuthority(settings config.TURN, seed token.Seed, alone bool) (*auth.Authority, error) {
	cfg := auth.Config{
		Realm: settings.Realm, Secrets: []auth.Secret{deriveSecret(seed.Derive("turn operator"))},
		Tokens: token.NewSigner(seed.Derive("tokens")), Audiences: []token.Audience{token.Join},
	}
	if secret := deriveSecret(seed.Derive("turn")); alone {
		cfg.Secrets = append(cfg.Secrets, secret) // there it has signed only the operator's credentials
	} else {
		cfg.MediaSecret = secret
	}
	return newAuthority(cfg, seed, settings.Users, settings.Secrets)
}

func deriveSecret(seed token.Seed) auth.Secret {
	key := seed.Key()
	return auth.NewSecret(hex.EncodeToString(key[:]))
}

// newAuthority completes cfg with users and secrets from a validated configuration.
func newAuthority(cfg auth.Config, seed token.Seed, users, secrets []string) (*auth.Authority, error) {
	cfg.NonceSecret = deriveSecret(seed.Derive("turn nonces"))
	for _, s := range secrets {
		cfg.Secrets = append(cfg.Secrets, auth.NewSecret(s))
	}
	for _, u := range users {
		name, password, _ := strings.Cut(u, ":")
		cfg.Users = append(cfg.Users, auth.User{Name: name, Password: auth.NewSecret(password)})
	}
	return auth.New(cfg)
}

// ListSecrets implements admin.LocalRelay.
func (s *Server) ListSecrets() (all []admin.RelaySecret) {
	list := func(authority *auth.Authority, secrets []string) {
		for i, secret := range secrets {
			fingerprint := auth.NewSecret(secret).Fingerprint()
			all = append(all, admin.RelaySecret{
				Realm: authority.Realm(), Position: i + 1, Fingerprint: string(fingerprint), LastUsed: authority.GetLastUse(fingerprint).UTC(),
			})
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	list(s.rules.Auth, s.current.TURN.Secrets)
	for i, realm := range s.rules.Realms {
		list(realm.Auth, s.current.TURN.Realms[i].Secrets)
	}
	return all
}

// ListSecretUses returns the secret of each allocation by its ID, also of those that a started server only
// holds as records.
func (s *Server) ListSecretUses() map[string]admin.SecretID {
	uses, now := map[string]admin.SecretID{}, time.Now()
	for _, r := range s.GetRecords().ListHeld() { // first, so that a replay meanwhile hides none
		if r.Expires.After(now) && auth.Fingerprint(r.Credential).IsSharedSecret() {
			uses[r.ID] = admin.SecretID{Realm: r.Realm, Fingerprint: r.Credential}
		}
	}
	for _, a := range s.server.Load().Allocations() {
		if a.Credential.IsSharedSecret() {
			uses[a.ID] = admin.SecretID{Realm: a.Realm, Fingerprint: string(a.Credential)}
		}
	}
	return uses
}

// FormatParticipant returns the user for IssueMediaOnly whose allocations count toward the share of a room.
func (s *Server) FormatParticipant(person, room string) string {
	return s.authority.FormatParticipant(person, room)
}

// IssueMediaOnly returns a participant's time-limited credentials, which reach only media ports.
func (s *Server) IssueMediaOnly(user string, expires time.Time) (auth.Credentials, error) {
	return s.authority.IssueMediaOnly(user, expires)
}
