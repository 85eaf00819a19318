package message

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	gomail "github.com/wneessen/go-mail"
	"github.com/wneessen/go-mail/smtp"
)

// smtpTimeout limits the connection setup, and each message.
const smtpTimeout = 30 * time.Second

// SMTPServer is a submission server.
type SMTPServer struct {
	Address  string `json:"address" maxLength:"260" doc:"HOST:PORT"`
	Security string `json:"security" enum:"starttls,tls,none" doc:"Mandatory STARTTLS, implicit TLS, or no encryption (on loopback or, for alerts alone, at a private IP address)."`
	Roots    string `json:"roots,omitempty" maxLength:"32768" doc:"CA certificates (PEM). Omitted: the system's."`
	Username string `json:"username,omitempty" maxLength:"256"`
	Password string `json:"password,omitempty" maxLength:"1024" doc:"Never returned. If it is omitted and the other members are unchanged, the stored one is kept."`
}

// Validate refuses a server that cannot be used, or only without protection.
func (s SMTPServer) Validate() error {
	host, port, _ := net.SplitHostPort(s.Address)
	switch number, err := strconv.ParseUint(port, 10, 16); {
	case host == "" || strings.ContainsAny(host, " /@") || flattenText(host) != host || err != nil || number == 0:
		return errors.New("server: want HOST:PORT, such as smtp.example.org:587")
	case !slices.Contains([]string{"starttls", "tls", "none"}, s.Security):
		return errors.New("security: want starttls, tls or none")
	case s.Security == "none" && (s.Username != "" || host != "localhost" && !net.ParseIP(host).IsLoopback() && !s.IsAlertsOnly()):
		return errors.New("security: none is only for a server on loopback or, for alerts alone, at a private IP address, and without authentication")
	case s.Roots != "" && !x509.NewCertPool().AppendCertsFromPEM([]byte(s.Roots)):
		return errors.New("roots: want CA certificates in PEM format")
	case (s.Username == "") != (s.Password == ""):
		return errors.New("password: a user name needs a password and the reverse; enter it again after changing the server, its CA or the user name")
	}
	return nil
}

// IsAlertsOnly reports whether mail would cross a private network in plain text. Such a server gets
// no message with a code or the link of a meeting.
func (s SMTPServer) IsAlertsOnly() bool {
	host, _, _ := net.SplitHostPort(s.Address)
	return s.Security == "none" && net.ParseIP(host).IsPrivate()
}

// formatClientName returns the argument of EHLO: a host name or an address literal (RFC 5321 §4.1.4).
func (s Sender) formatClientName() string {
	u, err := url.Parse(s.ServerURL)
	if err != nil || u.Hostname() == "" {
		return s.findDomain()
	}
	switch ip := net.ParseIP(u.Hostname()); {
	case ip == nil:
		return u.Hostname()
	case ip.To4() != nil:
		return "[" + ip.String() + "]"
	default:
		return "[IPv6:" + ip.String() + "]"
	}
}

// Refusal is an error that concerns one message, so the connection can carry others. It names no
// address.
type Refusal struct {
	Code   int    // RFC 5321 §4.2
	Status string // RFC 3463 §2; may be empty
}

// Error implements error.
func (r *Refusal) Error() string {
	return strings.TrimSpace(fmt.Sprintf("the SMTP server refused the recipient or the message: %d %s", r.Code, r.Status))
}

// IsPermanent reports whether another attempt is useless.
func (r *Refusal) IsPermanent() bool { return r.Code >= 500 }

// IsPolicy reports whether the server's security policy is the cause, as when it denies relaying.
func (r *Refusal) IsPolicy() bool {
	return strings.HasPrefix(r.Status, "5.7.") || r.Code == 530 || r.Code == 454
}

// Conn is an SMTP session.
type Conn struct {
	from    Sender
	client  *gomail.Client
	session *smtp.Client
	abort   context.CancelFunc // closes the socket
}

