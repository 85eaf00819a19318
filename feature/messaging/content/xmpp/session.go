package xmpp

import (
	"context"
	"crypto/rand"
	"errors"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/sotto-edge/sotto/feature/messaging/content/xmpp/component"
	"github.com/sotto-edge/sotto/internal/format/xmppaddr"
	"github.com/sotto-edge/sotto/internal/net/ratelimit"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	outboxInterval   = 300 * time.Millisecond
	presenceInterval = time.Second
	// pingInterval lets a proxy close the connection of a failed gateway before its lease expires.
	pingInterval = time.Second
	// storeTimeout is how long a stanza waits for the appliance and the KMS before it is refused.
	storeTimeout = 30 * time.Second

	maxQueuedStanzas = 1024
	maxLimiterKeys   = 10_000
	senderRate       = 2 // stanzas per second
	senderBurst      = 60
)

// session routes the stanzas of one connection.
type session struct {
	conn     *component.Conn
	store    *conversationStore
	presence *presenceTracker
	queue    chan incoming
	senders  *ratelimit.Keyed[xmppaddr.JID, rate.Limiter] // owned by readStanzas
}

func newSession(conn *component.Conn, store *conversationStore) *session {
	return &session{
		conn: conn, store: store, presence: newPresenceTracker(conn, store), queue: make(chan incoming, maxQueuedStanzas),
		senders: ratelimit.NewBuckets[xmppaddr.JID](maxLimiterKeys, senderRate, senderBurst),
	}
}

// serveConnection returns when the connection or the context has ended, and each received stanza has
// been stored or refused.
func (s *session) serveConnection(ctx context.Context, outbox *outbox) (err error) {
	connected, disconnect := context.WithCancel(ctx)
	defer disconnect()
	var reading, working sync.WaitGroup
	reading.Go(func() {
		defer disconnect()
		err = s.readStanzas(ctx)
	})
	working.Go(func() {
		for connected.Err() == nil || len(s.queue) > 0 {
			select {
			case in := <-s.queue:
				s.storeStanza(ctx, in)
			case <-connected.Done():
			}
		}
	})
	repeat := func(interval time.Duration, action string, step func() error) {
		working.Go(func() {
			for ; connected.Err() == nil; run.Sleep(connected, interval) {
				s.store.logFailure(connected, action, step())
			}
		})
	}
	repeat(outboxInterval, "forward messages", func() error { return outbox.forwardMessages(connected, s.conn) })
	repeat(presenceInterval, "exchange presence", func() error { return s.presence.exchangePresence(connected) })
	repeat(pingInterval, "ping the server", func() error { return s.conn.SendConfirmed() })
	working.Wait()
	_ = s.conn.SendConfirmed(s.presence.listFarewells()...) // the connection may have ended
	s.conn.Close()
	reading.Wait()
	return err
}

func (s *session) readStanzas(ctx context.Context) error {
	for {
		stanza, err := s.conn.ReadStanza()
		switch {
		case errors.Is(err, component.ErrLimit):
			s.refuseStanza(stanza, errTooLarge)
		case err != nil:
			return err
		default:
			if refusal, refused := errors.AsType[*stanzaError](s.routeStanza(ctx, stanza)); refused {
				s.refuseStanza(stanza, refusal)
			}
		}
	}
}

// canAnswer is false for a response (RFC 6120 §8.3.1), and if the server would reject the addresses.
func canAnswer(stanza component.Element) bool {
	return stanza.Attr("type") != "error" && stanza.Attr("type") != "result" && stanza.Attr("from") != "" && stanza.Attr("to") != ""
}

func (s *session) refuseStanza(stanza component.Element, refusal *stanzaError) {
	if s.store.refused.Add(1); canAnswer(stanza) {
		_ = s.conn.Send(refusal.newReply(stanza)) // readStanzas reports a failure
	}
}

// routeStanza does not wait for the appliance, so that confirmations and presence keep arriving.
func (s *session) routeStanza(ctx context.Context, stanza component.Element) (err error) {
	kind := stanza.Attr("type")
	from, fromErr := xmppaddr.Parse(stanza.Attr("from"))
	to, toErr := xmppaddr.Parse(stanza.Attr("to"))
	in := incoming{from: from, to: to, id: stanza.Attr("id"), randomID: rand.Text(), arrived: time.Now()}
	in.header = component.NewElement("", stanza.Name, "type", kind, "id", in.id, "from", stanza.Attr("from"), "to", stanza.Attr("to"))
	switch {
	case stanza.Name == "iq" && canAnswer(stanza):
		return s.conn.Send(answerQuery(stanza))
	case stanza.Name == "presence" && stanza.HasChild("http://jabber.org/protocol/muc", "x"):
		return errGroupChat
	case stanza.Name == "presence":
		if shared := s.presence.recordPresence(route{to, from}, stanza); shared || kind != "subscribe" {
			return nil
		}
	case stanza.Name != "message":
		return nil
	case kind == "error":
		in.failure = parseFailure(stanza)
	default:
		if in.text, err = extractText(stanza); in.text == "" {
			return err
		}
		in.replaces, in.wantsReceipt = stanza.FindChild(nsCorrection, "replace").Attr("id"), stanza.HasChild(nsReceipts, "request")
	}
	switch {
	case fromErr != nil || toErr != nil:
		return errAddress
	case !s.store.settings.Allows(from):
		return errDomain
	case ctx.Err() != nil:
		return errTemporary
	case !takeToken(s.senders, from) && (in.failure == nil || len(s.queue) > maxQueuedStanzas/2): // a whole outbox can bounce at once
		return errRate
	}
	select {
	case s.queue <- in:
		return nil
	default:
		return errRate
	}
}

func takeToken[K comparable](buckets *ratelimit.Keyed[K, rate.Limiter], key K) bool {
	bucket := buckets.Get(key, time.Now())
	return bucket != nil && bucket.Allow()
}

func hasToken[K comparable](buckets *ratelimit.Keyed[K, rate.Limiter], key K) bool {
	bucket := buckets.Get(key, time.Now())
	return bucket != nil && bucket.Tokens() >= 1
}

func (s *session) storeStanza(ctx context.Context, in incoming) {
	ctx, cancel := context.WithDeadline(ctx, in.arrived.Add(storeTimeout))
	defer cancel()
	if refusal := s.store.retryDelivery(ctx, func() error { return in.deliverTo(ctx, s.store) }); refusal != nil {
		s.refuseStanza(in.header, refusal)
	} else if in.wantsReceipt && in.id != "" {
		receipt := component.NewElement("", "message", "type", in.header.Attr("type"), "from", in.to.String()+userResource, "to", in.header.Attr("from"))
		_ = s.conn.Send(receipt.WithChildren(component.NewElement(nsReceipts, "received", "id", in.id))) // readStanzas reports a failure
	}
}
