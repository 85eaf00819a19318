package appliance

import (
	"context"
	"net/http"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/control/health"
	"github.com/sotto-edge/sotto/internal/control/servicelink"
	"github.com/sotto-edge/sotto/internal/datadir"
	"github.com/sotto-edge/sotto/internal/feature/cluster/member"
	"github.com/sotto-edge/sotto/internal/feature/recording"
	"github.com/sotto-edge/sotto/internal/obs"
	"github.com/sotto-edge/sotto/signaling"
)

// openRecordingConnector connects recordings and their videos to the connectors of this node and of
// its cluster. It returns nil if the connector is turned off.
func openRecordingConnector(a *appliance, node recording.Node) (signaling.Connector, error) {
	settings := a.cfg.Recording
	if !settings.Connector {
		return nil, nil
	}
	authorized, err := servicelink.LoadAuthorizer("recording.connector_token_file", settings.ConnectorTokenFile, "")
	if err != nil {
		return nil, err
	}
	cfg := recording.HubConfig{Socket: locateConnector(settings, a.dir), Connected: func() { a.library.Intake.Wake() }}
	if authorized != nil {
		cfg.Authorized = func(bearer string) bool { return authorized("", bearer) }
	}
	if a.routing != nil {
		cfg.Peers = func() (peers []http.RoundTripper) {
			for _, peer := range a.routing.ListConnected() {
				if n, _ := a.routing.Members.Get(peer); a.core.pins.AllowsConnector(n) {
					peers = append(peers, member.NewPeerTransport(a.cluster, peer))
				}
			}
			return peers
		}
	}
	hub := recording.NewHub(cfg)
	a.closers.AddFunc(hub.Close)
	a.mux.Handle("GET "+recording.LinkPath, hub)
	if a.routing != nil {
		a.routing.Links.Handle(recording.PeerPrefix, hub.PeerHandler())
		if settings.Enabled && a.kms != nil {
			a.cluster.Redundancy.AddCheck(recording.NewRedundancyCheck(hub, node.DialKMS))
		}
	}
	if settings.Enabled {
		list := func(ctx context.Context) []health.Connector { return hub.ListProbes(ctx, node.DialKMS) }
		a.health.AddCheck(health.Interval, health.NewConnectorCheck(list, a.approvals.ReadRevision))
		if !a.services.Descriptors().Runs("recorder") {
			a.health.AddCheck(health.Interval, hub.CheckPresence)
		}
	}
	obs.Expose(a.metrics, "sotto_recording_connector", func() (recording.Stats, error) { return hub.Stats(), nil })
	a.renderer = recording.Renderer{Hub: hub, DialKMS: node.DialKMS}
	return recording.Client{Hub: hub, Node: node, Catalog: func() recording.Catalog { return a.library.Intake }}, nil
}

// locateConnector returns the socket of the connector on this machine, or "" if there is none.
func locateConnector(settings config.Recording, dir string) string {
	if settings.ConnectorSocket != "" || settings.ConnectorTokenFile != "" {
		return settings.ConnectorSocket
	}
	return datadir.RecorderSocket(datadir.Recorder(dir))
}
