package ua

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"time"
)

var errPending = errors.New("ua: not implemented")

// Agent is a SIP user agent with its listeners.
type Agent struct{}

// Listen opens the listeners and starts the agent.
func Listen(cfg Config) (*Agent, error) { return nil, errPending }

// Addr returns the address of a transport's listener, or the zero value if there is none.
func (a *Agent) Addr(t Transport) netip.AddrPort { return netip.AddrPort{} }

// Penalize counts an offense, such as a wrong meeting code, against an untrusted source. After
// Limits.Penalties offenses the source is blocked; its established calls continue.
func (a *Agent) Penalize(source netip.Addr) {}

// Stats returns the current counters.
func (a *Agent) Stats() Stats { return Stats{} }

// Close stops the agent and waits for the handlers. Remaining calls end without a BYE, so that
// another agent can resume them; call Hangup first to release them.
func (a *Agent) Close() error { return nil }

// Algorithm is a digest algorithm (RFC 8760).
type Algorithm string

// The digest algorithms of challenges.
const (
	SHA256 Algorithm = "SHA-256"
	MD5    Algorithm = "MD5"
)

// Account holds the secret of a peer that authenticates to this agent.
type Account struct {
	Password  string
	Algorithm Algorithm // the default is SHA256
}

// AccountLookup returns the account of a user name.
type AccountLookup func(ctx context.Context, username string) (Account, bool)

// Credentials authenticate this agent to a server.
type Credentials struct{ Username, Password string }

// Invite is an incoming call that has no final response yet.
type Invite struct {
	Peer      Peer
	CallID    string
	Target    Identity // the Request-URI
	From, To  Identity
	Asserted  Identity // P-Asserted-Identity (RFC 3325); meaningful only from a trunk
	Diversion Identity // the most recent Diversion, else P-Called-Party-ID
	Private   bool     // the caller asked to withhold its identity (RFC 3323)
	UserAgent string
	Offer     []byte // nil in an offerless INVITE
}

// Context is canceled when the caller cancels the INVITE or the agent closes.
func (inv *Invite) Context() context.Context { return context.Background() }

// Header returns the first value of a header.
func (inv *Invite) Header(name string) string { return "" }

// HasCredentials reports whether the INVITE carries digest credentials for the agent's realm.
func (inv *Invite) HasCredentials() bool { return false }

// Authenticate verifies the INVITE's digest credentials. If ok is false, it has sent the final
// response (a challenge, or 403 with a penalty) and the handler should return.
func (inv *Invite) Authenticate(lookup AccountLookup) (username string, ok bool) { return "", false }

// Rejection is a final response other than 2xx.
type Rejection struct {
	Status     int
	Text       string // sent in the Reason header; optional
	Cause      int    // Q.850 cause; optional
	RetryAfter time.Duration
}

// Reject refuses the call. The caller of Reject logs the reason.
func (inv *Invite) Reject(r Rejection) {}

// Ring sends 180 Ringing. If the caller requires reliable provisional responses, it waits for PRACK.
func (inv *Invite) Ring() error { return errPending }

// Answer sends 200 OK and returns without waiting for the ACK. For an offerless INVITE,
// media.Accept runs when the ACK arrives. If media refuses the offer, Answer responds with 488.
func (inv *Invite) Answer(media Negotiator) (*Call, error) { return nil, errPending }

// ErrCanceled is returned by Ring and Answer if the caller has canceled the INVITE.
var ErrCanceled = errors.New("ua: the caller canceled the call")

// ErrEnded is returned by the methods of a call that has ended.
var ErrEnded = errors.New("ua: the call has ended")

// StatusError is a final response other than 2xx. A timeout counts as 408 and a transport or DNS
// failure as 503 (RFC 3261 §8.1.3.1); Err is set in these cases.
type StatusError struct {
	Status int
	Phrase string
	Cause  int // Q.850 cause of the Reason header, or 0
	Err    error
}

func (e *StatusError) Error() string { return fmt.Sprintf("ua: %d %s", e.Status, e.Phrase) }

// Call is an established dialog.
type Call struct{}

// CallID returns the SIP Call-ID.
func (c *Call) CallID() string { return "" }

// Peer returns the current signaling peer.
func (c *Call) Peer() Peer { return Peer{} }

// UserAgent returns the peer's User-Agent or Server header.
func (c *Call) UserAgent() string { return "" }

// Digits delivers the keys sent by INFO: '0'-'9', '*', '#' and 'A'-'D'.
func (c *Call) Digits() <-chan byte { return nil }

// Referrals delivers the peer's transfer requests. Until it is first called, REFER gets 603.
func (c *Call) Referrals() <-chan *Referral { return nil }

