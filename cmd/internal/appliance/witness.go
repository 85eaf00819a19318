package appliance

import (
	"context"
	"fmt"

	"github.com/sotto-edge/sotto/cmd/internal/daemon"
	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/control/adminaccess"
	inplace "github.com/sotto-edge/sotto/feature/operations/upgrade"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// openWitness opens a witness-only node: the cluster port and the admin API, and nothing else.
func (a *Appliance) openWitness(context.Context) error {
	adminCert, err := daemon.OpenAdminCertificate(a.Settings.Server, a.DataDir, a.Log)
	if err != nil {
		return err
	}
	adminToken, _, err := token.LoadBearer(datadir.AdminToken(a.DataDir))
	if err != nil {
		return err
	}
	if err := a.Cluster.Replicate(nil, nil); err != nil {
		return err
	}
	a.Closers.AddFunc(a.Cluster.Evacuate)
	adminPort, err := hostaddr.ListenTCP(a.Settings.Server.AdminListen)
	if err != nil {
		return fmt.Errorf("server.admin_listen: %w (%s)", err, doctorHint)
	}
	nodes := a.newClusterAdmin(nil)
	handler := admin.New(admin.Config{
		Authorized: adminToken.Matches, Ready: a.checkReady, Metrics: a.Metrics.Handler(), Cluster: nodes, Membership: nodes, Drains: a.Cluster.Drains(),
		Upgrader: inplace.Witness{},
	}, a.Log)
	a.admin = a.ingress.NewAdminServer(adminPort, adminCert, adminaccess.AdmitAdminToken(adminToken, handler))
	a.Group.Go("admin certificate", adminCert.Watch)
	a.Group.Go("reload", run.OnHangup(a.reloadLog))
	a.Group.Go("admin", a.admin.Serve)
	return nil
}

// reloadLog applies the log settings, which are all that a witness can reload.
func (h *Host) reloadLog() {
	cfg, err := h.Options.Reload()
	if err == nil {
		err = h.logs.Set(cfg.Log.Format, cfg.Log.Level)
	}
	if err != nil {
		h.Log.Error("configuration not reloaded", "err", err)
		return
	}
	h.Log.Info("configuration reloaded")
}
