// Package smtptest receives mail in tests: with a real Postfix ([StartPostfix]), or with a minimal server
// whose replies a test controls ([StartSink]).
package smtptest

import (
	"bytes"
	"crypto/rand"
	"crypto/tls"
	"encoding/pem"
	"io"
	"mime"
	"mime/multipart"
	"net"
	"net/http/httptest"
	"net/mail"
	"net/textproto"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
)

// Mail is a received message.
type Mail struct {
	Header  mail.Header
	Subject string
	Parts   map[string]string // by media type

	file string
}

// Parse decodes a message.
func Parse(t *testing.T, text []byte) Mail {
	parsed := must.Get(mail.ReadMessage(bytes.NewReader(text)))(t)
	m := Mail{Header: parsed.Header, Subject: must.Get(new(mime.WordDecoder).DecodeHeader(parsed.Header.Get("Subject")))(t), Parts: map[string]string{}}
	m.addParts(t, parsed.Header.Get("Content-Type"), parsed.Body)
	return m
}

func (m Mail) addParts(t *testing.T, contentType string, body io.Reader) {
	kind, parameters, err := mime.ParseMediaType(contentType)
	must.Succeed(t, err)
	if parameters["boundary"] == "" {
		m.Parts[kind] = strings.ReplaceAll(string(must.Get(io.ReadAll(body))(t)), "\r\n", "\n")
		return
	}
	parts := multipart.NewReader(body, parameters["boundary"])
	for part, err := parts.NextPart(); err == nil; part, err = parts.NextPart() {
		m.addParts(t, part.Header.Get("Content-Type"), part)
	}
}

// Mailbox holds the messages of all recipients.
type Mailbox struct{ dir string }

// List returns the messages whose plain text or subject contains a text.
func (b *Mailbox) List(t *testing.T, text string) (found []Mail) {
	for _, file := range must.Get(filepath.Glob(filepath.Join(b.dir, "*")))(t) {
		if m := Parse(t, must.Get(os.ReadFile(file))(t)); strings.Contains(m.Subject+m.Parts["text/plain"], text) {
			m.file = file
			found = append(found, m)
		}
	}
	return found
}

// Take waits for such a message to an address, and removes it.
func (b *Mailbox) Take(t *testing.T, to, text string) (m Mail) {
	t.Helper()
	must.WaitFor(t, "mail to "+to+" with "+text, func() bool {
		for _, m = range b.List(t, text) {
			if m.Header.Get("To") == "<"+to+">" {
				return true
			}
		}
		return false
	})
	must.Succeed(t, os.Remove(m.file))
	return m
}

// Sink is an SMTP server on loopback, without STARTTLS and authentication.
type Sink struct {
	*Mailbox
	Address string
	Roots   string // PEM; empty without TLS
	// Refusal, if set, is the reply to RCPT.
	Refusal atomic.Pointer[string]
	// Hello is the last EHLO command.
	Hello atomic.Pointer[string]
}

// StartSink serves plain text until the test ends.
func StartSink(t *testing.T) *Sink {
	return serveSink(t, must.Get(net.Listen("tcp", "127.0.0.1:0"))(t))
}

// StartTLSSink is StartSink with implicit TLS.
func StartTLSSink(t *testing.T) *Sink {
	https := httptest.NewTLSServer(nil) // only for its certificate
	https.Close()
	s := serveSink(t, must.Get(tls.Listen("tcp", "127.0.0.1:0", https.TLS))(t))
	s.Roots = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: https.Certificate().Raw}))
	return s
}

func serveSink(t *testing.T, listener net.Listener) *Sink {
	s := &Sink{Mailbox: &Mailbox{t.TempDir()}, Address: listener.Addr().String()}
	var sessions sync.WaitGroup
	sessions.Go(func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			sessions.Go(func() { s.serveSession(textproto.NewConn(conn)) })
		}
	})
	t.Cleanup(func() {
		_ = listener.Close()
		sessions.Wait()
	})
	return s
}

func (s *Sink) serveSession(conn *textproto.Conn) {
	defer conn.Close()
	for reply := "220 sink"; conn.PrintfLine("%s", reply) == nil; {
		line, err := conn.ReadLine()
		command, _, _ := strings.Cut(line, " ")
		switch refusal := s.Refusal.Load(); {
		case err != nil:
			return
		case command == "EHLO":
			s.Hello.Store(&line)
			reply = "250-sink\r\n250 ENHANCEDSTATUSCODES"
		case command == "RCPT" && refusal != nil:
			reply = *refusal
		case command == "DATA" && !s.receiveData(conn):
			return
		case command == "QUIT":
			reply = "221 bye"
		default:
			reply = "250 ok"
		}
	}
}

func (s *Sink) receiveData(conn *textproto.Conn) bool {
	_ = conn.PrintfLine("354 continue")
	text, err := conn.ReadDotBytes()
	name := rand.Text()
	return err == nil && os.WriteFile(s.dir+name, text, 0o600) == nil && os.Rename(s.dir+name, filepath.Join(s.dir, name)) == nil
}
