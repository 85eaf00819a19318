package features

import (
	"context"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/feature/identity/identitylink"
	"github.com/sotto-edge/sotto/feature/operations/servicechecks"
	"github.com/sotto-edge/sotto/feature/recording/streamlink"
	"github.com/sotto-edge/sotto/feature/sip/dialin"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/kms/approvals"
	"github.com/sotto-edge/sotto/kms/pilotlink"
	"github.com/sotto-edge/sotto/kms/relay"
)

// serviceChecks adds the health checks of the services that are reached through a link.
type serviceChecks struct {
	settings  config.Config
	monitor   *health.Monitor
	approvals *approvals.Reader // of the primary KMS
}

// watchRemoteServices reports a KMS or an identity service that should dial in and has not.
func (c serviceChecks) watchRemoteServices(kms *relay.Relay, identity *identitylink.Link) {
	fault := health.Fault{
		Kind: health.ServiceNotReady, Grace: health.StartupGrace, Found: "the service runs separately, and is not connected",
		Remedy: "start it on its machine, and read its log; check its --relay and --relay-token-file",
	}
	if kms != nil && c.settings.KMS.RelayTokenFile != "" {
		fault.Subject = "kms"
		c.monitor.AddCheck(health.Interval, newRelayCheck(kms, c.settings.KMS.Domain, fault))
	}
	if identity != nil && c.settings.Identity.RelayTokenFile != "" {
		fault.Subject = "identity"
		c.monitor.AddCheck(health.Interval, newRelayCheck(identity.Relay, identity.Domain, fault))
	}
}

// newRelayCheck returns a check that reports a fault while clients cannot reach a service.
func newRelayCheck(r *relay.Relay, name string, fault health.Fault) health.Check {
	return func(ctx context.Context) []health.Fault {
		conn, err := r.Reach(ctx, name)
		if err != nil {
			return []health.Fault{fault}
		}
		_ = conn.Close() // it was only a check
		return nil
	}
}

func (c serviceChecks) watchConnectors(services supervisor.Descriptors, phones *dialin.Phones, hubs ...*streamlink.Hub) {
	if c.settings.KMS.Domain == "" || c.settings.Identity.Domain == "" {
		return
	}
	servicechecks.WatchConnectors(c.monitor, services, func() (links []servicechecks.ConnectorLink) {
		for _, l := range phones.ListConnections() {
			links = append(links, servicechecks.ConnectorLink{Service: "sip", ID: l.ID, Remote: l.Remote, Transport: l.Admin})
		}
		for _, hub := range hubs {
			for _, l := range hub.ListConnections() {
				links = append(links, servicechecks.ConnectorLink{Service: hub.Service.Name, ID: l.ID, Remote: l.Remote, Transport: l.Transport})
			}
		}
		return links
	}, c.approvals.ReadRevision)
}

// watchKMSReports checks what a KMS on another machine reports.
func watchKMSReports(h *installation, isAuthorized func(domain, token string) bool) {
	remote := h.approvals
	switch h.Settings.KMS.PilotStage {
	case pilotlink.StageGroup:
		remote = approvals.NewReader("")
		h.Rewinds.AddSource("new KMS", remote.ReadRewinds)
		h.Dependencies.AddSource(remote.ReadDependencies)
		h.Health.AddCheck(health.Interval, servicechecks.NewArchivingCheck("new KMS's archives", remote))
		h.Health.AddCheck(health.Interval, servicechecks.NewPilotCheck(h.approvals, remote, false))
	case pilotlink.StageEveryone:
		builtIn := approvals.NewReader(datadir.KMSAccountsSocket(datadir.KMS(h.DataDir)))
		h.Closers.AddFunc(builtIn.Close)
		h.Rewinds.AddSource("built-in KMS", builtIn.ReadRewinds)
		h.Dependencies.AddSource(builtIn.ReadDependencies)
		h.Health.AddCheck(health.Interval, servicechecks.NewArchivingCheck("built-in KMS's archives", builtIn))
		h.Health.AddCheck(health.Interval, servicechecks.NewPilotCheck(builtIn, remote, true))
	}
	h.Mux.Handle(approvals.ReportPattern, remote.AcceptReports(isAuthorized))
	h.Health.AddCheck(health.Interval, servicechecks.NewKMSBackupCheck(remote))
}
