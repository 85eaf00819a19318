package store

import (
	"context"
	"crypto/cipher"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"sync/atomic"
	"time"

	db "github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	// outageTimeout is how long a shared database may be silent before it counts as unavailable.
	outageTimeout = 3 * time.Second
	// recoveryTimeout bounds a poll during an outage. It allows for several hosts that do not answer.
	recoveryTimeout = 20 * time.Second
	retryInterval   = 100 * time.Millisecond
)

// connection is a database that opens in the background. Transactions fail at once unless it is online.
type connection struct {
	online atomic.Bool
	cancel context.CancelFunc
	opened chan struct{} // closed once the following fields are set

	store *db.Store // nil after an error
	id    string
	err   error
}

func isOutage(err error) bool {
	return errors.Is(err, db.ErrUnavailable) || errors.Is(err, db.ErrUnknown) || errors.Is(err, context.DeadlineExceeded)
}

// startConnection opens the database. With persist, it outlasts any outage.
func startConnection(ctx context.Context, cfg Config, aead cipher.AEAD, persist bool) *connection {
	c := &connection{opened: make(chan struct{})}
	ctx, c.cancel = context.WithCancel(ctx)
	go func() { // Close waits for it
		defer close(c.opened)
		for {
			c.err = cfg.GuardOpen(ctx, func() error { return c.openDatabase(ctx, cfg, aead) })
			if !persist || !isOutage(c.err) || !run.Sleep(ctx, retryInterval) {
				return
			}
		}
	}()
	return c
}

func (c *connection) openDatabase(ctx context.Context, cfg Config, aead cipher.AEAD) error {
	store, err := db.Open(ctx, db.Config{Database: cfg.Database, Domains: Domains(), Connections: 4, SmallCache: true, Log: cfg.Log})
	if err != nil {
		return err
	}
	location := ""
	if !db.Remote(cfg.Database) {
		host, _ := os.Hostname() // the path alone is enough on one machine
		location = host + cfg.Database
	}
	var check []byte
	err = store.Update(ctx, func(tx *db.Tx) error {
		if _, err := tx.Exec(insertState, aead.Seal(nil, nil, nil, []byte(keyCheckLabel))); err != nil {
			return err
		}
		return tx.One(selectState, nil, new(int64), &check)
	})
	if err != nil {
		return errors.Join(err, store.Close())
	}
	// The nonce of the check value is random. A restored copy differs in its location.
	c.store, c.id = store, fmt.Sprintf("%.8x", sha256.Sum256(append(check, location...)))
	return nil
}

// findStore returns nil until the database is open.
func (c *connection) findStore() *db.Store {
	select {
	case <-c.opened:
		return c.store
	default:
		return nil
	}
}

// View is db.Store.View.
func (c *connection) View(ctx context.Context, f func(*db.Tx) error) error {
	if !c.online.Load() {
		return db.ErrUnavailable
	}
	return c.store.View(ctx, f)
}

// Update is db.Store.Update.
func (c *connection) Update(ctx context.Context, f func(*db.Tx) error) error {
	if !c.online.Load() {
		return db.ErrUnavailable
	}
	return c.store.Update(ctx, f)
}

// Close also ends the attempts to open the database.
func (c *connection) Close() error {
	c.cancel()
	if <-c.opened; c.store == nil {
		return nil
	}
	return c.store.Close()
}
