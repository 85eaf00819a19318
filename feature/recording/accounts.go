package recording

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/sotto-edge/sotto/client/connectorauth"
	"github.com/sotto-edge/sotto/client/kms"
	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/wire"
)

const connectorKind = string(keyring.Recorder)

// accounts are the names under which the KMS may know the connector's key. Under the default name
// "recorder" it also tries the one that `sotto kms approve` derives from the key, because the
// connectors of a cluster cannot share a name.
type accounts struct {
	cfg      Config
	list     []*connectorauth.Account
	approved atomic.Int32 // index of the one that worked last
}

func openAccounts(cfg Config) (*accounts, error) {
	a, names := &accounts{cfg: cfg}, []string{cfg.Name}
	if cfg.Name == connectorKind {
		names = []string{"", cfg.Name}
	}
	for _, name := range names {
		account, err := connectorauth.Open(connectorauth.Config{
			Type: connectorKind, KeyFile: datadir.RecorderKey(cfg.Dir), Name: name, Domain: cfg.Domain, RootsFile: cfg.KMSRootsFile,
		})
		if err != nil {
			return nil, err
		}
		a.list = append(a.list, account)
	}
	return a, nil
}

func (a *accounts) getPrimary() *connectorauth.Account { return a.list[0] }

// tryEach calls use with one account after the other while the KMS refuses them.
func (a *accounts) tryEach(use func(*connectorauth.Account) error) error {
	first := int(a.approved.Load())
	for n := range a.list {
		i := (first + n) % len(a.list)
		err := use(a.list[i])
		refusal, _ := errors.AsType[*wire.Error](err)
		if errors.Is(err, connectorauth.ErrNotApproved) || refusal != nil && (refusal.Status == wire.StatusUnauthorized || refusal.Status == wire.StatusForbidden) {
			continue
		}
		if err == nil {
			a.approved.Store(int32(i))
		}
		return err
	}
	return fmt.Errorf("%w; two officers must each run `%s`", errNotApproved, a.getPrimary().ApprovalCommand())
}

// createEscrowKey fails unless the organization consents to recorders.
func (a *accounts) createEscrowKey(ctx context.Context, dial connectorauth.Dialer) (account *connectorauth.Account, key escrowKey, err error) {
	cfg := kms.Config{Domain: a.cfg.Domain, Client: connectorKind, Dial: func(ctx context.Context) (kms.Conn, error) { return dial(ctx) }}
	if cfg.Roots, err = certfile.LoadPool(a.cfg.KMSRootsFile); err != nil {
		return nil, key, err
	}
	err = a.tryEach(func(candidate *connectorauth.Account) (err error) {
		account = candidate
		if cfg.Key, cfg.Token, err = kms.Service(a.cfg.Domain, account.Name(), connectorKind, account.Seed()); err != nil {
			return err
		}
		client, err := kms.New(cfg)
		if err != nil {
			return err
		}
		defer client.Close()
		keys, err := client.CreateKeys(ctx, 1, wire.URI{})
		if err == nil && len(keys) != 1 {
			err = errors.New("the KMS returned no key")
		}
		if err != nil {
			return fmt.Errorf("create an escrow key: %w", err)
		}
		key, err = newEscrowKey(keys[0])
		return err
	})
	return account, key, err
}
