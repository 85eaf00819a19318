package messaging

import (
	"context"
	"net"
	"net/http"

	"github.com/sotto-edge/sotto/control/servicelink"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/feature/messaging/index"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
	"github.com/sotto-edge/sotto/kms/link"
)

// openContentLink serves the links of content processes, and adds its hooks to the configuration of spaces.
func openContentLink(m *Messaging, service *spaces.Config) (*contentlink.Hub, error) {
	authorized, err := servicelink.LoadAuthorizer("messaging.content_token_file", m.cfg.Settings.Messaging.ContentTokenFile, "")
	if err != nil {
		return nil, err
	}
	cfg := contentlink.Config{Database: service.Database, Log: m.cfg.Log, Expected: func() bool { return m.cfg.Services.Demand("content") || authorized != nil }}
	if authorized != nil {
		cfg.Authorized = func(bearer string) bool { return authorized("", bearer) }
	}
	cluster := m.cfg.Cluster
	if cluster != nil {
		cfg.Peers = func() []http.RoundTripper { return listPeerTransports(cluster) }
		cfg.Registry = &contentlink.Registry{Database: service.Database, Node: string(cluster.Links.Self()), ListDown: func() (names []string) {
			for _, n := range cluster.Members.List() {
				if !n.Reachable() {
					names = append(names, string(n.ID))
				}
			}
			return names
		}}
	}
	hub := contentlink.NewHub(cfg)
	if cluster != nil {
		cluster.Links.Handle(contentlink.PeerPattern, hub.PeerHandler())
		cluster.Redundancy.AddCheck(hub.CheckRedundancy)
		m.AddExclusiveTask("content registry", hub.RegisterServices)
	}
	contentlink.HandleApproved(&hub.Core, m.cfg.Approvals)
	index.Register(&hub.Core, service.Database)
	contentlink.HandleTunnel(&hub.Core, contentlink.KMSTunnel, m.relayKMS)
	service.Publishers, service.Observers = append(service.Publishers, hub), append(service.Observers, index.Observe)
	m.Findings = hub.NewHealthCheck(m.cfg.Approvals.Read)
	m.AddRoute(hub, contentlink.Pattern)
	obs.Expose(m.cfg.Metrics, "sotto_messaging_content", func() (contentlink.Stats, error) { return hub.Stats(), nil })
	obs.Expose(m.cfg.Metrics, "sotto_messaging_gateway", hub.SumUnknownInput)
	m.cfg.Services.Attach("content", m.cfg.Pins.ConfineTask(m.cfg.Settings.KMS.Domain, hub.DialChild(datadir.Content(m.cfg.DataDir))))
	return hub, nil
}

func (m *Messaging) relayKMS(ctx context.Context, conn net.Conn) {
	defer conn.Close()
	if kms, err := m.cfg.KMS.Reach(ctx, m.cfg.Settings.KMS.Domain); err == nil {
		_ = link.Pump(ctx, link.Stream(conn), kms) // the process reports a lost connection
	}
}

// UsesContentServices reports whether a content service runs or should run on some node.
func (m *Messaging) UsesContentServices() bool { return m.content.IsInUse() }
