package commands

import (
	"context"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/wire"
)

var (
	selectOwnSources = keyring.Domain.Query(`SELECT id, resource, name, created, device, issued, digest LIKE 'mail:%' FROM kr_source WHERE owner = ? AND id > ? ORDER BY id LIMIT ?`)
	countOwnSource   = keyring.Domain.Query(`SELECT count(*) FROM kr_source WHERE owner = ? AND id = ?`)
)

type ownSourcesQuery struct {
	After string `json:"after"`
}

func listOwnSources(ctx context.Context, c call, in ownSourcesQuery) (page SourcesPage, err error) {
	err = c.Store.View(ctx, func(tx *store.Tx) (err error) {
		page.Sources, err = store.All(tx, selectOwnSources, []any{c.actor, in.After, sourcesPerPage}, func(row store.Row) (s keyring.SourceEntry, err error) {
			var resource string
			var created, issued int64
			err = row.Scan(&s.ID, &resource, &s.Name, &created, &s.Device, &issued, &s.Mail)
			if c.FindSourceEnd != nil {
				s.Ended = c.FindSourceEnd(c.actor, s.Device, store.Time(max(created, issued)))
			}
			id, _ := wire.ParseID(resource)
			s.Owner, s.Created, s.Resource = c.actor, store.Time(created), wire.URI{Host: c.Host, Kind: wire.Resources, ID: id}
			return s, err
		})
		return err
	})
	if len(page.Sources) == sourcesPerPage {
		page.Next = page.Sources[sourcesPerPage-1].ID
	}
	return page, err
}

// removeOwnSource also serves an owner who has left the space, or is no longer its moderator.
func removeOwnSource(ctx context.Context, c call, in SourceRemoval) (none, error) {
	var count int
	if err := c.Store.View(ctx, func(tx *store.Tx) error { return tx.One(countOwnSource, []any{c.actor, in.ID}, &count) }); err != nil {
		return none{}, err
	} else if count == 0 {
		return none{}, refuse(wire.StatusNotFound, "not_found", "you own no such source")
	}
	return removeSource(ctx, c, in)
}
