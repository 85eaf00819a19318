package keyring

import (
	"context"
	"slices"

	"github.com/sotto-edge/sotto/internal/auth/connectorcert"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/wire"
)

const selectAuthorized = `SELECT m.resource FROM kr_member m JOIN kr_resource r ON r.id = m.resource WHERE m.subject = ? AND r.org = ? AND r.state = ?`

var (
	listAuthorizedResources = Domain.Query(selectAuthorized)
	getAuthorizedResource   = Domain.Query(selectAuthorized + ` AND m.resource = ?`)
)

// FilterResources returns those of the resources on which a user is authorized. Only a plaintext
// service with consent may call it, which could also read the members of each resource.
func (m *Memberships) FilterResources(ctx context.Context, caller wire.Caller, authID string, resources []wire.ID) ([]wire.ID, error) {
	k, authorized := m.ring, map[string]bool{}
	query, args := listAuthorizedResources, []any{k.named(authID), k.cfg.Host, active}
	if len(resources) == 1 {
		query, args = getAuthorizedResource, append(args, resources[0].String())
	}
	err := m.store.View(ctx, func(tx *store.Tx) error {
		e := k.entry(caller, "resource.read", wire.URI{})
		if caller.Service == "" || caller.Service == string(XMPP) || caller.Domain != k.cfg.Host || connectorcert.IsType(caller.Service) {
			return refuse(e, forbidden, "only a plaintext service may filter resources")
		}
		if err := k.consented(tx, caller, e); err != nil {
			return err
		}
		ids, err := store.All(tx, query, args, func(row store.Row) (id string, err error) {
			err = row.Scan(&id)
			return id, err
		})
		for _, id := range ids {
			authorized[id] = true
		}
		return err
	})
	if err != nil {
		return nil, k.answer(ctx, err)
	}
	return slices.DeleteFunc(slices.Clone(resources), func(id wire.ID) bool { return !authorized[id.String()] }), nil
}
