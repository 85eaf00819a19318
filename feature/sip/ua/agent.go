package ua

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/sipmsg"
)

const (
	logLevel = slog.LevelInfo // of refusals, which any host can cause
	// keepaliveInterval is shorter than the 30 seconds for which some NATs keep a UDP binding.
	keepaliveInterval = 25 * time.Second

	allowedMethods      = "INVITE, ACK, CANCEL, BYE, OPTIONS, UPDATE, PRACK, INFO, REFER, NOTIFY"
	supportedExtensions = "timer, 100rel, replaces"
)

// Agent is a SIP user agent with its listeners.
type Agent struct {
	cfg   Config
	log   *sampledLog
	stats counters

	guard        *Guard
	transports   transports
	transactions transactions
	dialogs      dialogTable
	verifier     verifier
	registrar    Registrar
	locator      locator
	challenges   challengeLog

	ctx    context.Context
	cancel context.CancelFunc
	mu     sync.Mutex
	closed bool
	wg     sync.WaitGroup
}

// Listen opens the listeners and starts the agent.
func Listen(cfg Config) (*Agent, error) {
	if cfg.TLSListen != "" && cfg.Certificate == nil {
		return nil, errors.New("ua: SIP over TLS needs a certificate")
	}
	cfg.Realm = cmp.Or(sipmsg.Printable(cfg.Realm), "sotto")
	cfg.UserAgent = cmp.Or(sipmsg.Printable(cfg.UserAgent), "Sotto")
	cfg.MinSessionExpires = cmp.Or(cfg.MinSessionExpires, 90*time.Second)
	cfg.SessionExpires = max(cmp.Or(cfg.SessionExpires, 30*time.Minute), cfg.MinSessionExpires)
	if cfg.Trusted == nil {
		cfg.Trusted = func(netip.Addr) bool { return false }
	}
	if cfg.IsAccount == nil {
		cfg.IsAccount = func(string) bool { return false }
	}
	if cfg.Profile == nil {
		cfg.Profile = func(netip.Addr) Profile { return Profile{} }
	}
	if cfg.AnswerOptions == nil {
		cfg.AnswerOptions = func(Peer) bool { return false }
	}
	if cfg.Handler == nil {
		cfg.Handler = func(inv *Invite) { inv.Reject(Rejection{Status: 480}) }
	}
	if cfg.Resolver == nil {
		cfg.Resolver = net.DefaultResolver
	}

	a := &Agent{cfg: cfg, log: newSampledLog(cmp.Or(cfg.Log, discardLog))}
	a.guard = newGuard(cfg.Limits, cfg.Trusted, &a.stats, a.log)
	a.transports = transports{agent: a, dialed: map[destination]*stream{}}
	a.transactions = transactions{agent: a, servers: map[serverKey]*serverTx{}, clients: map[clientKey]*clientTx{}}
	a.dialogs = dialogTable{users: map[dialogKey]dialogUser{}, invites: map[inviteKey]bool{}}
	a.verifier = verifier{agent: a, key: []byte(newToken()), counts: map[string]nonceUse{}}
	a.registrar = Registrar{agent: a, users: map[string][]*binding{}}
	a.locator = locator{resolver: cfg.Resolver, failed: map[netip.AddrPort]time.Time{}}
	a.locator.cache = serverCache{agent: a, names: map[string]*cachedName{}}
	a.locator.cache.loadFile()
	a.challenges = challengeLog{log: a.log, open: map[challengeKey]*time.Timer{}}
	if err := a.transports.listen(&cfg); err != nil {
		return nil, err
	}
	a.ctx, a.cancel = context.WithCancel(context.Background())
	a.transports.serve()
	a.spawn(a.expireState)
	return a, nil
}

// Addr returns the address of a transport's listener, or the zero value if there is none.
func (a *Agent) Addr(t Transport) netip.AddrPort { return a.transports.listenerAddr(t) }

// Guard returns the agent's limits and blocks.
func (a *Agent) Guard() *Guard { return a.guard }

