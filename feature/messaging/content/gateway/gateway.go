// Package gateway implements the API gateway: a plain JSON API to messaging for programs that cannot
// encrypt (docs/develop/bots.md#using-the-api-gateway).
//
// Host [NewDefinition] in a content process. For each token the gateway is an ordinary client: a
// device of the account that has approved it.
//
// Guarantees:
//   - Plaintext is only in this process and on its own HTTPS listener.
//   - The keys of spaces are fetched as the approving account, so the KMS applies that account's rights.
//   - A device key is derived from the token and from a KMS key that the gateway can fetch only with
//     consent. Neither the gateway nor the holder of a token can sign in alone, and no token is stored.
package gateway

import (
	"context"
	"crypto/ed25519"
	"crypto/hkdf"
	"crypto/sha256"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"path/filepath"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/feature/messaging/content"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/internal/net/httpserver"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/kms/keyring"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
)

const connectionsPerSource = 256

// Config configures the listener, and the trust in the identity service.
type Config struct {
	Listen            string
	Certificate       tlscert.Files // zero: a self-signed one
	IdentityRootsFile string
}

// NewDefinition returns the gateway service.
func NewDefinition(cfg Config) content.Definition {
	return content.Definition{Name: wire.GatewayService, Type: keyring.API, New: func(env content.Env) (content.Service, error) {
		if cfg.Listen == "" || cfg.IdentityRootsFile == "" {
			return content.Service{}, errors.New("gateway: set messaging.gateway_listen, or -gateway-listen and -identity-roots")
		}
		host, _, _ := net.SplitHostPort(cfg.Listen) // Listen reports a malformed address
		certificateConfig := tlscert.Config{Files: cfg.Certificate, Dir: filepath.Join(env.Dir, "gateway")}
		if host != "" {
			certificateConfig.Names = []string{host}
		}
		certificate, err := tlscert.New(certificateConfig, env.Log)
		if err != nil {
			return content.Service{}, fmt.Errorf("gateway: %w", err)
		}
		tcp, err := hostaddr.ListenTCP(cfg.Listen)
		if err != nil {
			return content.Service{}, fmt.Errorf("gateway: %w", err)
		}
		env.Log.Info("listening", "address", tcp.Addr().String())
		listener := budget.New(budget.ServiceLimit, env.Log).Wrap(httpserver.NewLimiter(connectionsPerSource, env.Log).Wrap(tcp))
		listener = tls.NewListener(httpserver.RefusePlainHTTP(listener), certificate.TLSConfig())
		pool := newSessionPool(env, cfg.IdentityRootsFile)
		return content.Service{
			Operations: map[string]content.Operation{wire.PrepareOperation: content.NewOperation(tokens{env}.prepare)},
			Run: func(ctx context.Context) error {
				group := run.NewGroup(ctx)
				group.Go("certificate", certificate.Watch)
				group.Go("sessions", pool.run)
				group.Go("https", httpserver.Service(listener, newHandler(pool), env.Log))
				return group.Wait()
			},
		}, nil
	}}
}

// restrictedPrefix starts the secret of a token without the scope members:write. The device key
// derives from the whole secret, so the holder cannot remove it.
const restrictedPrefix = "r-"

// tokenSyntax matches the ID of an approval, the ID of a KMS key, and a secret.
var tokenSyntax = lazyregexp.New(`^(a_[a-z2-7]{16})\.([0-9a-f-]{36})\.((?:` + restrictedPrefix + `)?[a-z2-7]{32})$`)

// tokens converts tokens to device keys.
type tokens struct{ env content.Env }

func (t tokens) deriveKey(ctx context.Context, keyID, secret string) (ed25519.PrivateKey, error) {
	uri, ok := kmswire.ParseURI("kms://" + t.env.Domain + "/keys/" + keyID)
	if !ok {
		return nil, errBadToken()
	}
	key, err := t.env.Keys.KMS().Key(ctx, uri)
	if refusal, ok := errors.AsType[*kmswire.Error](err); ok && refusal.Status == kmswire.StatusForbidden {
		return nil, errBadToken()
	} else if err != nil {
		return nil, err
	}
	defer key.Wipe()
	seed, err := hkdf.Key(sha256.New, key.Material.Expose(), []byte(secret), "sotto gateway 1 device", ed25519.SeedSize)
	if err != nil {
		return nil, err
	}
	defer clear(seed)
	return ed25519.NewKeyFromSeed(seed), nil
}

// prepare grants nothing: the token works once the user has approved its key at the identity service.
func (t tokens) prepare(ctx context.Context, _ string, in wire.TokenRequest) (out wire.PreparedToken, err error) {
	if !wire.IsKeyOf(in.Key, t.env.Domain) {
		return out, wire.Errorf(wire.CodeBadRequest, "key must be the URI of a key of kms://%s", t.env.Domain)
	}
	uri, _ := kmswire.ParseURI(in.Key) // checked above
	keyID, secret := uri.ID.String(), id.Secret()
	if !in.Members {
		secret = restrictedPrefix + secret
	}
	key, err := t.deriveKey(ctx, keyID, secret)
	if err != nil {
		return out, err
	}
	defer clear(key)
	out.Secret = keyID + "." + secret
	out.Thumbprint, err = identity.Thumbprint(key.Public())
	return out, err
}
