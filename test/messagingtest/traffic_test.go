//go:build linux

package messagingtest

import (
	"context"
	"net"
	"net/http"
	"sync/atomic"
	"testing"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/client/messaging"
	identitywire "github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

type meteredConn struct {
	net.Conn
	received *atomic.Int64
}

func (c meteredConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.received.Add(int64(n))
	return n, err
}

// signInMetered connects another device of a user, and counts the bytes that it receives.
func signInMetered(t *testing.T, l *messaginglab.Lab, name string) (*messaging.Client, *atomic.Int64) {
	t.Helper()
	received, transport := new(atomic.Int64), l.Transport.(*http.Transport).Clone()
	transport.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, network, address)
		return meteredConn{conn, received}, err
	}
	c := must.Get(messaging.Connect(must.Context(t), messaging.Config{URL: l.URL, Transport: transport, SignIn: func(ctx context.Context, c *identity.Client) error {
		_, err := c.SignIn(ctx, identitywire.SignIn{Email: l.Email(name), Password: messaginglab.Password})
		return err
	}}))(t)
	t.Cleanup(func() { _ = c.Close() })
	return c, received
}
