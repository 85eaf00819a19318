package client

import (
	"time"

	"github.com/sotto-edge/sotto/client/internal/e2ee"
	"github.com/sotto-edge/sotto/perc/frame"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// DecryptsOpus reports whether the client's keys decrypt a captured payload.
func DecryptsOpus(c *Client, payload []byte) bool {
	d := e2ee.NewDecryptor(c.session().encryption.group, e2ee.Origin{}, c.session().link.isConnected)
	_, _, encrypted := d.Decrypt(e2ee.Input{Codec: frame.Opus, Data: payload, Arrived: time.Now()})
	return encrypted
}

// InjectEvent handles an event as if the server had sent it.
func InjectEvent(c *Client, e wire.Event) { c.session().link.happened(e) }
