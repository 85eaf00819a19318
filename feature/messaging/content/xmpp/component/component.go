// Package component implements the connection of an external XMPP component (XEP-0114).
//
// Call [Dial], and then [Conn.ReadStanza] from one goroutine. A stanza beyond the limits is skipped, so
// that no remote user can end the connection that all conversations share.
//
// The packages component and stanza of mellium.im/xmpp v0.22.0 do not give that guarantee. Its session
// ends at any element of the streams namespace, also inside a contact's message, and it limits neither
// the size nor the depth of a stanza. Its stanza types cannot be decoded if an address fails RFC 7622,
// which the gateway must answer with an error.
package component

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha1"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"
)

const timeout = 10 * time.Second

var (
	errUnresponsive = errors.New("the server does not answer")
	errPingLost     = fmt.Errorf("%w, or routes stanzas to a second connection of this component (docs/operate/xmpp.md#ejabberd)", errUnresponsive)
)

// Config configures Dial.
type Config struct {
	Server, Domain, Secret string
	TLS                    *tls.Config // nil: none
}

// Conn is an authenticated stream. Its methods other than ReadStanza are safe for concurrent use.
type Conn struct {
	conn     net.Conn
	domain   string
	parser   *parser
	pings    sync.Map // by ID, a channel that the ping's return closes
	lifetime context.Context
	end      context.CancelCauseFunc
}

// Dial connects and authenticates. The caller closes the connection.
func Dial(ctx context.Context, cfg Config) (*Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	dial := new(net.Dialer).DialContext
	if cfg.TLS != nil {
		dial = (&tls.Dialer{Config: cfg.TLS}).DialContext
	}
	conn, err := dial(ctx, "tcp", cfg.Server)
	if err != nil {
		return nil, err
	}
	c := &Conn{conn: conn, domain: cfg.Domain, parser: newParser(conn)}
	c.lifetime, c.end = context.WithCancelCause(context.Background())
	defer context.AfterFunc(ctx, func() { _ = c.abortStream(errUnresponsive) })()
	if err := c.performHandshake(cfg.Secret); err != nil {
		return nil, c.abortStream(err)
	}
	return c, nil
}

func (c *Conn) performHandshake(secret string) error {
	header := bytes.NewBufferString("<stream:stream xmlns='" + NSAccept + "' xmlns:stream='" + nsStreams + "'")
	writeAttribute(header, "to", c.domain)
	if err := c.writeBytes(append(header.Bytes(), '>')); err != nil {
		return err
	}
	stream, err := c.parser.readStart()
	if err != nil {
		return err
	} else if stream.Space != nsStreams {
		return errors.New("not an XMPP server")
	}
	if id := stream.Attr("id"); id != "" { // otherwise a stream error follows
		if err := c.Send(Element{Name: "handshake", Text: fmt.Sprintf("%x", sha1.Sum([]byte(id+secret)))}); err != nil {
			return err
		}
	}
	answer, err := c.ReadStanza()
	if err == nil && answer.Name != "handshake" {
		return errors.New("the port is not the server's port for components")
	}
	return err
}

// ReadStanza returns the next stanza. Any error other than ErrLimit ends the connection.
func (c *Conn) ReadStanza() (Element, error) {
	for {
		stanza, err := c.parser.readStanza()
		if err != nil && !errors.Is(err, ErrLimit) {
			return Element{}, c.abortStream(err)
		}
		if stanza.Space == nsStreams && stanza.Name == "error" {
			condition, text := stanza.ParseError()
			return Element{}, c.abortStream(fmt.Errorf("stream error %.40s: %.200q", condition, text))
		}
		returned, isPing := c.pings.LoadAndDelete(stanza.Attr("id"))
		if !isPing {
			return stanza, err
		}
		close(returned.(chan struct{}))
	}
}

// Send writes stanzas. A failure ends the connection.
func (c *Conn) Send(stanzas ...Element) error {
	var out bytes.Buffer
	for _, stanza := range stanzas {
		stanza.writeXML(&out)
	}
	return c.writeBytes(out.Bytes())
}

func (c *Conn) writeBytes(data []byte) error {
	_ = c.conn.SetWriteDeadline(time.Now().Add(timeout)) // Write reports a closed connection
	if _, err := c.conn.Write(data); err != nil {
		return c.abortStream(err)
	}
	return nil
}

// SendConfirmed writes any stanzas, and returns when the server has processed them. XEP-0114 has no
// acknowledgments, so it appends a ping to the component itself (RFC 6120 §10.1).
func (c *Conn) SendConfirmed(stanzas ...Element) error {
	id, returned := rand.Text(), make(chan struct{})
	c.pings.Store(id, returned)
	ping := NewElement("", "iq", "type", "get", "id", id, "from", c.domain, "to", c.domain).WithChildren(NewElement(NSPing, "ping"))
	_ = c.Send(append(stanzas, ping)...) // a failure ends the lifetime
	select {
	case <-returned:
	case <-c.lifetime.Done():
	case <-time.After(timeout):
	}
	if _, missing := c.pings.LoadAndDelete(id); missing {
		return c.abortStream(errPingLost)
	}
	return nil
}

// abortStream closes the connection, and returns the first cause of that.
func (c *Conn) abortStream(cause error) error {
	c.end(cause)
	_ = c.conn.Close() // it may be closed already
	return context.Cause(c.lifetime)
}

// Close ends the stream. It may be called twice.
func (c *Conn) Close() {
	_ = c.writeBytes([]byte("</stream:stream>")) // the connection may have ended
	_ = c.abortStream(net.ErrClosed)
}
