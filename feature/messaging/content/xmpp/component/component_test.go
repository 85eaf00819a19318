package component

import (
	"context"
	"errors"
	"io"
	"net"
	"testing"
	"testing/synctest"
)

func TestLostPingNamesSecondConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		near, far := net.Pipe()
		go func() { _, _ = io.Copy(io.Discard, far) }()
		c := &Conn{conn: near}
		c.lifetime, c.end = context.WithCancelCause(t.Context())
		if err := c.SendConfirmed(); !errors.Is(err, errPingLost) {
			t.Errorf("got %v", err)
		}
	})
}
