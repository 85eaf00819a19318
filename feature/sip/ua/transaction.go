package ua

import (
	"crypto/rand"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/emiago/sipgo/sip"

	"github.com/sotto-edge/sotto/feature/sip/sipmsg"
)

// The state machines and timers of RFC 3261 §17 are sipgo's. This file matches messages to them.

const (
	branchCookie = "z9hG4bK"
	// maxUntrustedRejections limits how often a rejection is sent to an untrusted UDP source, whose
	// address may be forged (RFC 3261 §26.3.2.4).
	maxUntrustedRejections = 4
)

// sipgo logs whole request lines, which may contain a meeting code.
var discardLog = slog.New(slog.DiscardHandler)

// transactions holds the open transactions.
type transactions struct {
	agent *Agent

	mu        sync.Mutex
	servers   map[serverKey]*serverTx
	clients   map[clientKey]*clientTx
	untrusted int // server transactions of untrusted sources
}

// serverKey identifies a server transaction (RFC 3261 §17.2.3). Call-ID, From tag and CSeq tell
// apart the requests of RFC 2543 peers, which have no unique branch. The source keeps third parties
// and weaker transports from canceling a request.
type serverKey struct {
	source                                  netip.Addr
	transport                               Transport
	branch, sentBy, method, callID, fromTag string
	cseq                                    uint32
}

func newServerKey(f flow, m *sipmsg.Message, method string) serverKey {
	return serverKey{f.Addr.Addr(), f.Transport, m.Via.Branch(), sipmsg.JoinHostPort(m.Via.Host, m.Via.Port), method, m.CallID, m.From.Tag(), m.CSeq}
}

type clientKey struct{ branch, method string }

// serverTx is a received request. An ACK has no state machine.
type serverTx struct {
	agent *Agent
	req   *sipmsg.Message
	flow  flow
	tag   string // the To tag of the responses
	fsm   *sip.ServerTx

	invite atomic.Pointer[Invite] // set if the request starts a call
	mu     sync.Mutex
	final  int // the status of the final response, or 0
}

func (t *transactions) findServer(f flow, m *sipmsg.Message, method string) *serverTx {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.servers[newServerKey(f, m, method)]
}

// startServer returns the transaction of a new request. It returns nil for a retransmission that
// raced with the original, and after refusing a request at the transaction limit.
func (t *transactions) startServer(f flow, m *sipmsg.Message) *serverTx {
	a := t.agent
	key := newServerKey(f, m, m.Method)
	tx := &serverTx{agent: a, req: m, flow: f, tag: newToken()}
	conn := &txConn{transports: &a.transports, flow: f}
	limited := 0
	if !a.cfg.Trusted(f.Addr.Addr()) {
		conn.limitRejections = f.Transport == UDP
		if a.dialogs.find(m) == nil {
			limited = 1
		}
	}
	tx.fsm = sip.NewServerTx("", toSipgoRequest(m, f), conn, discardLog)

	t.mu.Lock()
	if t.servers[key] != nil {
		t.mu.Unlock()
		return nil
	}
	if limited > 0 && t.untrusted >= a.guard.findTransactionLimit(f.findSender()) {
		t.mu.Unlock()
		a.stats.overloaded.Add(1)
		a.refuseStatelessly(f, m, 503, "too many transactions")
		return nil
	}
	_ = tx.fsm.Init() // cannot fail
	t.servers[key] = tx
	t.untrusted += limited
	release := f.retain()
	tx.fsm.OnTerminate(func(string, error) {
		release()
		t.mu.Lock()
		defer t.mu.Unlock()
		delete(t.servers, key)
		t.untrusted -= limited
	})
	t.mu.Unlock()
	if m.Method == "INVITE" {
		tx.respond(100)
	}
	return tx
}

func (tx *serverTx) newResponse(status int, fields ...sipmsg.Field) *sipmsg.Message {
	res := sipmsg.NewResponse(tx.req, tx.flow.Addr, status, tx.tag)
	if status > 100 {
		res.Add("Server", tx.agent.cfg.UserAgent)
	}
	res.Fields = append(res.Fields, fields...)
	return res
}

// send transmits a response. It reports false if the transaction already has its final response or
// the connection is closed.
func (tx *serverTx) send(res *sipmsg.Message) bool {
	tx.mu.Lock()
	defer tx.mu.Unlock()
	if tx.final != 0 {
		return false
	}
	if res.Status >= 200 {
		tx.final = res.Status
		if (res.Method == "INVITE" || res.Method == "REGISTER") && tx.req.To.Tag() == "" {
			tx.agent.challenges.observeResponse(tx, res)
		}
	}
	return tx.fsm.Respond(toSipgoResponse(res)) == nil
}

func (tx *serverTx) respond(status int, fields ...sipmsg.Field) bool {
	return tx.send(tx.newResponse(status, fields...))
}

// refuse sends a failure response and logs the reason, which must not quote the request.
func (tx *serverTx) refuse(status int, reason string, fields ...sipmsg.Field) {
	if tx.finalStatus() != 0 {
		return
	}
	tx.agent.logRefusal(tx.flow, tx.req, status, reason)
	tx.respond(status, append(fields, newWarning(reason))...)
}

func (tx *serverTx) finalStatus() int {
	tx.mu.Lock()
	defer tx.mu.Unlock()
	return tx.final
}

