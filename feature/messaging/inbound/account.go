package inbound

import (
	"context"
	"crypto/ed25519"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/client/connectorauth"
	"github.com/sotto-edge/sotto/client/kms"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/feature/messaging/inboundlink"
	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/internal/auth/servicekey"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/secretfile"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/link"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
)

const (
	kmsTimeout   = 10 * time.Second
	pingInterval = 5 * time.Second
)

// account is the service's account at the KMS.
type account struct {
	client    *kms.Client
	domain    string
	appliance http.RoundTripper
	key       ed25519.PublicKey

	mu      sync.Mutex
	failure error // of the last ping
}

// openAccount loads or creates the account's key, and publishes it for a KMS on this machine.
func openAccount(cfg Config, appliance http.RoundTripper) (*account, error) {
	seed, err := secretfile.LoadSeed(filepath.Join(cfg.Dir, datadir.InboundKey))
	if err != nil {
		return nil, err
	}
	const kind = string(keyring.Inbound)
	a := &account{domain: cfg.Domain, appliance: appliance, key: token.NewSigner(seed).Public(), failure: errDisconnected}
	client := kms.Config{Domain: cfg.Domain, Client: kind, Timeout: kmsTimeout, Dial: func(ctx context.Context) (kms.Conn, error) {
		conn, err := contentlink.DialTunnel(ctx, appliance, contentlink.KMSTunnel)
		if err != nil {
			return nil, err
		}
		return link.Stream(conn), nil
	}}
	// The KMS may create or replace its certificate after this service has started.
	client.LoadRoots = func() (*x509.CertPool, error) { return certfile.LoadPool(cfg.KMSRootsFile) }
	name := connectorauth.DefaultName(kind, a.key)
	if client.Key, client.Token, err = kms.Service(cfg.Domain, name, kind, seed); err != nil {
		return nil, err
	}
	if a.client, err = kms.New(client); err != nil {
		return nil, err
	}
	return a, servicekey.Write(cfg.Dir, servicekey.Key{Name: name, Type: kind, Key: a.key})
}

// run pings the KMS until the context ends.
func (a *account) run(ctx context.Context) error {
	retry := run.Backoff{Shortest: 250 * time.Millisecond, Longest: 2 * pingInterval, Steady: pingInterval}
	for {
		start := time.Now()
		err := a.client.Ping(ctx)
		if errors.Is(err, kmswire.Refuse(kmswire.StatusUnauthorized, "")) {
			err = fmt.Errorf("the KMS does not know this service; if it runs on another machine, its officers run: sotto kms approve inbound %s --officer-file FILE",
				base64.StdEncoding.EncodeToString(a.key))
		}
		a.recordPing(ctx, err)
		if err == nil {
			run.Sleep(ctx, pingInterval)
		}
		if !retry.Wait(ctx, time.Since(start)) {
			return a.client.Close()
		}
	}
}

func (a *account) recordPing(ctx context.Context, failure error) {
	a.mu.Lock()
	a.failure = failure
	a.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, pingInterval)
	defer cancel()
	_, _ = inboundlink.ReportReady.Call(ctx, a.appliance, failure == nil) // the next ping repeats it
}

func (a *account) checkReady() error {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.failure
}
