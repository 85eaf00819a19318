package library

import (
	"context"
	"errors"

	"github.com/sotto-edge/sotto/internal/storage/store"
)

// Database runs transactions, as a *store.Monitor does.
type Database interface {
	View(ctx context.Context, f func(*store.Tx) error) error
	Update(ctx context.Context, f func(*store.Tx) error) error
}

// database reports an outage as an *admin.UnavailableError.
type database struct{ Database }

func (d database) view(ctx context.Context, f func(*store.Tx) error) error {
	return convertOutage(d.Database.View(ctx, f))
}

func (d database) update(ctx context.Context, f func(*store.Tx) error) error {
	return convertOutage(d.Database.Update(ctx, f))
}

func convertOutage(err error) error {
	if errors.Is(err, store.ErrUnavailable) {
		return newUnavailableError("the database is unavailable")
	}
	return err
}
