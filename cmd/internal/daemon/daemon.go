// Package daemon has what the appliance and the TURN relay share as server processes: their options, the
// limits and certificates of their HTTP listeners, and the format of their output.
package daemon

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/edition"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/internal/net/httpserver"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/system/sdnotify"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
)

// drainTimeout is how long a stopping server waits for active requests.
const drainTimeout = 2 * time.Second

// Options is what the command line gives a server.
type Options struct {
	Edition edition.Edition
	Config  config.Config
	DataDir string
	Version string
	// ConfigFile is the path from which Config was read; empty: none.
	ConfigFile string
	// Reload reads the configuration again after SIGHUP.
	Reload func() (config.Config, error)
	// Base returns the last valid configuration that was read, without the settings of the console.
	Base func() *config.Report
	// Stdout receives the start-up banner, Stderr the log.
	Stdout, Stderr io.Writer
}

// GetCertFiles returns the configured files of the HTTPS certificate.
func GetCertFiles(t config.TLS) tlscert.Files { return tlscert.Files{Cert: t.CertFile, Key: t.KeyFile} }

// ApplyLive reloads the certificate and the settings of the log. The configuration is valid, so only the
// certificate can fail, and then nothing changes.
func ApplyLive(cfg config.Live, cert *tlscert.Source, logs *obs.LogControl) error {
	if err := cert.Reload(GetCertFiles(cfg.TLS)); err != nil {
		return err
	}
	return logs.Set(cfg.Log.Format, cfg.Log.Level)
}

// CloseServer waits for the active requests of a server, which may be nil.
func CloseServer(s *httpserver.Server) error {
	if s == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), drainTimeout)
	defer cancel()
	return s.Close(ctx)
}

// NotifyReady reports to systemd that this process serves. It never reports that one stops: after
// an upgrade the unit's main process stops serving and stays as the supervisor.
func NotifyReady(version string, log *slog.Logger) {
	if err := sdnotify.Ready(fmt.Sprintf("Sotto %s is serving", version)); err != nil {
		log.Error("cannot notify systemd", "err", err)
	}
}

// OpenAdminCertificate returns the admin listener's own self-signed certificate, which local tools
// trust regardless of the certificates for host names. It names the address that they connect to.
func OpenAdminCertificate(server config.Server, dir string, log *slog.Logger) (*tlscert.Source, error) {
	cfg := tlscert.Config{Dir: datadir.Admin(dir)}
	if at, err := netip.ParseAddrPort(server.AdminListen); err == nil && !at.Addr().IsUnspecified() {
		cfg.Names = []string{at.Addr().WithZone("").String()}
	}
	return tlscert.New(cfg, log.With("for", "admin"))
}

// ExplainLowPort adds the remedy to an error from binding a privileged TCP or UDP port.
func ExplainLowPort(err error) error {
	var op *net.OpError
	if !errors.Is(err, syscall.EACCES) || !strings.Contains(err.Error(), "bind") || errors.As(err, &op) && strings.HasPrefix(op.Net, "unix") {
		return err
	}
	if os.Getenv("container") == "oci" { // the image sets it
		return fmt.Errorf("%w; ports below 1024 need CAP_NET_BIND_SERVICE: run the container with --cap-add NET_BIND_SERVICE, "+
			"the image's entry point and without no-new-privileges, or choose a port from 1024", err)
	}
	executable, _ := os.Executable() // only for the message
	return fmt.Errorf("%w; ports below 1024 need CAP_NET_BIND_SERVICE: set AmbientCapabilities=CAP_NET_BIND_SERVICE in the systemd unit, "+
		"run `sudo setcap cap_net_bind_service=+ep %s`, or choose a port from 1024", err, executable)
}
