package identityctl

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/sotto-edge/sotto/cmd/internal/apiclient"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/leaver"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	kmscommands "github.com/sotto-edge/sotto/kms/commands"
	"github.com/sotto-edge/sotto/kms/keyring"
)

// sourceGrants reaches the grants of the KMS: incoming webhooks and the mail addresses of spaces.
type sourceGrants struct {
	OpsSocket string `help:"Operator socket of the KMS (default: <data>/kms/ops.sock)." placeholder:"PATH"`
}

func (s sourceGrants) fetchSources(c *Client) (apiclient.KMS, []keyring.SourceEntry, error) {
	_, dir, err := c.Locate()
	kms := apiclient.KMS{Socket: cmp.Or(s.OpsSocket, datadir.KMSOpsSocket(datadir.KMS(dir)))}
	if err != nil && s.OpsSocket == "" {
		return kms, nil, err
	}
	all, err := kmscommands.FetchSources(kms.Call)
	return kms, all, err
}

// listSources returns the sources whose secrets have not ended. An empty filter matches all.
func (s sourceGrants) listSources(c *Client, account string, kind grant.Kind) (grants []grant.Grant, err error) {
	if !slices.Contains([]grant.Kind{"", grant.IncomingWebhook, grant.SpaceAddress}, kind) {
		return nil, nil
	}
	_, all, err := s.fetchSources(c)
	for _, source := range all {
		owner, _ := leaver.SplitAccount(source.Owner)
		g := grant.Grant{
			ID: source.ID, Kind: grant.IncomingWebhook, Issuer: grant.Issuer{Account: owner, Device: source.Device},
			Subject: source.Name, Scope: source.Resource.ID.String(), CreatedAt: source.Created,
		}
		if source.Mail {
			g.Kind = grant.SpaceAddress
		}
		if source.Ended == "" && (account == "" || account == owner) && (kind == "" || kind == g.Kind) {
			grants = append(grants, g)
		}
	}
	return grants, err
}

func (s sourceGrants) revokeSource(c *Client, id string) error {
	kms, all, err := s.fetchSources(c)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(all, func(source keyring.SourceEntry) bool { return source.ID == id })
	if i < 0 {
		return fmt.Errorf("ctl: revoke %s: %w", id, grant.ErrNotFound)
	}
	err = kms.Call(kmscommands.RemoveSource, kmscommands.SourceRemoval{Resource: all[i].Resource, ID: id}, &struct{}{})
	if err == nil && !c.JSON {
		fmt.Fprintln(c.Stdout, "revoked")
	}
	return err
}
