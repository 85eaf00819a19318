// Package messaging serves end-to-end encrypted spaces on a node. It connects the parts in its
// subpackages: the API, files, push notifications, bots, federation, retention and compliance. Start
// with [Open].
package messaging

import (
	"context"
	"log/slog"
	"net/http"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/control/activity"
	"github.com/sotto-edge/sotto/control/adminaccess"
	"github.com/sotto-edge/sotto/control/component"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/control/usage"
	"github.com/sotto-edge/sotto/feature/cluster/member"
	"github.com/sotto-edge/sotto/feature/cluster/residency"
	"github.com/sotto-edge/sotto/feature/messaging/api"
	"github.com/sotto-edge/sotto/feature/messaging/calls"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/feature/messaging/federation"
	"github.com/sotto-edge/sotto/feature/messaging/files"
	"github.com/sotto-edge/sotto/feature/messaging/hub"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/feature/messaging/status"
	"github.com/sotto-edge/sotto/internal/auth/dpop"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/format/phoneline"
	"github.com/sotto-edge/sotto/internal/format/xmppaddr"
	"github.com/sotto-edge/sotto/internal/storage/localcopy"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
	"github.com/sotto-edge/sotto/kms/approvals"
	"github.com/sotto-edge/sotto/kms/joincheck"
	"github.com/sotto-edge/sotto/kms/relay"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/signaling"
)

// Config configures [Open].
type Config struct {
	Settings config.Config
	DataDir  string
	Seed     token.Seed
	Store    *store.Store
	Database *store.Monitor
	Grants   Grants
	Copies   *localcopy.Dir // nil unless the site is autonomous

	// Accounts follows the identity service, and IdentityClient sends requests to it.
	Accounts       *issuer.Follower
	IdentityClient *http.Client
	Replays        dpop.Cluster // nil on a single node
	// OnSignOut registers a function that is called for each device that signs out.
	OnSignOut func(func(device string))
	// OnAccountChange does the same for each account whose name, roles or state change.
	OnAccountChange func(func(user string))
	KMS             *relay.Relay
	Approvals       *approvals.Reader
	Pins            *residency.Pins
	// Services runs the content process.
	Services *supervisor.Set
	Cluster  *member.Member // nil on a single node
	// Public serves the HTTPS port, part of which the API gateway reaches through its tunnel.
	Public http.Handler
	Lines  phoneline.PassIssuer
	// URL and Certificate are those of the HTTPS port.
	URL         string
	Certificate *tlscert.Source

	Activity    *activity.Log
	Usage       *usage.Recorder
	SendWebhook func(topic, kind string, at time.Time, data any) error
	Log         *slog.Logger
	Metrics     *obs.Metrics

	Dependencies *dependency.Set
}

// Messaging holds the components that serve spaces.
type Messaging struct {
	component.Parts
	// Admin serves this feature's part of the admin API.
	Admin adminaccess.Handler
	// Colleagues serves scheduled meetings.
	Colleagues Colleagues
	// RoomSpaces serves the rooms that belong to spaces.
	RoomSpaces signaling.Spaces
	// PhoneClients serves the SIP gateways.
	PhoneClients phoneline.Clients
	// ListRefusedJoiners serves the KMS.
	ListRefusedJoiners joincheck.Responder
	// Calls serves the library of recordings.
	Calls *calls.Service

	cfg      Config
	hub      *hub.Hub
	server   *api.Server
	files    *files.Service
	policy   *policy
	accounts *accounts
	content  *contentlink.Hub
}

