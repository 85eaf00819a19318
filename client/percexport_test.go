package client

import (
	"time"

	"github.com/pion/rtp"
)

func (c *Client) percWriterOf(ssrc uint32) *percWriter {
	w, _ := c.session().media.perc.writers.Load(ssrc)
	return w.(*percWriter)
}

// ProtectPacket returns the payload that the client would send for p: inner ciphertext, OHB and EKT tag.
func ProtectPacket(c *Client, p *rtp.Packet) ([]byte, error) {
	pkt, err := marshalPacket(&p.Header, p.Payload)
	if err != nil {
		return nil, err
	}
	if pkt, err = c.percWriterOf(p.SSRC).sender.Protect(pkt, time.Now()); err != nil {
		return nil, err
	}
	return pkt[p.Header.MarshalSize():], nil
}

// SendOuterOnly sends a payload under the outer layer alone, as a Media Distributor can.
func SendOuterOnly(c *Client, h rtp.Header, payload []byte) error {
	_, err := c.percWriterOf(h.SSRC).next.Write(&h, payload, nil)
	return err
}
