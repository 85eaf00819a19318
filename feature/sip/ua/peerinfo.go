package ua

import (
	"bytes"
	"context"
	"sync/atomic"

	"github.com/sotto-edge/sotto/feature/sip/sipmsg"
)

const peerInfoType = "application/vnd.sotto.peer"

// PeerInfo exchanges opaque messages with another gateway by INFO.
type PeerInfo struct {
	dialog  *dialog
	receive atomic.Pointer[func([]byte) error]
}

// Listen accepts the peer's messages, which otherwise get 415. receive must not block, and its error
// results in 400.
func (p *PeerInfo) Listen(receive func(message []byte) error) { p.receive.Store(&receive) }

// Send waits for the response. A failure does not end the call.
func (p *PeerInfo) Send(ctx context.Context, message []byte) error {
	_, err := p.dialog.send(ctx, "INFO", func(req *sipmsg.Message) { req.SetBody(peerInfoType, message) })
	return err
}

func (p *PeerInfo) handleInfo(tx *serverTx) {
	if err := (*p.receive.Load())(bytes.Clone(tx.req.Body)); err != nil {
		tx.refuse(400, err.Error())
		return
	}
	tx.respond(200)
}