// clientTx is a request that was sent. Its owner calls receive until the final response, or
// terminates fsm.
type clientTx struct {
	req   *sipmsg.Message
	flow  flow
	fsm   *sip.ClientTx
	inbox chan *sipmsg.Message
	// accepted receives each 2xx response to an INVITE after the first.
	accepted   atomic.Pointer[func(*sipmsg.Message)]
	proceeding bool // a provisional response has arrived
}

// startClient sends a request whose topmost Via is set.
func (t *transactions) startClient(f flow, req *sipmsg.Message) (*clientTx, error) {
	req, err := sipmsg.Parse(req.Marshal())
	if err != nil {
		return nil, fmt.Errorf("format request: %w", err)
	}
	tx := &clientTx{req: req, flow: f, inbox: make(chan *sipmsg.Message, 16)}
	tx.fsm = sip.NewClientTx("", toSipgoRequest(req, f), &txConn{transports: &t.agent.transports, flow: f}, discardLog)
	key := clientKey{req.Via.Branch(), req.Method}
	release := f.retain()
	tx.fsm.OnTerminate(func(string, error) {
		release()
		t.mu.Lock()
		defer t.mu.Unlock()
		delete(t.clients, key)
	})
	tx.fsm.OnRetransmission(func(res *sip.Response) {
		if handle := tx.accepted.Load(); handle != nil {
			(*handle)(fromSipgoResponse(res))
		}
	})
	t.mu.Lock()
	t.clients[key] = tx
	t.mu.Unlock()
	if err = tx.fsm.Init(); err != nil || !t.agent.spawn(tx.feedResponses) {
		tx.fsm.Terminate()
		return nil, fmt.Errorf("cannot send to %s over %s", f.Addr, f.Transport)
	}
	return tx, nil
}

// feedResponses passes responses to the state machine in order; it blocks until they are read.
func (tx *clientTx) feedResponses() {
	for {
		select {
		case res := <-tx.inbox:
			tx.fsm.Receive(toSipgoResponse(res))
		case <-tx.fsm.Done():
			return
		}
	}
}

func (t *transactions) deliverResponse(f flow, res *sipmsg.Message) {
	t.mu.Lock()
	tx := t.clients[clientKey{res.Via.Branch(), res.Method}]
	t.mu.Unlock()
	if tx == nil || tx.flow.Transport == TLS && f.Transport != TLS || len(res.List("Via")) != 1 {
		t.agent.stats.ignored.Add(1)
		return
	}
	select {
	case tx.inbox <- res:
	default:
	}
}

func (t *transactions) list() (servers []*serverTx, clients []*clientTx) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, tx := range t.servers {
		servers = append(servers, tx)
	}
	for _, tx := range t.clients {
		clients = append(clients, tx)
	}
	return servers, clients
}

// txConn presents a flow as the connection of one sipgo transaction.
type txConn struct {
	transports      *transports
	flow            flow
	limitRejections bool
	rejections      atomic.Int32
}

func (c *txConn) WriteMsg(m sip.Message) error {
	if res, ok := m.(*sip.Response); ok && c.limitRejections && res.StatusCode >= 300 && c.rejections.Add(1) > maxUntrustedRejections {
		return nil
	}
	return c.transports.send(c.flow, []byte(m.String()))
}

func (c *txConn) LocalAddr() net.Addr    { return &net.IPAddr{IP: c.flow.Local.AsSlice()} }
func (c *txConn) Ref(int) int            { return 1 }
func (c *txConn) TryClose() (int, error) { return 1, nil }
func (c *txConn) Close() error           { return nil }

func toSipgoRequest(m *sipmsg.Message, f flow) *sip.Request {
	uri := sip.Uri{Scheme: m.URI.Scheme, User: m.URI.Userinfo, Host: sipmsg.JoinHostPort(m.URI.Host, 0), Port: int(m.URI.Port)}
	if !m.URI.IsSIP() {
		_ = sip.ParseUri(m.Target, &uri) // keeps the text of other schemes
	}
	for _, p := range m.URI.Params {
		uri.UriParams = append(uri.UriParams, sip.HeaderKV{K: p.Name, V: p.Value})
	}
	req := sip.NewRequest(sip.RequestMethod(m.Method), uri)
	req.SetTransport(strings.ToUpper(string(f.Transport)))
	copyContent(req, m)
	return req
}

func toSipgoResponse(m *sipmsg.Message) *sip.Response {
	res := sip.NewResponse(m.Status, m.Phrase)
	copyContent(res, m)
	return res
}

func copyContent(to sip.Message, from *sipmsg.Message) {
	for _, f := range from.Fields {
		to.AppendHeader(sip.NewHeader(f.Name, f.Value))
	}
	to.SetBody(from.Body)
}

// fromSipgoResponse converts back a response that was parsed when it arrived.
func fromSipgoResponse(res *sip.Response) *sipmsg.Message {
	m, _ := sipmsg.Parse([]byte(res.String()))
	return m
}

// newToken returns 130 random bits for a tag, branch or Call-ID.
func newToken() string { return strings.ToLower(rand.Text()) }

func newWarning(text string) sipmsg.Field {
	return newField("Warning", "399 sotto "+sipmsg.Quote(text))
}

func newField(name, value string) sipmsg.Field { return sipmsg.Field{Name: name, Value: value} }

func formatCSeq(number uint32, method string) string {
	return strconv.FormatUint(uint64(number), 10) + " " + method
}
