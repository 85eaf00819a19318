package appliance

import (
	"context"
	"net/http"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/doctor"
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

// examineRecorder reports whether the connector on this machine is approved. It returns no line if
// the connector or the KMS does not answer, which other checks report.
func examineRecorder(cfg config.Config, dir string) []doctor.Line {
	if !cfg.Recording.Enabled || !cfg.Recording.Connector {
		return nil
	}
	line := doctor.Line{Status: doctor.OK, Check: "recorder approval", Found: "the KMS certifies the recording connector"}
	remedy, err := recording.CheckApproval(context.Background(), locateConnector(cfg.Recording, dir), dialLocalKMS(cfg.KMS, dir))
	if err != nil {
		return nil
	} else if remedy != "" {
		line.Status, line.Found, line.Do = doctor.Warn, "the recording connector is not approved, so recordings end end-to-end encryption", remedy
	}
	return []doctor.Line{line}
}