// Dial opens an authenticated session, which ends with the context.
func Dial(ctx context.Context, server SMTPServer, from Sender) (_ *Conn, err error) {
	if err := server.Validate(); err != nil {
		return nil, err
	}
	host, _, _ := net.SplitHostPort(server.Address)
	trust := &tls.Config{ServerName: host, MinVersion: tls.VersionTLS12}
	if server.Roots != "" {
		trust.RootCAs = x509.NewCertPool()
		trust.RootCAs.AppendCertsFromPEM([]byte(server.Roots))
	}
	c, dial, policy := &Conn{from: from}, new(net.Dialer).DialContext, gomail.NoTLS
	switch server.Security {
	case "tls":
		dial = (&tls.Dialer{Config: trust}).DialContext
	case "starttls":
		policy = gomail.TLSMandatory
	}
	ctx, c.abort = context.WithCancel(ctx)
	// The library neither closes the socket after a failed handshake nor watches the context.
	connect := func(dialCtx context.Context, _, _ string) (net.Conn, error) {
		socket, err := dial(dialCtx, "tcp", server.Address)
		if err == nil {
			context.AfterFunc(ctx, func() { _ = socket.Close() })
		}
		return socket, err
	}
	c.client, err = gomail.NewClient(host, gomail.WithDialContextFunc(connect), gomail.WithTLSPolicy(policy), gomail.WithTLSConfig(trust),
		gomail.WithTimeout(smtpTimeout), gomail.WithHELO(from.formatClientName()))
	if err == nil {
		c.session, err = c.client.DialToSMTPClientWithContext(ctx)
	}
	if err == nil && server.Username != "" {
		err = c.authenticate(server, host)
	}
	if err != nil {
		if ctx.Err() != nil {
			err = errors.New("no answer in time; check the port and the kind of encryption")
		}
		c.abort()
		return nil, fmt.Errorf("connect to %s: %w", server.Address, err)
	}
	return c, nil
}

// authenticate prefers PLAIN, which TLS protects, because servers also advertise challenge-response
// mechanisms for which they have no secret.
func (c *Conn) authenticate(server SMTPServer, host string) error {
	_, offered := c.session.Extension("AUTH")
	switch mechanisms := strings.Fields(strings.ToUpper(offered)); {
	case slices.Contains(mechanisms, "PLAIN"):
		return c.session.Auth(smtp.PlainAuth("", server.Username, server.Password, host, false))
	case slices.Contains(mechanisms, "LOGIN"):
		return c.session.Auth(smtp.LoginAuth(server.Username, server.Password, host, false))
	}
	return errors.New("the server offers neither AUTH PLAIN nor AUTH LOGIN")
}

// Send submits a message. After an error other than a *Refusal, the session is useless.
func (c *Conn) Send(m Message) error {
	if !IsAddress(m.To) {
		return &Refusal{553, "5.1.3"}
	}
	mime := m.buildMIME(c.from)
	err := c.client.SendWithSMTPClient(c.session, mime)
	if mime.IsDelivered() {
		return nil
	}
	failure, ok := errors.AsType[*gomail.SendError](err)
	if !ok || failure.Reason != gomail.ErrSMTPRcptTo && failure.Reason != gomail.ErrSMTPDataClose {
		return err
	}
	if failure.ErrorCode() == 0 {
		return errors.New("the SMTP connection failed while " + failure.Reason.String())
	}
	return &Refusal{failure.ErrorCode(), failure.EnhancedStatusCode()}
}

// Close ends the session.
func (c *Conn) Close() {
	_ = c.client.CloseWithSMTPClient(c.session) // the server has answered every message
	c.abort()
}

// Send submits messages in one session. It fails only if the server accepts none.
func Send(ctx context.Context, server SMTPServer, from Sender, messages ...Message) error {
	conn, err := Dial(ctx, server, from)
	if err != nil {
		return err
	}
	defer conn.Close()
	accepted := false
	for _, m := range messages {
		err = conn.Send(m)
		accepted = accepted || err == nil
	}
	if accepted {
		return nil
	}
	return err
}