// Close stops the agent and waits for the handlers. Pending requests get 503. Remaining calls end
// without a BYE, so that another agent can resume them; call Hangup first to release them.
func (a *Agent) Close() error {
	a.mu.Lock()
	a.closed = true
	a.mu.Unlock()
	servers, clients := a.transactions.list()
	for _, tx := range servers {
		tx.refuse(503, "the gateway is stopping")
	}
	a.cancel()
	a.transports.closeListeners()
	for _, tx := range clients {
		tx.fsm.Terminate()
	}
	a.wg.Wait()
	servers, _ = a.transactions.list()
	for _, tx := range servers {
		tx.fsm.Terminate()
	}
	return nil
}

// spawn runs f in a goroutine that Close waits for. It reports false if the agent is closed.
func (a *Agent) spawn(f func()) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !a.closed {
		a.wg.Go(f)
	}
	return !a.closed
}

func (a *Agent) expireState() {
	ticker := time.NewTicker(keepaliveInterval)
	defer ticker.Stop()
	for {
		select {
		case now := <-ticker.C:
			a.registrar.maintainBindings(now)
			a.verifier.removeExpiredNonces(now)
			a.guard.removeIdleSources(now)
		case <-a.ctx.Done():
			return
		}
	}
}

// receiveMessage runs on the goroutine that reads a socket and must not block.
func (a *Agent) receiveMessage(f flow, m *sipmsg.Message, err error, admitted admission) {
	a.stats.received.Add(1)
	a.transports.traceMessage(f, m, false, err)
	if f.Transport == UDP {
		f.source, f.Addr = f.Addr, a.findResponseAddr(f.Addr, m)
	}
	if fault, ok := errors.AsType[*sipmsg.Error](err); ok {
		if fault.Status == 513 {
			a.stats.oversized.Add(1)
		} else {
			a.stats.malformed.Add(1)
		}
		if admitted == admitAll {
			a.refuseStatelessly(f, m, fault.Status, fault.Text)
		}
		return
	}
	if m.Status != 0 {
		a.transactions.deliverResponse(f, m)
		return
	}
	if m.Method == "ACK" {
		a.receiveACK(f, m)
		return
	}
	if tx := a.transactions.findServer(f, m, m.Method); tx != nil {
		_ = tx.fsm.Receive(tx.fsm.Origin()) // repeats the last response
		return
	}
	if a.dialogs.find(m) == nil {
		if admitted == admitDialogsOnly && m.Method != "CANCEL" && !a.guard.hasAuthenticated(f.Addr.Addr(), m.From.URI.User()) {
			a.stats.rateLimited.Add(1)
			return
		}
		if m.Method == "OPTIONS" && m.To.Tag() == "" && !a.guard.isKnown(f.Addr.Addr()) && !a.cfg.AnswerOptions(f.Peer) {
			a.stats.ignored.Add(1)
			a.log.write(logLevel, "SIP OPTIONS not answered", "source", f.Addr, "transport", f.Transport, "reason", "the source is not a trunk or a registered phone")
			return
		}
	}
	if !f.Local.IsValid() {
		f.Local = a.transports.findLocalAddr(destination{transport: UDP, addr: f.Addr})
	}
	if tx := a.transactions.startServer(f, m); tx != nil && a.inspectRequest(tx) {
		a.dispatchRequest(tx)
	}
}

func (a *Agent) receiveACK(f flow, m *sipmsg.Message) {
	if tx := a.transactions.findServer(f, m, "INVITE"); tx != nil && tx.finalStatus() >= 300 {
		_ = tx.fsm.Receive(toSipgoRequest(m, f))
	} else if user := a.dialogs.find(m); user != nil {
		user.deliver(&serverTx{agent: a, req: m, flow: f})
	} else {
		a.stats.ignored.Add(1)
	}
}

