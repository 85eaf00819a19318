package settings

import (
	"context"
	"fmt"
	"io"
	"net"
	"time"
)

const (
	applySocket  = "/run/sotto-apply.sock" // of sotto-apply.socket
	applyTimeout = 30 * time.Second
)

// StartUnits makes systemd run `sotto unit prepare` and start the enabled services that are not
// running. It restarts nothing, and returns once the directories are prepared. The connection itself
// is the request, so the caller passes no data to root.
func StartUnits(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, applyTimeout)
	defer cancel()
	conn, err := new(net.Dialer).DialContext(ctx, "unix", applySocket)
	if err != nil {
		return fmt.Errorf("%w; run `systemctl start sotto-apply.socket`", err)
	}
	context.AfterFunc(ctx, func() { _ = conn.Close() })
	if _, err := io.Copy(io.Discard, conn); err != nil {
		return fmt.Errorf("wait for sotto-prepare.service: %w", err)
	}
	return nil
}
