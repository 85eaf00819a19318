package turnserver

import (
	"encoding/hex"
	"fmt"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/turn"
	"github.com/sotto-edge/sotto/turn/auth"
)

// IssueCredentials computes time-limited credentials from the seed in the data directory. The
// appliance does not have to be running.
func IssueCredentials(cfg config.TURN, dir, user string, expires time.Time) (auth.Credentials, error) {
	seed, err := token.LoadSeed(datadir.Seed(dir))
	if err != nil {
		return auth.Credentials{}, err
	}
	s := Server{cfg: cfg}
	if err := s.loadCredentials(seed); err != nil {
		return auth.Credentials{}, err
	}
	return s.authority.Issue(user, expires)
}

// loadCredentials builds the authenticator of each realm. Two secrets derive from the seed: one signs
// what IssueCredentials returns, and the other the participants' credentials. Nodes of every release
// sign those with the same secret, so each node accepts them and confines them to the media ports.
func (s *Server) loadCredentials(seed token.Seed) error {
	cfg := auth.Config{
		Realm: s.cfg.Realm, Secrets: []auth.Secret{deriveSecret(seed.Derive("turn operator"))},
		Tokens: token.NewSigner(seed.Derive("tokens")), Audiences: []token.Audience{token.Join},
	}
	if secret := deriveSecret(seed.Derive("turn")); s.alone {
		cfg.Secrets = append(cfg.Secrets, secret) // there it has signed only the operator's credentials
	} else {
		cfg.MediaSecret = secret
	}
	addCredentials(&cfg, s.cfg.Users, s.cfg.Secrets)
	var err error
	if s.authority, err = auth.New(cfg); err != nil {
		return err
	}
	for _, x := range s.cfg.Realms {
		cfg := auth.Config{Realm: x.Name}
		addCredentials(&cfg, x.Users, x.Secrets)
		authority, err := auth.New(cfg)
		if err != nil {
			return fmt.Errorf("turn.realms: %s: %w", x.Name, err)
		}
		s.realms = append(s.realms, turn.Realm{
			Auth: authority, Peers: newPeerPolicy(s.cfg.TURNAccess, x.AllowPeers, x.DenyPeers), Serves: x.Serves,
			Limits: turn.Limits{
				Allocations: x.Allocations, UserAllocations: x.UserAllocations, UserBytes: float64(x.UserBytes), RealmBytes: float64(x.TotalBytes),
			},
		})
	}
	return nil
}

func deriveSecret(seed token.Seed) auth.Secret {
	key := seed.Key()
	return auth.NewSecret(hex.EncodeToString(key[:]))
}

// addCredentials adds users and secrets from a validated configuration.
func addCredentials(cfg *auth.Config, users, secrets []string) {
	for _, s := range secrets {
		cfg.Secrets = append(cfg.Secrets, auth.NewSecret(s))
	}
	for _, u := range users {
		name, password, _ := strings.Cut(u, ":")
		cfg.Users = append(cfg.Users, auth.User{Name: name, Password: auth.NewSecret(password)})
	}
}

// PrepareCredentials loads the users and secrets of a reloaded configuration, and returns the
// function that applies them. Realms that were added, removed or renamed need a restart.
func (s *Server) PrepareCredentials(cfg config.TURN) (apply func(), err error) {
	next := Server{cfg: cfg, alone: s.alone}
	if err := next.loadCredentials(s.seed); err != nil {
		return nil, err
	}
	return func() {
		// Replace refuses the credentials of another realm, which selects the matching one.
		_ = s.authority.Replace(next.authority)
		for _, running := range s.realms {
			for _, reloaded := range next.realms {
				_ = running.Auth.Replace(reloaded.Auth)
			}
		}
	}, nil
}

// IssueMediaOnly returns a participant's time-limited credentials, which reach only media ports.
func (s *Server) IssueMediaOnly(user string, expires time.Time) (auth.Credentials, error) {
	return s.authority.IssueMediaOnly(user, expires)
}
