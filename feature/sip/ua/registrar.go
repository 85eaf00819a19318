package ua

import (
	"cmp"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/sipmsg"
)

const (
	minBindingTime     = time.Minute
	maxBindingTime     = time.Hour
	maxBindingsPerUser = 10
	maxContactLength   = 1024

	// adoptionGrace is how long an adopted binding outlasts its expiry. The phone sends its refresh to
	// the lost registrar, and tries another only after Timer F, 32 s (RFC 3261 §17.1.2.2, RFC 3263 §4.3).
	// The rest allows for a second lost address or a delay before the retry.
	adoptionGrace = 70 * time.Second

	// A short binding lasts at least this long for each binding of its source, and for each user. The
	// refreshes then take less than half of the default Limits.Rate and Limits.Transactions.
	bindingTimePerNeighbor = 500 * time.Millisecond
	bindingTimePerUser     = 30 * time.Millisecond
)

// Binding is a contact registered with the registrar.
type Binding struct {
	User      string
	Contact   string
	Peer      Peer
	UserAgent string
	Expires   time.Time // as granted to the phone

	stream     *stream
	grace      time.Duration
	domain     string // of the address of record; empty if the binding is adopted
	domainPort uint16
}

// ValidUntil returns when the binding is removed unless the phone refreshes it.
func (b Binding) ValidUntil() time.Time { return b.Expires.Add(b.grace) }

type binding struct {
	Binding
	address sipmsg.Address
	callID  string
	cseq    uint32
	release func()
}

// Registrar implements RFC 3261 §10.3 for one domain, in memory.
type Registrar struct {
	agent *Agent

	mu    sync.Mutex
	users map[string][]*binding // most recent first
}

// Bindings returns a user's contacts, most recently registered first, or those of all users if
// user is empty.
func (a *Agent) Bindings(user string) []Binding {
	r := &a.registrar
	r.mu.Lock()
	defer r.mu.Unlock()
	var list []Binding
	now := time.Now()
	users := r.users
	if user != "" {
		users = map[string][]*binding{user: r.users[user]}
	}
	for _, bindings := range users {
		for _, b := range bindings {
			if b.ValidUntil().After(now) {
				list = append(list, b.Binding)
			}
		}
	}
	slices.SortStableFunc(list, func(a, b Binding) int { return cmp.Compare(a.User, b.User) })
	return list
}

// Registrar returns the agent's registrar.
func (a *Agent) Registrar() *Registrar { return &a.registrar }

// Adopt adds a contact that was registered with another agent. The phone is then called on a new
// connection. An agent that listens only for TLS ignores contacts without it.
func (r *Registrar) Adopt(b Binding) {
	if b.Peer.Transport != TLS && !r.agent.Addr(b.Peer.Transport).IsValid() {
		return
	}
	// The address at which the phone registered may be another host's.
	if local := r.agent.transports.findLocalAddr(destination{transport: b.Peer.Transport, addr: b.Peer.Addr, local: b.Peer.Local}); local != b.Peer.Local {
		b.Peer.Local = netip.Addr{}
	}
	b.grace = adoptionGrace
	address, err := sipmsg.ParseAddress("<" + b.Contact + ">")
	r.mu.Lock()
	defer r.mu.Unlock()
	known := r.users[b.User]
	if err != nil || len(known) >= maxBindingsPerUser || slices.ContainsFunc(known, func(k *binding) bool { return isSameContact(address, k.address) && !k.Expires.Before(b.Expires) }) {
		return
	}
	r.removeBindings(b.User, func(k *binding) bool { return isSameContact(address, k.address) })
	r.users[b.User] = append(r.users[b.User], &binding{Binding: b, address: address, release: r.retainFlow(flow{Peer: b.Peer}, b.User)})
	slices.SortStableFunc(r.users[b.User], func(x, y *binding) int { return y.Expires.Compare(x.Expires) })
}

// findDomain returns the host and port at which a registered phone can return a call.
func (r *Registrar) findDomain(b *Binding) (host string, port uint16) {
	if b.domain != "" {
		return b.domain, b.domainPort
	}
	peer := b.Peer
	if peer.Local = r.agent.transports.findLocalAddr(destination{transport: peer.Transport, addr: peer.Addr, local: peer.Local}); !peer.Local.IsValid() {
		return "anonymous.invalid", 0
	}
	local := r.agent.transports.localURI(flow{Peer: peer})
	return local.Host, local.Port
}

// Unregister removes a user's contacts, for example after the account was deleted.
func (r *Registrar) Unregister(user string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.removeBindings(user, func(*binding) bool { return true })
}

// UnregisterWithoutTLS removes the contacts that a user has registered over UDP or TCP.
func (r *Registrar) UnregisterWithoutTLS(user string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.removeBindings(user, func(b *binding) bool { return b.Peer.Transport != TLS })
}

// retainFlow gives a flow the limits of a registered phone until release is called.
func (r *Registrar) retainFlow(f flow, user string) (release func()) {
	releasePeer, releasePhone := r.agent.retainPeer(f), r.agent.guard.retainPhone(f.findSender(), user)
	return func() {
		releasePhone()
		releasePeer()
	}
}

// removeBindings deletes the bindings of a user that match. The caller holds mu.
func (r *Registrar) removeBindings(user string, match func(*binding) bool) {
	r.users[user] = slices.DeleteFunc(r.users[user], func(b *binding) bool {
		if !match(b) {
			return false
		}
		b.release()
		return true
	})
	if len(r.users[user]) == 0 {
		delete(r.users, user)
	}
}

