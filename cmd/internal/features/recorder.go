package features

import (
	"context"
	"net/http"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/control/servicelink"
	"github.com/sotto-edge/sotto/feature/cluster/member"
	"github.com/sotto-edge/sotto/feature/recording"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
	"github.com/sotto-edge/sotto/signaling"
)

// openRecordingConnector connects recordings and their videos to the connectors of this node and of
// its cluster. It returns nil if the connector is turned off.
func openRecordingConnector(a *installation, node recording.Node) (signaling.Connector, error) {
	settings := a.Settings.Recording
	if !settings.Connector {
		return nil, nil
	}
	authorized, err := servicelink.LoadAuthorizer("recording.connector_token_file", settings.ConnectorTokenFile, "")
	if err != nil {
		return nil, err
	}
	cfg := recording.HubConfig{Socket: locateConnector(settings, a.DataDir), Connected: func() { a.library.Intake.Wake() }, Log: a.Log}
	if authorized != nil {
		cfg.Authorized = func(bearer string) bool { return authorized("", bearer) }
	}
	if a.Routing != nil {
		cfg.Peers = func() (peers []http.RoundTripper) {
			for _, peer := range a.Routing.ListConnected() {
				if n, _ := a.Routing.Members.Get(peer); a.Pins.AllowsConnector(n) {
					peers = append(peers, member.NewPeerTransport(a.Cluster, peer))
				}
			}
			return peers
		}
	}
	hub := recording.NewHub(cfg)
	a.Closers.AddFunc(hub.Close)
	a.Mux.Handle("GET "+recording.LinkPath, hub)
	if a.Routing != nil {
		a.Routing.Links.Handle(recording.PeerPrefix, hub.PeerHandler())
		if settings.Enabled && a.kms != nil {
			a.Cluster.Redundancy.AddCheck(recording.NewRedundancyCheck(hub, node.DialKMS))
		}
	}
	if settings.Enabled {
		list := func(ctx context.Context) []health.Connector { return hub.ListProbes(ctx, node.DialKMS) }
		a.Health.AddCheck(health.Interval, health.NewConnectorCheck(list, a.approvals.ReadRevision))
		if !a.Services.Descriptors().Runs("recorder") {
			a.Health.AddCheck(health.Interval, hub.CheckPresence)
		}
	}
	obs.Expose(a.Metrics, "sotto_recording_connector", func() (recording.Stats, error) { return hub.Stats(), nil })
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
