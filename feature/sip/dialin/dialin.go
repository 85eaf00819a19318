// Package dialin is a node's side of the link to SIP gateways: it admits callers to meetings, places
// the calls of hosts, records the gateways' events and forwards their admin API. Start with [Open].
package dialin

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/control/activity"
	"github.com/sotto-edge/sotto/control/adminaccess"
	"github.com/sotto-edge/sotto/control/component"
	"github.com/sotto-edge/sotto/control/usage"
	"github.com/sotto-edge/sotto/feature/cluster/member"
	"github.com/sotto-edge/sotto/feature/sip/phonelink"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/format/phoneline"
	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/auth"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// gatewaySet is the SIP gateways that a node can use.
type gatewaySet interface {
	phonelink.Dialer
	DialIn() phonelink.DialIn
	Gateways() []http.RoundTripper
}

// Config configures [Open].
type Config struct {
	Seed     token.Seed
	Meetings *signaling.Service
	Rooms    *signaling.Rooms
	Tokens   *signaling.Tokens
	Accounts *auth.Accounts   // nil: no identity service
	Users    *issuer.Statuses // likewise
	Routing  *member.Routing  // nil on a single node
	Cluster  *member.Member   // likewise
	HasChild bool             // this node runs a gateway

	Activity    *activity.Log
	Usage       *usage.Recorder
	SendWebhook func(topic, kind string, at time.Time, data any) error
	Log         *slog.Logger
	Metrics     *obs.Metrics

	Dependencies *dependency.Set
}

// Phones connects SIP gateways to the meetings. It implements signaling.Telephony.
type Phones struct {
	component.Parts
	// Token authenticates gateways.
	Token string
	// Admin serves this feature's part of the admin API.
	Admin adminaccess.Handler

	cfg          Config
	hub          *phonelink.Hub
	gateways     gatewaySet // the hub's, and in a cluster those of the other nodes
	trunks       *dependency.Group
	clients      phoneline.Clients // nil without messaging
	emergency    *emergencyRelay   // nil without an identity service
	reportHangup func(signaling.Hangup)
	// lastDatabase is that of the gateway that answered last, which shows that telephones are in use.
	lastDatabase atomic.Pointer[string]
}

// Open serves the gateways' link.
func Open(cfg Config) *Phones {
	p := &Phones{cfg: cfg, Token: phonelink.DeriveToken(cfg.Seed), trunks: cfg.Dependencies.NewGroup()}
	p.hub = phonelink.NewHub(phonelink.HubConfig{Token: p.Token, Resolve: p.resolve, Receive: p.receiveEvent, CheckGateway: checkGatewayVersion, Log: cfg.Log})
	if p.gateways = p.hub; cfg.Routing != nil {
		p.gateways = newClusterGateways(p.hub, cfg.Cluster, cfg.Routing)
		cfg.Cluster.Redundancy.AddCheck(p.checkRedundancy)
	}
	p.reportHangup = newHangupReporter(cfg.Meetings, cfg.Routing)
	p.hub.ServeTransfers(p.gateways)
	if cfg.Users != nil {
		p.hub.ServeUsers(p.checkUsers)
		p.serveEmergencyCalls()
	}
	p.Admin = p.newAdminAPI()
	signaling.SetTelephony(cfg.Meetings, p)
	p.AddRoute(p.hub, phonelink.Pattern)
	p.Findings = p.reportGatewayProblems
	p.Close = func() error { p.hub.Close(); return nil }
	obs.Expose(cfg.Metrics, "sotto_sip_link", func() (phonelink.Stats, error) { return p.hub.Stats(), nil })
	return p
}

// ListConnections returns the links of the gateways that are connected to this node.
func (p *Phones) ListConnections() []phonelink.Connection { return p.hub.ListConnections() }

// HasGateway reports whether a gateway is connected to any node.
func (p *Phones) HasGateway() bool { return len(p.gateways.Gateways()) > 0 }

// resolve issues the ticket of a caller that dials in. It reads only the database, so any node of a
// cluster can answer. The meeting's node checks again when the caller joins.
func (p *Phones) resolve(ctx context.Context, q phonelink.ResolveRequest) (phonelink.Ticket, error) {
	room, err := p.findRoom(ctx, q)
	if q.Room == "" && q.PIN == "" && q.Applications && errors.Is(err, &wire.Error{Code: wire.NotFound}) {
		return p.resolveCallCode(ctx, q.Code)
	} else if err != nil {
		return phonelink.Ticket{}, err
	}
	policy, err := signaling.Encryption{Service: p.cfg.Meetings}.Policy(ctx, room)
	if err != nil {
		return phonelink.Ticket{}, err
	}
	// A PIN crosses the telephone network, so it admits nobody to a meeting with end-to-end encryption.
	pinAdmits := policy.Level == wire.EncryptionOff
	if q.PIN != "" && !pinAdmits {
		proof, err := p.verifyPIN(ctx, room, q.PIN)
		return phonelink.Ticket{Room: room, HostProof: proof}, err
	}
	admission, err := p.cfg.Rooms.Door(ctx, room)
	switch {
	case err != nil:
		return phonelink.Ticket{}, err
	case policy.ZeroTrust:
		return phonelink.Ticket{}, &phonelink.Refusal{Reason: phonelink.ZeroTrust}
	case admission.Locked && pinAdmits && q.PIN == "":
		return phonelink.Ticket{}, &phonelink.Refusal{Reason: phonelink.Locked, Room: room}
	case admission.Locked && q.PIN == "":
		return phonelink.Ticket{}, &phonelink.Refusal{Reason: phonelink.Locked}
	case p.cfg.Accounts != nil && !p.cfg.Accounts.AllowsDialIn():
		return phonelink.Ticket{}, &phonelink.Refusal{Reason: phonelink.Denied, Detail: "the organization does not allow guests"}
	}
	if d, err := (signaling.Encryption{Service: p.cfg.Meetings}).Describe(ctx, room); err == nil && d.ApplicationOnly {
		return phonelink.Ticket{}, &phonelink.Refusal{Reason: phonelink.Denied, Detail: "the room belongs to an application"}
	}
	if q.PIN != "" {
		return p.admitHost(ctx, room, q.PIN)
	}
	guarded, err := signaling.IsGuarded(ctx, p.cfg.Meetings, room) // a transfer calls a telephone with this ticket
	if err != nil {
		return phonelink.Ticket{}, err
	}
	return p.issueTicket(signaling.Call{Room: room, Required: policy.Level == wire.EncryptionRequired, Confirm: guarded})
}

