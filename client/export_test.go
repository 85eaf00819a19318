package client

import (
	"time"

	"github.com/sotto-edge/sotto/client/internal/e2ee"
	"github.com/sotto-edge/sotto/perc/frame"
)

// DecryptsOpus reports whether the client's keys decrypt a captured payload.
func DecryptsOpus(c *Client, payload []byte) bool {
	d := e2ee.NewDecryptor(c.encryption.session, e2ee.Origin{}, c.link.isConnected)
	_, _, encrypted := d.Decrypt(e2ee.Input{Codec: frame.Opus, Data: payload, Arrived: time.Now()})
	return encrypted
}
