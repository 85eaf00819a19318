package client

import (
	"time"

	"github.com/pion/rtp"

	"github.com/sotto-edge/sotto/client/internal/e2ee"
	"github.com/sotto-edge/sotto/perc/frame"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// testHooks implements testhooks.Hooks.
type testHooks struct{ *Client }

func (c testHooks) DecryptsOpus(payload []byte) bool {
	d := e2ee.NewDecryptor(c.session().encryption.group, e2ee.Origin{}, c.session().link.isConnected)
	_, _, encrypted := d.Decrypt(e2ee.Input{Codec: frame.Opus, Data: payload, Arrived: time.Now()})
	return encrypted
}

func (c testHooks) InjectEvent(e wire.Event) { c.session().link.happened(e) }

func (c testHooks) findPERCWriter(ssrc uint32) *percWriter {
	w, _ := c.session().media.perc.writers.Load(ssrc)
	return w.(*percWriter)
}

func (c testHooks) ProtectPacket(p *rtp.Packet) ([]byte, error) {
	pkt, err := marshalPacket(&p.Header, p.Payload)
	if err != nil {
		return nil, err
	}
	if pkt, err = c.findPERCWriter(p.SSRC).sender.Protect(pkt, time.Now()); err != nil {
		return nil, err
	}
	return pkt[p.Header.MarshalSize():], nil
}

func (c testHooks) SendOuterOnly(h rtp.Header, payload []byte) error {
	_, err := c.findPERCWriter(h.SSRC).next.Write(&h, payload, nil)
	return err
}