// admitHost issues a ticket that passes the waiting room and the lock, if the PIN is right.
func (p *Phones) admitHost(ctx context.Context, room, pin string) (phonelink.Ticket, error) {
	proof, err := p.verifyPIN(ctx, room, pin)
	if err != nil {
		return phonelink.Ticket{}, err
	}
	ticket, err := p.issueTicket(signaling.Call{Room: room, Admitted: true})
	ticket.HostProof, ticket.Admitted = proof, true
	return ticket, err
}

func (p *Phones) verifyPIN(ctx context.Context, room, pin string) (proof string, err error) {
	switch proof, err = signaling.VerifyHostPIN(ctx, p.cfg.Meetings, room, pin); {
	case errors.Is(err, &wire.Error{Code: wire.Unauthorized}):
		err = &phonelink.Refusal{Reason: phonelink.WrongPIN}
	case errors.Is(err, &wire.Error{Code: wire.RateLimited}):
		err = &phonelink.Refusal{Reason: phonelink.LimitReached}
	case err != nil:
		return "", err
	}
	entry := activity.Entry{Kind: activity.Security, Event: "sip.host-pin", Room: room}
	if err != nil {
		entry.Outcome, entry.Reason = activity.Refused, string(phonelink.ReasonOf(err))
	}
	p.cfg.Activity.Add(entry)
	return proof, err
}

func (p *Phones) findRoom(ctx context.Context, q phonelink.ResolveRequest) (string, error) {
	if q.Room != "" {
		return p.cfg.Rooms.Lookup(ctx, q.Room)
	}
	found, err := p.cfg.Meetings.FindRoom(ctx, wire.FindRequest{Code: q.Code})
	if errors.Is(err, &wire.Error{Code: wire.BadRequest}) {
		err = &phonelink.Refusal{Reason: phonelink.Unknown}
	}
	return found.Room, err
}

func (p *Phones) issueTicket(c signaling.Call) (phonelink.Ticket, error) {
	joinToken, err := signaling.IssueTelephoneToken(p.cfg.Tokens, c)
	if err != nil {
		return phonelink.Ticket{}, err
	}
	c.Authenticated = true
	accountToken, err := signaling.IssueTelephoneToken(p.cfg.Tokens, c)
	return phonelink.Ticket{
		Room: c.Room, Token: joinToken, AccountToken: accountToken, Required: c.Required, Confirm: c.Confirm,
		Application: c.Application.Key.Application, Call: c.Application.Call,
	}, err
}

// DialIn implements signaling.Telephony.
func (p *Phones) DialIn(context.Context) wire.DialIn {
	offered := p.gateways.DialIn()
	d := wire.DialIn{SIPHost: offered.SIPHost, DialOut: offered.DialOut}
	for _, n := range offered.Numbers {
		d.Numbers = append(d.Numbers, wire.DialInNumber(n))
	}
	return d
}

// Dial implements signaling.Telephony.
func (p *Phones) Dial(ctx context.Context, c signaling.Call, ringing func()) wire.CallState {
	listener := c.Listener
	ticket, err := p.issueTicket(c)
	if err == nil {
		err = p.sendDial(ctx, phonelink.DialRequest{
			ID: id.New("d_"), Number: c.Number, Host: c.Host, Account: c.Account, Domain: c.Domain, Ticket: ticket,
			ListenerKey: listener.Key, Audio: listener.Audio,
		}, ringing)
	}
	if refusal, ok := errors.AsType[*phonelink.Refusal](err); ok {
		listener.Cause(refusal.Cause)
	}
	// The reasons of a dial-out have the names of the states.
	switch reason := string(phonelink.ReasonOf(err)); {
	case err == nil:
		return wire.CallAnswered
	case slices.Contains(wire.CallState("").Values(), reason):
		return wire.CallState(reason)
	case ctx.Err() == nil:
		p.cfg.Log.Warn("sip: dial-out failed", "room", c.Room, "err", err)
	}
	return wire.CallFailed
}
