package features

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"path/filepath"

	"github.com/sotto-edge/sotto/cmd/internal/appliance"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/control/servicelink"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/feature/cluster/residency"
	"github.com/sotto-edge/sotto/internal/net/unixsock"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/kms/door"
	"github.com/sotto-edge/sotto/kms/joincheck"
	"github.com/sotto-edge/sotto/kms/link"
	"github.com/sotto-edge/sotto/kms/pilotlink"
	"github.com/sotto-edge/sotto/kms/relay"
)

// newKMSRelay returns the relay that carries clients to the KMS, or nil if there is no KMS.
func newKMSRelay(h *installation, pins *residency.Pins) (*relay.Relay, error) {
	cfg, dir := h.Settings.KMS, h.DataDir
	if cfg.Domain == "" {
		return nil, nil
	}
	authorized, err := servicelink.LoadAuthorizer("kms.relay_token_file", cfg.RelayTokenFile, cfg.Domain)
	switch cfg.PilotStage {
	case pilotlink.StageGroup:
		authorized, err = servicelink.LoadAuthorizer("kms.pilot_token_file", cfg.PilotTokenFile, pilotlink.NameSecondary(cfg.Domain))
	case pilotlink.StageEveryone:
		authorized, err = servicelink.LoadAuthorizer("kms.pilot_token_file", cfg.PilotTokenFile, cfg.Domain)
	}
	if err != nil {
		return nil, err
	}
	if h.isRemoteKMS = authorized; authorized != nil {
		watchKMSReports(h, authorized)
	}
	r := relay.New(relay.Config{Authorized: authorized, Log: h.Log})
	r.Beside(cfg.Domain, pins.ConfineKMS(cfg.Domain, dialLocalKMS(cfg, dir)))
	if cfg.PilotStage == pilotlink.StageEveryone {
		r.Beside(pilotlink.NameSecondary(cfg.Domain), pins.ConfineKMS(cfg.Domain, door.Dial(datadir.KMSSocket(datadir.KMS(dir)))))
	}
	return r, nil
}

// attachPilotKMS watches the connection of the new KMS, and during the pilot joins the child KMS to it.
func attachPilotKMS(h *appliance.Host, kms *relay.Relay, services *supervisor.Set) {
	name := h.Settings.KMS.Domain
	reach := func(ctx context.Context) (link.Conn, error) { return kms.Reach(ctx, name) }
	switch h.Settings.KMS.PilotStage {
	case "":
		return
	case pilotlink.StageGroup:
		name = pilotlink.NameSecondary(name)
		services.Attach("kms", func(ctx context.Context) error {
			return pilotlink.OfferConnections(ctx, pilotlink.LocateSocket(datadir.KMS(h.DataDir)), reach)
		})
	}
	h.Health.AddCheck(health.Interval, newRelayCheck(kms, name, health.Fault{
		Kind: health.ServiceNotReady, Subject: "pilot-kms", Found: "the new KMS is not connected",
		Remedy: "start it with --primary-roots if kms.pilot_stage is group, or with --secondary-roots if it is everyone",
	}))
}

// answerJoinChecks serves both KMSes of a pilot, because each follows the groups of its own spaces.
func answerJoinChecks(h *installation, responder joincheck.Responder) {
	if h.isRemoteKMS != nil {
		h.Mux.Handle(joincheck.Pattern, responder.ServeRemote(h.isRemoteKMS))
	}
	local := h.Settings.KMS
	local.PilotStage = ""
	if socket := locateKMSAccounts(local, h.DataDir); socket != "" {
		h.Group.Go("join checks", responder.ServeLocal(socket, h.Log))
	}
}

func dialLocalKMS(cfg config.KMS, dir string) relay.Dial {
	if cfg.PilotStage == pilotlink.StageEveryone { // the child KMS is the secondary
		return func(context.Context) (link.Conn, error) { return nil, errors.New("the new KMS is not connected") }
	}
	return door.Dial(cmp.Or(cfg.Socket, datadir.KMSSocket(datadir.KMS(dir))))
}

// locateKMSAccounts returns the accounts socket of the KMS that clients reach, or "" if that is not local.
func locateKMSAccounts(cfg config.KMS, dir string) string {
	if cfg.Domain == "" || cfg.RelayTokenFile != "" || cfg.PilotStage == pilotlink.StageEveryone {
		return ""
	}
	return datadir.KMSAccountsSocket(filepath.Dir(cmp.Or(cfg.Socket, datadir.KMSSocket(datadir.KMS(dir)))))
}

// kmsAdminProxy returns the admin API's proxy to the KMS, or nil if there is no local KMS.
func kmsAdminProxy(cfg config.KMS, dir string) http.Handler {
	socket := locateKMSAccounts(cfg, dir)
	if socket == "" {
		return nil
	}
	return servicelink.NewAdminProxy("key", unixsock.Transport(socket))
}
