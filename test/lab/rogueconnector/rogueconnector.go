// Package rogueconnector is a telephone connector such as a hostile node would run: it has the
// gateway token, and presents whatever certificate a test asks for.
package rogueconnector

import (
	"context"
	"crypto/ed25519"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/client/connectorauth"
	"github.com/sotto-edge/sotto/client/kmstrust"
	"github.com/sotto-edge/sotto/feature/sip/phonelink"
	"github.com/sotto-edge/sotto/internal/auth/connectorcert"
	"github.com/sotto-edge/sotto/kms/channel"
	"github.com/sotto-edge/sotto/kms/link"
)

// The certificates that the connector can present.
const (
	None    = "none"
	Genuine = "genuine" // for comparison
	Forged  = "forged"  // from a KMS of the node's own, for the same domain
	Stolen  = "stolen"  // genuine, but without its service key
)

// Config configures Join.
type Config struct {
	URL, GatewayToken, Room string
	TLS                     *tls.Config
	KeyFile                 string // of an approved gateway, whose certificate is the model
	Certificate             string
}

// Join knocks, and returns once a host has admitted the connector.
func Join(ctx context.Context, cfg Config) (*client.Client, *connectorauth.Member, error) {
	gateway, err := phonelink.New(phonelink.Config{URL: cfg.URL, Token: cfg.GatewayToken, TLS: cfg.TLS})
	if err != nil {
		return nil, nil, err
	}
	ticket, err := gateway.Resolve(ctx, phonelink.ResolveRequest{Room: cfg.Room})
	if err != nil {
		return nil, nil, err
	}
	var member *connectorauth.Member
	if cfg.Certificate != None {
		if member, err = newMember(ctx, cfg); err != nil {
			return nil, nil, err
		}
	}
	caller := client.Config{Name: "Caller"}
	caller.Connector = member
	joined, err := gateway.Join(ctx, ticket, caller)
	return joined, member, err
}

// newMember obtains a genuine certificate, alters it, and cuts the account off from the KMS, so
// that it keeps using that one.
func newMember(ctx context.Context, cfg Config) (*connectorauth.Member, error) {
	source := kmstrust.Source{URL: cfg.URL, HTTP: &http.Client{Transport: &http.Transport{TLSClientConfig: cfg.TLS}}}
	trust, err := source.Fetch(ctx)
	if err != nil {
		return nil, err
	}
	var dialed atomic.Bool
	account, err := connectorauth.Open(connectorauth.Config{
		Type: connectorcert.Telephone, KeyFile: cfg.KeyFile, Domain: trust.Domain, Roots: func() (*x509.CertPool, error) { return trust.Roots, nil },
		Dial: func(ctx context.Context) (link.Conn, error) {
			if dialed.Load() {
				return nil, errors.New("cut off")
			}
			return source.Dialer("kms", trust.Domain)(ctx)
		},
	})
	if err != nil {
		return nil, err
	}
	holder, err := account.Certify(ctx)
	for attempt := 0; err != nil && attempt < 10; attempt++ { // a busy machine misses the timeout
		holder, err = account.Certify(ctx)
	}
	if err != nil {
		return nil, err
	}
	dialed.Store(true)
	if cfg.Certificate != Genuine {
		holder.PrivateKey = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	}
	if cfg.Certificate == Forged {
		holder.Key = holder.PrivateKey.Public().(ed25519.PublicKey)
		holder.Certificate, err = forgeCertificate(holder.Statement)
	}
	return connectorauth.NewMember(account), err
}

func forgeCertificate(s connectorcert.Statement) (*connectorcert.Certificate, error) {
	chain, signer, err := channel.SelfSigned(s.Domain, s.From.Add(-time.Hour), s.Until)
	if err != nil {
		return nil, err
	}
	encoded, err := connectorcert.Issue(s, chain, signer)
	if err != nil {
		return nil, err
	}
	return connectorcert.Parse(encoded)
}
