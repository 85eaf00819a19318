package keyring

import (
	"context"
	"crypto"
	"encoding/base64"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/connectorcert"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/seal"
	"github.com/sotto-edge/sotto/kms/wire"
)

// Certifier implements kms.Certifier.
type Certifier struct {
	Keyring *Keyring
	// Certificate returns the KMS's X.509 chain (DER, leaf first) and the key of its leaf.
	Certificate func() ([][]byte, crypto.Signer, error)
}

// CertifyConnector certifies the key of an approved connector whose type has consent. It reads both
// from the database, so a withdrawal on any instance applies to the next request.
func (c Certifier) CertifyConnector(ctx context.Context, who wire.Caller) ([]byte, error) {
	k := c.Keyring
	if sealed, _ := k.cfg.Barrier.Sealed(); sealed {
		return nil, k.answer(ctx, seal.ErrSealed)
	}
	var statement connectorcert.Statement
	err := k.update(ctx, func(tx *store.Tx) error {
		e := k.entry(who, "connector.certify", wire.URI{})
		if !connectorcert.IsType(who.Service) || who.Domain != k.cfg.Host {
			return refuse(e, forbidden, "not a connector of this organization")
		}
		if err := k.consented(tx, who, e); err != nil {
			return err
		}
		accounts, err := listAccounts(tx, k.cfg.Host)
		if err != nil {
			return err
		}
		i := slices.IndexFunc(accounts, func(a Account) bool { return a.Name == who.User && a.Type == Service(who.Service) && a.Agreed != "" })
		if i < 0 {
			return refuse(e, forbidden, "the service account is not approved")
		}
		now := k.now().Truncate(time.Second)
		statement = connectorcert.Statement{
			Domain: k.cfg.Host, Type: who.Service, Account: who.User, Key: accounts[i].Key, From: now, Until: now.Add(connectorcert.Lifetime),
		}
		e.Object, e.Reason = base64.StdEncoding.EncodeToString(statement.Key), "until "+statement.Until.UTC().Format(time.RFC3339)
		_, err = k.log.Append(tx, e)
		return err
	})
	if err != nil {
		return nil, k.answer(ctx, err)
	}
	chain, signer, err := c.Certificate()
	if err != nil {
		return nil, err
	}
	return connectorcert.Issue(statement, chain, signer)
}
