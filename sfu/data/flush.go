package data

import (
	"strings"
	"time"

	"github.com/pion/datachannel"
	"github.com/pion/sctp"
)

// The sender of a channel whose label has flushPrefix can have its messages confirmed without closing
// the channel. It exchanges these text messages with the server; its other messages are binary.
const (
	flushPrefix  = "sotto.reliable.1/"
	flushRequest = "flush"
	replyReady   = "ready" // the server answers requests on this channel
	replyFlushed = "flushed"
	replyLost    = "lost" // a receiver was too slow, and no longer gets the channel's messages

	maxReplyBytes = 1 << 10 // that a sender has not acknowledged
)

func (c *incoming) isFlushable() bool {
	return c.kind == datachannel.ChannelTypeReliable && strings.HasPrefix(c.label, flushPrefix)
}

func sendReply(s *sctp.Stream, reply string) {
	if s.BufferedAmount() < maxReplyBytes {
		_, _ = s.WriteSCTP([]byte(reply), sctp.PayloadTypeWebRTCString) // the reader notices the end of the stream
	}
}

// answerFlush waits for the receivers to acknowledge the channel's messages, and tells the sender.
func (m *Member) answerFlush(c *incoming, s *sctp.Stream) {
	if m.messages.Wait(m.ctx) != nil {
		return
	}
	reply := replyFlushed
	var receipts []receipt
	for _, to := range m.room.others(m) {
		to.mu.Lock()
		if o := to.outgoing[c]; o != nil && o.isShed {
			reply = replyLost
		} else if settled := to.expectReceipt(o); settled != nil {
			receipts = append(receipts, receipt{to, settled})
		}
		to.mu.Unlock()
	}
	m.awaitReceipts(receipts)
	sendReply(s, reply)
}

// receipt is a receiver's pending acknowledgement of a channel's last message.
type receipt struct {
	from    *Member
	settled <-chan struct{}
}

// expectReceipt returns a Go channel that is closed when the messages of o have been acknowledged or
// dropped, or nil if there is nothing to wait for. The lock is held.
func (m *Member) expectReceipt(o *outgoing) <-chan struct{} {
	if o == nil || o.shut || o.step != stepSending || m.room.isConnecting(m) {
		return nil
	}
	if o.settled == nil {
		o.settled = make(chan struct{})
	}
	m.stir()
	return o.settled
}

// checkAcknowledged reports whether SCTP has acknowledged all that was written. If not, the writer is
// woken when it has. Only the writer calls it.
func (o *outgoing) checkAcknowledged() bool {
	if o.dc == nil {
		return true
	}
	o.dc.SetBufferedAmountLowThreshold(0)
	return o.dc.BufferedAmount() == 0
}

// settle releases the sender that waits for the channel's messages. The member's lock is held.
func (o *outgoing) settle() {
	if o.settled != nil {
		close(o.settled)
		o.settled = nil
	}
}

// awaitReceipts waits for at most Config.Patience. It precedes every confirmation to a sender, so that
// a failover cannot lose confirmed messages.
func (m *Member) awaitReceipts(receipts []receipt) {
	timeout := time.NewTimer(m.hub.cfg.Patience)
	defer timeout.Stop()
	for _, r := range receipts {
		select {
		case <-r.settled:
		case <-r.from.ctx.Done():
		case <-m.ctx.Done():
			return
		case <-timeout.C:
			return
		}
	}
}