// inspectRequest applies the checks of RFC 3261 §8.2.1 and RFC 3261 §8.2.2.
func (a *Agent) inspectRequest(tx *serverTx) bool {
	m := tx.req
	allowed := strings.Split(allowedMethods, ", ")
	if a.cfg.Accounts != nil {
		allowed = append(allowed, "REGISTER")
	}
	unsupported := slices.DeleteFunc(m.List("Require"), func(tag string) bool {
		return slices.Contains(strings.Split(supportedExtensions, ", "), strings.ToLower(tag))
	})
	switch {
	case !slices.Contains(allowed, m.Method):
		status := 501
		if slices.Contains([]string{"REGISTER", "MESSAGE", "SUBSCRIBE", "PUBLISH"}, m.Method) {
			status = 405
		}
		tx.refuse(status, "unsupported method", newField("Allow", strings.Join(allowed, ", ")))
	case !m.URI.IsSIP() && m.URI.Scheme != "tel" && parseEmergencyService(m.URI) == "":
		tx.refuse(416, "unsupported URI scheme")
	case m.URI.Scheme == "sips" && tx.flow.Transport != TLS && m.To.Tag() == "":
		tx.refuse(416, "a sips URI requires TLS")
	case len(unsupported) > 0 && m.Method != "CANCEL":
		tx.refuse(420, "unsupported extension", newField("Unsupported", strings.Join(unsupported, ", ")))
	default:
		return true
	}
	return false
}

func (a *Agent) dispatchRequest(tx *serverTx) {
	switch m := tx.req; {
	case m.Method == "CANCEL":
		a.receiveCancel(tx)
	case m.Method == "REGISTER":
		a.spawn(func() { a.registrar.handleRegister(tx) })
	case m.To.Tag() != "":
		if user := a.dialogs.find(m); user != nil {
			user.deliver(tx)
		} else {
			tx.refuse(481, "unknown dialog")
		}
	case m.Method == "INVITE":
		a.receiveInvite(tx)
	case m.Method == "OPTIONS":
		respondToOptions(tx)
	case m.Method == "REFER":
		tx.refuse(603, "REFER outside a call")
	default:
		tx.refuse(481, "unknown dialog")
	}
}

func respondToOptions(tx *serverTx) {
	tx.respond(200, tx.agent.newContact(tx.flow, &DialogState{}), tx.agent.cfg.newAllow(tx.flow.Peer, tx.agent.isPhoneFlow(tx.flow.findSender())),
		newField("Supported", supportedExtensions), newField("Accept", sdpType))
}

// receiveCancel implements RFC 3261 §9.2.
func (a *Agent) receiveCancel(tx *serverTx) {
	defer tx.fsm.Terminate() // sipgo sends responses to CANCEL outside the state machine
	original := a.transactions.findServer(tx.flow, tx.req, "INVITE")
	if original == nil {
		tx.refuse(481, "unknown transaction")
		return
	}
	tx.tag = original.tag
	tx.respond(200)
	if inv := original.invite.Load(); inv != nil {
		inv.terminate(tx.req)
	}
}

// refuseStatelessly logs a refusal and responds if the message is a request that can get a response.
func (a *Agent) refuseStatelessly(f flow, m *sipmsg.Message, status int, reason string) {
	a.logRefusal(f, m, status, reason)
	if m.Status != 0 || m.Method == "" || m.Method == "ACK" || m.Get("Via") == "" {
		return
	}
	res := sipmsg.NewResponse(m, f.Addr, status, newToken())
	res.Fields = append(res.Fields, newWarning(reason))
	_ = a.transports.send(f, res.Marshal())
}

func (a *Agent) logRefusal(f flow, m *sipmsg.Message, status int, reason string) {
	message := "SIP request refused"
	if status == 400 || status == 505 || status == 513 {
		message = "malformed SIP message refused"
	}
	a.stats.refused.Add(1)
	// Known peers have a budget of their own, so that a scanner cannot hide their refusals.
	a.log.writeInClass(a.guard.isKnown(f.Addr.Addr()), logLevel, message, "source", f.Addr, "transport", f.Transport,
		"method", fmt.Sprintf("%.16s", sipmsg.Printable(m.Method)), "status", status, "reason", reason, "call_id", limitText(m.CallID))
}
