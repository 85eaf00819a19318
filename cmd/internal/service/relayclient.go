package service

import (
	"context"
	"strings"

	"github.com/coder/websocket"

	"github.com/sotto-edge/sotto/kms/link"
	"github.com/sotto-edge/sotto/kms/relay"
)

// DialAsClient connects to the service that the appliance relays under the Relay's name.
func (r Relay) DialAsClient(ctx context.Context) (link.Conn, error) {
	options := &websocket.DialOptions{HTTPClient: r.dialer.Client, Subprotocols: []string{relay.Subprotocol(r.dialer.Service)}}
	conn, _, err := websocket.Dial(ctx, strings.TrimSuffix(r.URL(), "/serve"), options)
	if err != nil {
		return nil, err
	}
	return link.Socket(conn), nil
}
