package units

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/service"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/internal/auth/servicekey"
	"github.com/sotto-edge/sotto/internal/net/httpserver"
	"github.com/sotto-edge/sotto/internal/net/unixsock"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/growth"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/system/sdnotify"
	"github.com/sotto-edge/sotto/internal/telemetry/logring"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
	"github.com/sotto-edge/sotto/kms/door"
	"github.com/sotto-edge/sotto/kms/known"
)

const (
	startingInterval = 25 * time.Millisecond
	runningInterval  = time.Second
)

// Run runs the service that a spec file describes in this process. It calls serve with the
// service's command line and standard error, and returns when serve has.
func Run(file string, stderr io.Writer, serve func(args []string, stderr io.Writer)) (err error) {
	var spec Spec
	text, err := os.ReadFile(file)
	if err != nil {
		return fmt.Errorf("%w; `sotto unit prepare` writes it for each configured service", err)
	}
	if err := json.Unmarshal(text, &spec); err != nil || len(spec.Dirs) == 0 {
		return fmt.Errorf("%s was not written by `sotto unit prepare`", file)
	}
	log, logs := obs.NewLogger(stderr)
	if err := logs.Set(spec.LogFormat, spec.LogLevel); err != nil {
		return err
	}
	recent := new(logring.Ring)
	log = recent.Attach(log, spec.Name)
	syscall.Umask(0o077) // the appliance's user can traverse the directory of the shared sockets
	p := &publisher{spec: spec, appliance: readAnnouncement(spec.DataDir), probe: supervisor.NewProbe(spec.Service), log: log}
	defer p.probe.Close()
	for _, variable := range append(addCurrentFence(spec), service.RoleVariable+"="+string(p.appliance.Role)) {
		name, value, _ := strings.Cut(variable, "=")
		if err := os.Setenv(name, value); err != nil {
			return err
		}
	}
	store.PermitNewerSchemas(datadir.SchemaPermit(spec.DataDir))
	forwarder, stop, err := run.SuperviseSelf(log)
	if err != nil {
		return err
	}
	socket := datadir.StatusSocket(spec.DataDir, spec.Name)
	listener, err := door.Unix(socket)
	if err != nil {
		return err
	}
	group := run.NewGroup(context.Background())
	group.Go("status", httpserver.Service(listener, p, log))
	if err := os.Chmod(socket, 0o666); err != nil {
		return errors.Join(err, group.Stop())
	}
	if err := serveLogs(group, spec, recent, log); err != nil {
		log.Warn("cannot serve recent log records to the console", "err", err)
	}
	group.Go("publisher", func(ctx context.Context) error {
		p.followAppliance(ctx)
		return stop.Close()
	})
	recordEnd := supervisor.RecordUnitStart(spec.DataDir, spec.Name)
	serve(spec.Args, forwarder)
	recordEnd(forwarder.Failure())
	return group.Stop()
}

// publisher gives the appliance what it would read from a child's directory.
type publisher struct {
	spec      Spec
	appliance announcement // at the start
	probe     *supervisor.Probe
	log       *slog.Logger

	mu sync.Mutex // serializes publish
}

// followAppliance keeps publishing until the context ends or the appliance changes. It reports
// readiness to systemd once the service accepts connections, even if it is sealed or must first join.
func (p *publisher) followAppliance(ctx context.Context) {
	var lastErr string
	for interval := startingInterval; readAnnouncement(p.spec.DataDir) == p.appliance; {
		if err := p.publish(); err != nil && !errors.Is(err, fs.ErrNotExist) && err.Error() != lastErr {
			lastErr = err.Error()
			p.log.Error("cannot publish the service's certificate, sockets or backup status", "err", err)
		}
		if interval == startingInterval {
			if conn, err := unixsock.Dial(ctx, p.spec.ReadySocket); err == nil {
				_ = conn.Close()
				interval = runningInterval
				if err := sdnotify.Ready("running"); err != nil {
					p.log.Error("cannot notify systemd", "err", err)
				}
			}
		}
		select {
		case <-time.After(interval):
		case <-ctx.Done():
			return
		}
	}
	p.log.Info("restarting with the appliance")
}

// ServeHTTP reports the service's readiness. A service is ready only once it is published.
func (p *publisher) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	err := p.probe.Check(r.Context())
	if published := p.publish(); err == nil {
		err = published
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	_, _ = io.WriteString(w, "ok\n") // the client may have disconnected
}

// publish opens the shared sockets to the users that can reach them, and copies the certificate, the
// storage report and the backup status.
// The error wraps fs.ErrNotExist until all sockets exist.
func (p *publisher) publish() (err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	private, public := p.spec.Dirs[0], datadir.Published(p.spec.DataDir, p.spec.Name)
	for _, socket := range p.spec.SharedSockets {
		err = errors.Join(err, setMode(socket, 0o666))
	}
	if keys, readErr := os.ReadFile(servicekey.Locate(private)); readErr == nil {
		err = errors.Join(err, putPublic(servicekey.Locate(public), keys))
	}
	if certificate, readErr := os.ReadFile(known.CertificateFile(private)); readErr == nil {
		err = errors.Join(err, putPublic(known.CertificateFile(public), certificate))
	}
	if sizes, readErr := os.ReadFile(filepath.Join(private, growth.FileName)); readErr == nil {
		err = errors.Join(err, putPublic(filepath.Join(public, growth.FileName), sizes))
	}
	statuses, _ := filepath.Glob(filepath.Join(datadir.BackupState(private), "*-status.json")) // the pattern is valid
	for _, file := range statuses {
		if status, readErr := os.ReadFile(file); readErr == nil {
			dir := datadir.BackupState(public)
			err = errors.Join(err, os.MkdirAll(dir, 0o755), setMode(dir, 0o755), putPublic(filepath.Join(dir, filepath.Base(file)), status))
		}
	}
	return err
}

// serveLogs serves the redacted records to the appliance's user, who cannot read the journal.
func serveLogs(group *run.Group, spec Spec, recent *logring.Ring, log *slog.Logger) error {
	core, err := lookupAccount("sotto")
	if err != nil {
		return err
	}
	socket := logring.LocateSocket(spec.DataDir, spec.Name)
	listener, err := door.Unix(socket)
	if err != nil {
		return err
	}
	group.Go("logs", httpserver.Service(unixsock.Restrict(listener, core.uid), recent.NewHandler(), log))
	return os.Chmod(socket, 0o666)
}
