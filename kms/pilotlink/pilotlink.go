// Package pilotlink carries the secure channel from a primary KMS to its secondary through the
// appliance, which cannot read it.
//
// The relay serves the secondary under [NameSecondary]. A child KMS has no credential or address of
// the appliance, so the appliance keeps one spare connection to it open with [OfferConnections].
package pilotlink

import (
	"context"
	"path/filepath"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/kms/door"
	"github.com/sotto-edge/sotto/kms/link"
	"github.com/sotto-edge/sotto/kms/relay"
)

// Values of kms.pilot_stage.
const (
	StageGroup    = "group"    // the child KMS is the primary
	StageEveryone = "everyone" // the child KMS is the secondary
)

const redialInterval = 250 * time.Millisecond

// NameSecondary returns the name of a domain's secondary KMS at the relay.
func NameSecondary(domain string) string { return "secondary." + domain }

// LocateSocket returns the socket for spare connections in the data directory of a KMS.
func LocateSocket(kmsDir string) string { return filepath.Join(kmsDir, "pilot.sock") }

// OfferConnections joins the spare connection to the secondary at its first frame, and opens the
// next. It returns nil when the context ends.
func OfferConnections(ctx context.Context, socket string, secondary relay.Dial) error {
	var relaying sync.WaitGroup
	defer relaying.Wait()
	for ctx.Err() == nil {
		primary, err := door.Dial(socket)(ctx)
		if err != nil {
			run.Sleep(ctx, redialInterval)
			continue
		}
		first, err := primary.Receive(ctx)
		if err != nil {
			_ = primary.Close()
			run.Sleep(ctx, redialInterval)
			continue
		}
		relaying.Go(func() { relayFrames(ctx, primary, first, secondary) })
	}
	return nil
}

// relayFrames reports no error: the primary logs a connection that ends.
func relayFrames(ctx context.Context, primary link.Conn, first []byte, dial relay.Dial) {
	defer primary.Close()
	secondary, err := dial(ctx)
	if err != nil {
		return
	}
	defer secondary.Close()
	if secondary.Send(ctx, first) == nil {
		_ = link.Pump(ctx, primary, secondary)
	}
}

// AcceptConnections listens for spare connections, and returns the function that takes one.
func AcceptConnections(group *run.Group, socket string) (relay.Dial, error) {
	listener, err := door.Unix(socket)
	if err != nil {
		return nil, err
	}
	spare := make(chan link.Conn)
	group.Go("secondary KMS", func(ctx context.Context) error {
		context.AfterFunc(ctx, func() { _ = listener.Close() })
		for ctx.Err() == nil {
			conn, err := listener.Accept()
			if err != nil {
				run.Sleep(ctx, redialInterval)
				continue
			}
			select {
			case spare <- link.Stream(conn):
			case <-ctx.Done():
				_ = conn.Close()
			}
		}
		return nil
	})
	return func(ctx context.Context) (link.Conn, error) {
		select {
		case conn := <-spare:
			return conn, nil
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}, nil
}
