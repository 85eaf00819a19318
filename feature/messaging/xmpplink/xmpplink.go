// Package xmpplink is the appliance's side of the XMPP gateway (docs/operate/xmpp.md). It stores the outbox and
// users' settings for their contacts, and handles no plaintext.
//
// Call [New] before spaces.New, and then [Link.Register].
package xmpplink

import (
	"context"
	"embed"
	"fmt"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/api"
	"github.com/sotto-edge/sotto/feature/messaging/contacts"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/feature/messaging/hub"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/format/xmppaddr"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

//go:embed migrations
var migrations embed.FS

// Domain holds the tables of this package. Its queries also read those of spaces and of their feeds.
var Domain = store.NewDomain("messaging_xmpp", migrations)

const (
	statusKey      = "xmpp/gateway"
	statusLifetime = 15 * time.Second
	stalledAfter   = 5 * time.Minute
)

// Config configures a Link.
type Config struct {
	Organization string // that the gateway serves
	Database     spaces.Database
	Hub          *hub.Hub
	Contacts     contacts.Checker
	// CanMessage reports whether an account is active and may use messaging.
	CanMessage func(ctx context.Context, account string) (bool, error)
}

// Stats counts on the node to which the active gateway is connected.
type Stats struct {
	Sent        int64 `metric:"sent_total" help:"Messages and corrections that the XMPP server has accepted."`
	Received    int64 `metric:"received_total" help:"Messages, corrections and delivery failures that the XMPP gateway has stored."`
	Refused     int64 `metric:"refused_total" help:"Stanzas that the XMPP gateway has refused."`
	Undelivered int64 `metric:"undelivered_total" help:"Messages of users that did not reach their XMPP contact."`
}

// Link serves the gateway and the users of one node.
type Link struct {
	cfg     Config
	outbox  outbox
	roster  roster
	notices spaces.Messages

	received, refused, undelivered atomic.Int64
}

// New adds the hooks of a Link to the configuration of spaces, which must be otherwise complete.
func New(cfg Config, service *spaces.Config) *Link {
	checkOthers := service.CheckWrite
	service.CheckWrite = func(tx *store.Tx, space wire.Space, actor string) error {
		if xmppaddr.IsContact(space.Peer) {
			if err := cfg.checkSender(tx, Pair{actor, space.Peer}); err != nil {
				return err
			}
		}
		return checkOthers(tx, space, actor)
	}
	service.Observers = append(service.Observers, queueMessage)
	unchecked := *service
	unchecked.CheckWrite = nil
	return &Link{cfg: cfg, outbox: outbox{database: cfg.Database}, roster: roster{cfg}, notices: spaces.New(unchecked).Messages}
}

// Register adds the gateway's procedures and the users' operations.
func (l *Link) Register(core *contentlink.Router, server *api.Server, service *spaces.Service) {
	c := conversations{l.cfg, service, l.notices, &l.received}
	ReportStatus.Handle(core, l.recordStatus)
	FindConversation.Handle(core, c.findConversation)
	CreateConversation.Handle(core, c.createConversation)
	FindMessage.Handle(core, contentlink.View(l.cfg.Database, findMessage))
	PostMessage.Handle(core, c.postMessage)
	ListOutgoing.Handle(core, contentlink.View(l.cfg.Database, listOutgoing))
	FinishOutgoing.Handle(core, l.outbox.finishMessage)
	RequestPresence.Handle(core, l.roster.recordRequest)
	ExchangePresence.Handle(core, l.roster.exchangePresence)
	l.roster.registerOperations(server)
	api.Register(server, api.Operation("get-xmpp-gateway", http.MethodGet, "/xmpp", "Get the domains and the state of the XMPP gateway"),
		func(ctx context.Context, actor string, _ *struct{}) (*api.Body[wire.XMPPGateway], error) {
			return api.Reply(l.describeGateway(ctx, actor))
		})
}

// Stats returns the counters.
func (l *Link) Stats() (Stats, error) {
	return Stats{l.outbox.sent.Load(), l.received.Load(), l.refused.Load(), l.undelivered.Load()}, nil
}

// ReportPresence sends a user the presence of the contacts among the accounts that it starts to watch.
func (l *Link) ReportPresence(ctx context.Context, user string, watched []string) error {
	return l.roster.reportPresence(ctx, user, watched)
}

func readStatus(tx *store.Tx, _ struct{}) (status Status, err error) {
	_, err = sharedstate.Get(tx, statusKey, time.Now(), &status)
	return status, err
}

func (l *Link) recordStatus(ctx context.Context, status Status) (obstacle string, err error) {
	l.refused.Add(max(0, status.Refused))
	l.undelivered.Add(max(0, status.Undelivered))
	err = l.cfg.Database.Update(ctx, func(tx *store.Tx) error {
		var stalled int
		if err := tx.One(countStalled, []any{store.Micros(time.Now().Add(-stalledAfter))}, &stalled); err != nil {
			return err
		} else if stalled > 0 {
			obstacle = fmt.Sprintf("%d messages have waited for over %v; check the gateway's log and the DLP providers", stalled, stalledAfter)
		}
		if err := l.cfg.Contacts.CheckOrganizations(tx, l.cfg.Organization, xmppaddr.Organization); contentlink.HasCode(err, wire.CodeForbidden) {
			obstacle = "the messaging policy does not allow external communication with " + xmppaddr.Organization
		} else if err != nil {
			return err
		}
		return sharedstate.Put(tx, statusKey, status, time.Now().Add(statusLifetime))
	})
	if err == nil && !status.Connected {
		err = l.roster.clearPresence(ctx)
	}
	return obstacle, err
}

func (l *Link) describeGateway(ctx context.Context, actor string) (out wire.XMPPGateway, err error) {
	status, err := contentlink.View(l.cfg.Database, readStatus)(ctx, struct{}{})
	if err != nil || status.Domain == "" || wire.DomainOf(actor) != l.cfg.Organization || wire.IsBot(actor) {
		return out, err
	}
	return wire.XMPPGateway{Domain: status.Domain, MailDomain: status.MailDomain, Domains: status.Allowed, Connected: status.Connected}, nil
}
