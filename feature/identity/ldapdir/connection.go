package ldapdir

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"syscall"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity/optional"
)

const (
	connectTimeout = 10 * time.Second // for TCP, and again for TLS
	silenceHint    = "the server is overloaded or has stopped, or a firewall drops its packets"
)

// searcher is the part of a connection that reads entries.
type searcher interface {
	Search(*ldap.SearchRequest) (*ldap.SearchResult, error)
}

// reader holds the state of one connection to one server.
type reader struct {
	settings wire.LDAPSettings
	conn     searcher
	schema   schema
	suffixes []string // the server's naming contexts
	steps    []wire.DirectoryTestStep
	entries  int // received so far
	skipped  []SkippedEntry

	unknownStatus []string // the DNs of the users with StatusUnknown

	identifiers map[string]string // by DN in lower case; only Check collects them
}

// noteStep records a completed step. A hint makes it a warning.
func (r *reader) noteStep(step, detail, hint string) {
	status := "ok"
	if hint != "" {
		status = "warn"
	}
	r.steps = append(r.steps, wire.DirectoryTestStep{Step: step, Status: status, Detail: detail, Hint: hint})
}

// useServer connects, binds and detects the schema, and then calls use. timeout limits each request.
func (r *reader) useServer(ctx context.Context, server string, timeout time.Duration, use func(*ldap.Conn) *Error) (failure *Error) {
	u, err := url.Parse(server)
	if err != nil {
		return &Error{Step: "connect", Detail: err.Error()}
	}
	started := time.Now()
	address := net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), map[string]string{"ldap": "389", "ldaps": "636"}[u.Scheme]))
	socket, err := (&net.Dialer{Timeout: connectTimeout, Control: refuseLinkLocal}).DialContext(ctx, "tcp", address)
	if err != nil {
		return explainDial(err)
	}
	defer socket.Close()
	r.noteStep("connect", "connected to "+address, "")

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(ctx, func() { _ = socket.Close() })()
	defer func() {
		if failure != nil && (ctx.Err() != nil || isRequestTimeout(failure)) {
			failure.Detail = fmt.Sprintf("no complete response %s after connecting", time.Since(started).Round(time.Second))
			failure.Hint = silenceHint
		}
	}()
	h, timer := &handshake{settings: r.settings, host: u.Hostname()}, time.AfterFunc(connectTimeout, cancel)
	conn, failure := r.startSession(socket, u.Scheme, h)
	if timer.Stop(); failure != nil {
		return failure
	}
	defer conn.Close()
	conn.SetTimeout(timeout)
	r.conn = conn
	if failure = r.bindService(conn); failure == nil {
		failure = r.detectSchema()
	}
	switch {
	case failure == nil:
		return use(conn)
	case ctx.Err() == nil && h.requestedClient.Load() && isDisconnection(failure):
		// With TLS 1.3, a server refuses a client certificate after the client's handshake has ended.
		return h.explainFailure(failure, "")
	}
	return failure
}

// refuseLinkLocal keeps requests away from the metadata services of cloud providers. Private
// addresses are allowed, because directories have them.
func refuseLinkLocal(_, address string, _ syscall.RawConn) error {
	if target, err := netip.ParseAddrPort(address); err != nil || target.Addr().Unmap().IsLinkLocalUnicast() {
		return errors.New("link-local addresses are not allowed")
	}
	return nil
}

// startSession starts the LDAP session, with LDAPS or StartTLS (RFC 4513 §3).
func (r *reader) startSession(socket net.Conn, scheme string, h *handshake) (*ldap.Conn, *Error) {
	config, err := h.buildConfig()
	if err != nil {
		return nil, &Error{"tls", describe(err), "enter the client certificate and its key again"}
	}
	if scheme == "ldaps" {
		secure := tls.Client(socket, config)
		if err := secure.Handshake(); err != nil {
			return nil, h.explainFailure(err, "if this is the plain LDAP port, use ldap://, which starts TLS after connecting")
		}
		socket = secure
	}
	conn := ldap.NewConn(socket, scheme == "ldaps")
	conn.SetTimeout(2 * connectTimeout)
	conn.Start()
	if r.settings.Plaintext {
		r.noteStep("tls", "the connection is not encrypted", "the password and the directory's content can be read and changed on the network; use TLS")
		return conn, nil
	}
	if scheme == "ldap" {
		if err := conn.StartTLS(config); err != nil {
			_ = socket.Close()
			_ = conn.Close()
			return nil, h.explainFailure(err, "give the server a certificate for StartTLS; if this is the LDAPS port, use ldaps://")
		}
	}
	r.noteStep("tls", h.detail, h.warning)
	return conn, nil
}

// bindService authenticates as the bind user, or else with the client certificate (RFC 4513 §5.2.3).
func (r *reader) bindService(conn *ldap.Conn) *Error {
	var err error
	detail := "anonymous"
	if r.settings.BindDN != "" {
		detail, err = "authenticated as "+r.settings.BindDN, conn.Bind(r.settings.BindDN, r.settings.BindPassword)
	} else if optional.Get(r.settings.ClientCertificate) != "" {
		detail, err = "authenticated with the client certificate", conn.ExternalBind()
		if ldap.IsErrorAnyOf(err, ldap.LDAPResultAuthMethodNotSupported) {
			detail, err = "anonymous, because the server does not offer SASL EXTERNAL", nil
		}
	}
	if err != nil {
		return explainBind(err)
	}
	r.noteStep("bind", detail, "")
	return nil
}