// Open builds the messaging API. Call it before the services and cfg.Accounts are started.
func Open(cfg Config) (_ *Messaging, err error) {
	m := &Messaging{cfg: cfg, hub: hub.New(), accounts: newAccounts(cfg)}
	m.AddTask("messaging resync", store.FollowEpochs(cfg.Store, m.hub.Resync))
	service := spaces.Config{Database: cfg.Database, Publishers: []spaces.Publisher{m.hub, usageCounter{cfg.Usage}}}
	service.Quotas = spaces.NewQuotas(cfg.Settings.Messaging.SpacesPerDay, cfg.Settings.Messaging.InvitationsPerDay)
	service.IsPresent, service.BotOwners = m.hub.IsPresent, m.accounts.directory
	service.Observers = append(service.Observers, calls.ProtectCards(time.Now))
	m.policy = newPolicy(m, &service)
	m.Admin, m.Colleagues = m.policy.admin, Colleagues{m.policy.groups, m.policy.learner, m.hub}
	if m.content, err = openContentLink(m, &service); err != nil {
		return nil, err
	}
	if m.files, err = openFiles(m, &service); err != nil {
		return nil, err
	}
	peers, err := openFederation(m, &service)
	if err != nil {
		return nil, err
	}
	m.RoomSpaces = newRoomSpaces(m, peers)
	notifications, err := openPush(m, &service)
	if err != nil {
		return nil, err
	}
	journal := openJournal(m, &service)
	hooks, err := openUserWebhooks(m, &service)
	if err != nil {
		return nil, err
	}
	statuses := status.Service{Database: cfg.Database, Publish: m.hub.PublishStatus}
	m.policy.eraser.Hooks = append(m.policy.eraser.Hooks, status.Forget)
	xmpp := openXMPPLink(m, &service)
	operations := spaces.New(service)
	m.accounts.learner = m.policy.learner
	m.accounts.start(m, operations.Spaces, peers)
	server := api.Config{
		GuardMembers: m.accounts.guardMembers,
		ListStatuses: statuses.List,
		Service:      operations, Hub: m.hub, WritesPerSecond: cfg.Settings.Messaging.WritesPerSecond, Log: cfg.Log,
		Authenticator: groupRecorder{newAuthenticator(cfg.Settings, cfg.Accounts, cfg.Replays), m.policy.groups, &issuer.GroupResolver{Follower: cfg.Accounts}},
	}
	server.ReportPresence = xmpp.ReportPresence
	server.ReadRetentionDays = m.readRetentionDays
	server.AttachRetention = m.policy.periods.Attach
	if peers != nil {
		server.Federation = peers
	}
	m.server = api.New(server)
	cfg.OnSignOut(m.server.NoteSignOut)
	followNames(m, operations.Members)
	m.content.Register(m.server)
	hooks.Register(m.server)
	xmpp.Register(&m.content.Core, m.server, operations)
	statuses.Register(m.server)
	m.Colleagues.registerPhotos(m.server, cfg.Accounts)
	registerBots(m, operations.Members)
	if err := openInbound(m, operations.Messages); err != nil {
		return nil, err
	}
	registerOpenSpaces(m, operations.Spaces)
	registerRoles(m, operations)
	registerFollowedGroups(m, operations.Spaces)
	m.policy.start(m, operations, m.server)
	m.files.Register(m.server)
	if notifications != nil {
		notifications.Register(m.server)
	}
	registerCalls(m, operations, service.Publishers, notifications, peers)
	registerWhiteboards(m, operations.Rules, service.Publishers)
	registerCompliance(m, operations.Spaces, journal)
	m.AddRoute(m.server, wire.BasePath+"/")
	if peers != nil {
		m.AddRoute(peers.Handler(m.server, operations.Members), federation.BasePath+"/")
	}
	if cfg.Cluster != nil {
		forwardEvents(m, m.hub)
		forwardRequests(m)
	}
	obs.Expose(cfg.Metrics, "sotto_messaging", func() (api.Stats, error) { return m.server.Stats(), nil })
	obs.Expose(cfg.Metrics, "sotto_messaging_events", func() (hub.Stats, error) { return m.hub.Stats(), nil })
	obs.Expose(cfg.Metrics, "sotto_messaging_quota", func() (spaces.QuotaStats, error) { return service.Quotas.Stats(), nil })
	// Not in Close: clients should reconnect to another node while this one still moves its meetings.
	m.AddTask("messaging", func(ctx context.Context) error {
		<-ctx.Done()
		m.server.Close()
		m.content.Close()
		return nil
	})
	return m, nil
}

// usageCounter counts messages and their senders for the usage reports.
type usageCounter struct{ *usage.Recorder }

// Publish implements spaces.Publisher.
func (u usageCounter) Publish(_ []string, event wire.Event) {
	if event.Appended && event.Message.Kind == wire.Text {
		account, _, _ := strings.Cut(event.Message.Sender, "@")
		u.Add(usage.Messages, event.Message.Created, 1)
		if !kmswire.IsSource(account) && !xmppaddr.IsContact(event.Message.Sender) {
			u.MarkActive(account, event.Message.Created)
		}
	}
}

// AddEraser adds a step to the erasure of an account. Call it before the node serves.
func (m *Messaging) AddEraser(erase func(tx *store.Tx, account string) error) {
	m.policy.eraser.Hooks = append(m.policy.eraser.Hooks, erase)
}
