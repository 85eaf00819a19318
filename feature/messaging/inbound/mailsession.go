package inbound

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/emersion/go-smtp"

	"github.com/sotto-edge/sotto/internal/format/mailaddress"
	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/internal/net/ratelimit"
)

const readStepBytes = 64 << 10

// mailSession is the smtp.LMTPSession of one connection.
type mailSession struct {
	server   *mailServer
	lifetime context.Context
	conn     net.Conn

	mu          sync.Mutex // with BDAT, Data runs beside the commands
	admitted    bool       // it holds one of the server's senders
	reversePath string
	recipients  []recipient
}

type recipient struct {
	credential
	address string
}

// Mail accepts any reverse path. The list of senders applies to the author that members see.
func (s *mailSession) Mail(reversePath string, _ *smtp.MailOptions) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.reversePath = reversePath
	return nil
}

// Rcpt refuses an address before any content is sent.
func (s *mailSession) Rcpt(address string, _ *smtp.RcptOptions) error {
	counted := budget.Find(s.conn)
	counted.Settle()
	space, secret, ok := mailaddress.Parse(address)
	c, m := credential{space: space, secret: secret, mail: true}, s.server
	if !ok {
		return m.reportResult(c, mailOutcome(outcomeUnknownAddress))
	} else if !m.limits.allowRequest(hashCredential(c), ratelimit.SourceOf(s.conn.RemoteAddr().String()), time.Now()) {
		return m.reportResult(c, mailOutcome(outcomeRateLimited))
	}
	ctx, cancel := context.WithTimeout(s.lifetime, requestTimeout)
	defer cancel()
	if _, err := m.poster.lookUpAddress(ctx, c); err != nil {
		return m.reportResult(c, err)
	}
	m.limits.markAccepted(hashCredential(c))
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.admitted = s.admitted || m.senders.TryAcquire(1); !s.admitted {
		return m.reportResult(c, mailOutcome(outcomeRateLimited))
	}
	counted.Release()
	s.recipients = append(s.recipients, recipient{c, address})
	return nil
}

// Data implements smtp.Session.
func (s *mailSession) Data(r io.Reader) error {
	_, replies := s.receiveMessage(r)
	return mergeReplies(replies)
}

// LMTPData implements smtp.LMTPSession.
func (s *mailSession) LMTPData(r io.Reader, status smtp.StatusCollector) error {
	recipients, replies := s.receiveMessage(r)
	for i, to := range recipients {
		status.SetStatus(to.address, replies[i])
	}
	return nil
}

// Reset implements smtp.Session.
func (s *mailSession) Reset() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.recipients = nil
}

// Logout implements smtp.Session.
func (s *mailSession) Logout() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.admitted {
		s.admitted = false
		s.server.senders.Release(1)
	}
	return nil
}

// receiveMessage returns a reply for each recipient.
func (s *mailSession) receiveMessage(r io.Reader) (recipients []recipient, replies []error) {
	s.mu.Lock()
	recipients, reversePath := s.recipients, s.reversePath
	s.mu.Unlock()
	raw, failure := s.readMessage(r)
	defer s.server.buffered.Release(int64(len(raw)))

	ctx, cancel := context.WithTimeout(s.lifetime, deliveryTimeout)
	defer cancel()
	var message incomingMail
	if failure == nil {
		message, failure = s.server.parseMessage(ctx, raw, reversePath)
		defer s.server.buffered.Release(message.charged)
	}
	peer, _ := netip.ParseAddrPort(s.conn.RemoteAddr().String()) // of TCP
	message.peer = peer.Addr().Unmap().WithZone("")
	for _, to := range recipients {
		err := failure
		if err == nil {
			err = s.server.poster.postMail(ctx, to.credential, message)
		}
		replies = append(replies, s.server.reportResult(to.credential, err))
	}
	return recipients, replies
}

// readMessage charges the bytes to the server's buffer as they arrive, so that a slow sender blocks no
// other. The caller releases those that it returns, also after an error.
func (s *mailSession) readMessage(r io.Reader) ([]byte, error) {
	defer time.AfterFunc(commandTimeout, func() { _ = s.conn.Close() }).Stop() // each BDAT renews the read deadline
	var raw bytes.Buffer
	for {
		n, err := io.CopyN(&raw, r, readStepBytes)
		switch {
		case !s.server.buffered.TryAcquire(n):
			return raw.Bytes()[:raw.Len()-int(n)], mailOutcome(outcomeRateLimited)
		case errors.Is(err, io.EOF):
			return raw.Bytes(), nil
		case err != nil:
			return raw.Bytes(), err
		}
	}
}