// maintainBindings removes expired bindings and keeps the NAT bindings of UDP phones open.
func (r *Registrar) maintainBindings(now time.Time) {
	r.mu.Lock()
	for user := range r.users {
		r.removeBindings(user, func(b *binding) bool { return now.After(b.ValidUntil()) })
	}
	r.mu.Unlock()
	for _, b := range r.agent.Bindings("") {
		if b.Peer.Transport == UDP {
			r.agent.transports.sendKeepalive(flow{Peer: b.Peer})
		}
	}
}

// contactChange adds or refreshes a contact, or removes it if expires is 0.
type contactChange struct {
	address sipmsg.Address
	expires time.Duration
}

func (r *Registrar) handleRegister(tx *serverTx) {
	m := tx.req
	changes, removeAll, ok := parseContactChanges(m)
	if !ok || !m.To.URI.IsSIP() {
		tx.refuse(400, "invalid Contact or address of record")
		return
	}
	user, ok := r.agent.verifier.authenticate(r.agent.ctx, tx, r.agent.cfg.bindAccounts(tx.flow.Peer))
	switch {
	case !ok:
	case user != m.To.URI.User():
		tx.refuse(403, "the address of record belongs to another user")
	case slices.ContainsFunc(changes, func(c contactChange) bool { return c.expires > 0 && c.expires < minBindingTime }):
		tx.refuse(423, "registration interval too brief", newField("Min-Expires", formatSeconds(minBindingTime)))
	default:
		if fields, ok := r.applyChanges(tx, user, changes, removeAll); ok {
			tx.respond(200, append(fields, newField("Date", time.Now().UTC().Format(http.TimeFormat)))...)
		} else {
			tx.refuse(500, "CSeq out of order")
		}
	}
}

func parseContactChanges(m *sipmsg.Message) (changes []contactChange, removeAll, ok bool) {
	parseExpires := func(value string, fallback time.Duration) time.Duration {
		if _, valid := sipmsg.ParseNumber(value); !valid {
			return fallback
		}
		return min(parseSeconds(value), maxBindingTime)
	}
	expires := parseExpires(m.Get("Expires"), maxBindingTime)
	contacts := m.List("Contact")
	if slices.Contains(contacts, "*") {
		return nil, true, len(contacts) == 1 && expires == 0
	}
	for _, value := range contacts {
		address, err := sipmsg.ParseAddress(value)
		if err != nil || !address.URI.IsSIP() || len(value) > maxContactLength {
			return nil, false, false
		}
		changes = append(changes, contactChange{address, parseExpires(address.Params.Get("expires"), expires)})
	}
	return changes, false, len(changes) <= maxBindingsPerUser
}

// isSameContact compares the parts of two contacts that decide where a request goes, or else the
// phone's instance ID (RFC 5626 §4.1), which survives a change of address.
func isSameContact(a, b sipmsg.Address) bool {
	if instance := a.Params.Get("+sip.instance"); instance != "" && instance == b.Params.Get("+sip.instance") {
		return a.Params.Get("reg-id") == b.Params.Get("reg-id")
	}
	return a.URI.User() == b.URI.User() && strings.EqualFold(a.URI.Host, b.URI.Host) && a.URI.Port == b.URI.Port &&
		uriTransport(a.URI) == uriTransport(b.URI)
}

// applyChanges returns the Contact headers of the response. It changes nothing and reports false
// for a request that is older than a binding.
func (r *Registrar) applyChanges(tx *serverTx, user string, changes []contactChange, removeAll bool) ([]sipmsg.Field, bool) {
	m, now := tx.req, time.Now()
	isAffected := func(b *binding) bool {
		return removeAll || slices.ContainsFunc(changes, func(c contactChange) bool { return isSameContact(c.address, b.address) })
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if slices.ContainsFunc(r.users[user], func(b *binding) bool { return isAffected(b) && b.callID == m.CallID && b.cseq >= m.CSeq }) {
		return nil, false
	}
	defer r.agent.guard.retainPhone(tx.flow.findSender(), user)() // a refresh keeps the phone's message budget
	r.removeBindings(user, func(b *binding) bool { return isAffected(b) || now.After(b.ValidUntil()) })
	longest := maxBindingTime
	// RFC 3261 §10.3, step 7. A restart closes connections, and some phones reconnect only to refresh.
	if r.agent.cfg.ShortBindings || tx.flow.Transport != UDP {
		neighbors := r.agent.guard.countUsers(tx.flow.Addr.Addr())
		longest = max(minBindingTime, time.Duration(neighbors)*bindingTimePerNeighbor, time.Duration(len(r.users))*bindingTimePerUser)
	}
	for _, c := range changes {
		if c.expires = min(c.expires, longest); c.expires > 0 {
			r.users[user] = slices.Insert(r.users[user], 0, &binding{
				Binding: Binding{
					User: user, Contact: c.address.URI.String(), Peer: tx.flow.Peer, UserAgent: limitText(m.Get("User-Agent")), Expires: now.Add(c.expires),
					stream: tx.flow.stream, domain: m.To.URI.Host, domainPort: cmp.Or(m.To.URI.Port, m.URI.Port),
				},
				address: c.address, callID: m.CallID, cseq: m.CSeq, release: r.retainFlow(tx.flow, user),
			})
		}
	}
	// The oldest bindings give way, so that a phone that keeps changing its address is not locked out.
	if bindings := r.users[user]; len(bindings) > maxBindingsPerUser {
		oldest := slices.Clone(bindings[maxBindingsPerUser:])
		r.removeBindings(user, func(b *binding) bool { return slices.Contains(oldest, b) })
	}
	var fields []sipmsg.Field
	for _, b := range r.users[user] {
		address := b.address
		address.Params = address.Params.With("expires", formatSeconds(b.ValidUntil().Sub(now)))
		fields = append(fields, newField("Contact", address.String()))
	}
	return fields, true
}
