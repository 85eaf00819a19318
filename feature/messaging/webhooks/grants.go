package webhooks

import (
	"context"
	"net/url"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// listOfUser takes an account ID without its domain, or "" for all accounts.
var listOfUser = Domain.Query(selectWebhooks + `, (SELECT CAST(? AS TEXT) AS id) u WHERE u.id = '' OR substr(w.account, 1, length(u.id) + 1) = u.id || '@'`)

func (r record) getLineage() grant.Lineage {
	user, _, _ := strings.Cut(r.Account, "@")
	return grant.Lineage{Account: user, Device: r.device, IssuedAt: r.Created.UnixMilli(), Binding: grant.BindSignIns}
}

// toGrant shows only the host of the URL, whose path is often a secret of the receiver.
func (r record) toGrant() grant.Grant {
	g := grant.Grant{
		ID: r.ID, Kind: grant.Webhook, Issuer: grant.Issuer{Account: r.getLineage().Account, Device: r.device},
		Scope: strings.Join(r.Events, " "), CreatedAt: r.Created,
	}
	if u, err := url.Parse(r.URL); err == nil {
		g.Subject = u.Host
	}
	return g
}

func (s *Service) fetchRecords(ctx context.Context, query store.Query, key string) (found []record, err error) {
	err = s.cfg.Database.View(ctx, func(tx *store.Tx) (err error) {
		found, err = readRecords(tx, query, key)
		return err
	})
	return found, err
}

// fetchValid returns the webhooks that have not ended, and deletes the others with their events.
func (s *Service) fetchValid(ctx context.Context, query store.Query, key string) ([]record, error) {
	found, err := s.fetchRecords(ctx, query, key)
	found = slices.DeleteFunc(found, func(r record) bool {
		ended := s.cfg.CheckLineage(ctx, r.getLineage()) != nil
		if ended && err == nil {
			err = s.RevokeGrant(ctx, r.ID)
		}
		return ended
	})
	return found, err
}

// ListGrants implements grant.Source.
func (s *Service) ListGrants(ctx context.Context, account string) (list []grant.Grant, err error) {
	found, err := s.fetchValid(ctx, listOfUser, account)
	for _, r := range found {
		list = append(list, r.toGrant())
	}
	return list, err
}

// GetGrant implements grant.Source.
func (s *Service) GetGrant(ctx context.Context, id string) (grant.Grant, error) {
	found, err := s.fetchRecords(ctx, getWebhook, id)
	if err != nil {
		return grant.Grant{}, err
	} else if len(found) == 0 {
		return grant.Grant{}, grant.ErrNotFound
	}
	return found[0].toGrant(), nil
}

// RevokeGrant implements grant.Source.
func (s *Service) RevokeGrant(ctx context.Context, id string) error {
	return s.cfg.Database.Update(ctx, func(tx *store.Tx) error {
		if _, err := tx.Exec(deleteWebhook, id); err != nil {
			return err
		}
		return s.cfg.Queue.Remove(tx, id)
	})
}