// Changed signals that State has changed.
func (c *Call) Changed() <-chan struct{} { return nil }

// State returns what another agent needs to resume the call.
func (c *Call) State() DialogState { return DialogState{} }

// Reinvite sends a new offer from the call's Negotiator.
func (c *Call) Reinvite(ctx context.Context) error { return errPending }

// Transfer asks the peer to call target instead (RFC 3515) and waits for the outcome. After a
// success the caller of Transfer hangs up.
func (c *Call) Transfer(ctx context.Context, target string) error { return errPending }

// Hangup ends the call at once, sends BYE with a Q.850 cause (16 is normal clearing) and waits
// for the response until ctx is done. Retransmission continues in the background.
func (c *Call) Hangup(ctx context.Context, cause int, text string) {}

// Abandon ends the call without a BYE, after another agent has resumed it.
func (c *Call) Abandon() {}

// Done is closed when the call has ended.
func (c *Call) Done() <-chan struct{} { return nil }

// End reports how the call ended. It is valid once Done is closed.
func (c *Call) End() End { return End{} }

// End describes the end of a call.
type End struct {
	Remote bool // the peer sent BYE
	Cause  int  // Q.850 cause
	Text   string
}

// Referral is a request to transfer a call (RFC 3515). Call Accept or Decline within ten seconds.
type Referral struct {
	Target Identity
}

// Decline refuses the transfer with 603.
func (r *Referral) Decline() {}

// Accept responds with 202. Call Finish afterwards.
func (r *Referral) Accept() {}

// Finish reports the SIP status of the call to the target.
func (r *Referral) Finish(status int) {}

// DialogState is the state of a call's dialog. It marshals to JSON and holds no secrets.
type DialogState struct {
	CallID string `json:"callId"`
}

// Resume takes over a call from another agent by re-INVITE.
func (a *Agent) Resume(ctx context.Context, state DialogState, auth Credentials, media MediaFunc) (*Call, error) {
	return nil, errPending
}

// MediaFunc returns the Negotiator for a session with a peer. It is called once for each
// destination tried, and may return the same Negotiator.
type MediaFunc func(Peer) (Negotiator, error)

// DialOptions describes an outgoing call.
type DialOptions struct {
	// URI is the callee, such as "sip:+15550100@carrier.example;transport=tls".
	URI string
	// Proxy is the URI of an outbound proxy; optional.
	Proxy string
	// Binding, if set, calls a registered phone over the path of its registration instead of URI.
	Binding *Binding
	// From uses Name, User and Host; the default host is that of the callee.
	From    Identity
	Auth    Credentials
	Headers []Header
	Media   MediaFunc
	// Progress receives provisional responses above 100, and whether early media has begun.
	Progress func(status int, earlyMedia bool)
}

// Dial places a call and waits for the answer, trying each destination of the next hop in turn
// (RFC 3263 §4.3). Canceling ctx sends CANCEL. A refusal is a *StatusError.
func (a *Agent) Dial(ctx context.Context, opts DialOptions) (*Call, error) { return nil, errPending }

// RegisterOptions describes a registration with a carrier.
type RegisterOptions struct {
	Registrar string // such as "sip:carrier.example;transport=tls"
	Proxy     string // optional
	User      string // user part of the address of record and of the Contact
	Auth      Credentials
	Expires   time.Duration // the default is one hour
	// Report receives the outcome of each attempt: the server that accepted it, or an error.
	Report func(Peer, error)
}

// Register keeps a registration alive until ctx is done, then removes it. It returns early only
// for invalid options.
func (a *Agent) Register(ctx context.Context, opts RegisterOptions) error { return errPending }

// Ping sends OPTIONS. Any final response other than 408 and 503 counts as success.
func (a *Agent) Ping(ctx context.Context, uri string) (Peer, error) { return Peer{}, errPending }

// Monitor pings a URI at an interval until ctx is done. It reports the first result and each
// change; a peer that was up is down after three consecutive failures.
func (a *Agent) Monitor(ctx context.Context, uri string, interval time.Duration, report func(up bool, err error)) {
}

// Resolve returns the addresses of a SIP URI in the order in which Dial tries them.
func (a *Agent) Resolve(ctx context.Context, uri string) ([]netip.AddrPort, error) {
	return nil, errPending
}

// Binding is a contact registered with the registrar.
type Binding struct {
	User      string
	Contact   string
	Peer      Peer
	UserAgent string
	Expires   time.Time
}

// Bindings returns a user's contacts, most recently registered first, or those of all users if
// user is empty.
func (a *Agent) Bindings(user string) []Binding { return nil }

// Unregister removes a user's contacts, for example after the account was deleted.
func (a *Agent) Unregister(user string) {}
