package turnserver

import (
	"encoding/hex"
	"fmt"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/token"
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

// loadCredentials builds the authenticator of each realm. The secret derived from the seed comes
// first, because the first secret signs the participants' credentials.
func (s *Server) loadCredentials(seed token.Seed) error {
	key := seed.Derive("turn").Key()
	cfg := auth.Config{
		Realm: s.cfg.Realm, Secrets: []auth.Secret{auth.NewSecret(hex.EncodeToString(key[:]))},
		Tokens: token.NewSigner(seed.Derive("tokens")), Audiences: []token.Audience{token.Join},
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
	next := Server{cfg: cfg}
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

// Issue returns time-limited credentials of the default realm.
func (s *Server) Issue(user string, expires time.Time) (auth.Credentials, error) {
	return s.authority.Issue(user, expires)
}
