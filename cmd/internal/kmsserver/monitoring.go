package kmsserver

import (
	"crypto/tls"
	"log/slog"
	"net"
	"os"
	"time"

	"github.com/sotto-edge/sotto/control/backup/regular"
	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/internal/net/strictapi"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/secretfile"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
	"github.com/sotto-edge/sotto/kms"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/pilot"
)

// Syslog configures the export of the audit log.
type Syslog struct {
	Syslog      string // HOST:PORT; empty: no export
	SyslogRoots string // PEM file of trusted CAs; empty: the system's
	SyslogCert  string // PEM file of the client certificate and its key
}

// start starts the export. It returns nil if none is configured.
func (c Syslog) start(s *store.Store, dependencies *dependency.Set, log *slog.Logger) (*audit.Sink, error) {
	if c.Syslog == "" {
		return nil, nil
	}
	name, _, err := net.SplitHostPort(c.Syslog)
	if err != nil {
		return nil, err
	}
	cfg := &tls.Config{ServerName: name}
	if c.SyslogRoots != "" {
		if cfg.RootCAs, err = certfile.LoadPool(c.SyslogRoots); err != nil {
			return nil, err
		}
	}
	if c.SyslogCert != "" {
		pair, err := secretfile.LoadKeyPair(c.SyslogCert, c.SyslogCert)
		if err != nil {
			return nil, err
		}
		cfg.Certificates = []tls.Certificate{pair}
	}
	host, err := os.Hostname()
	if err != nil {
		return nil, err
	}
	sink := audit.SinkConfig{Store: s, Address: c.Syslog, TLS: cfg, Host: host, Log: log}
	sink.Receiver = dependencies.Track(dependency.Service{
		Name: "syslog server " + c.Syslog, Remedy: "check the server and its certificates; the audit records wait in the database",
	})
	return audit.StartSink(sink), nil
}

func (c Config) newMetrics(server *kms.Server, quotas *keyring.Quotas, router kms.Router, ready func() error) *obs.Metrics {
	m := obs.NewMetrics(c.Version)
	strictapi.ExposeMetrics(m, "sotto_kms")
	obs.Expose(m, "sotto_kms", func() (kms.Counts, error) { return server.Counts(), nil })
	obs.Expose(m, "sotto_kms_quota", func() (keyring.QuotaStats, error) { return quotas.Stats(), nil })
	if primary, ok := router.(*pilot.Primary); ok {
		obs.Expose(m, "sotto_kms_secondary", primary.Stats)
	}
	m.GaugeFunc("sotto_kms_ready", "1 if the KMS is ready, otherwise 0.", func() float64 {
		if ready() != nil {
			return 0
		}
		return 1
	})
	c.Backups.Expose(m, supervisor.BackupState{Name: "kms", Dir: datadir.BackupState(c.Data)})
	return m
}

// checkBackups returns the gravest finding about the scheduled backups, or "".
func (c Config) checkBackups() (finding health.Kind) {
	if len(c.Backups.To) == 0 {
		return health.BackupNotConfigured
	}
	for _, to := range c.Backups.To {
		status, _ := regular.Read(datadir.BackupState(c.Data), to) // zero until the first backup
		if time.Since(status.Made) > 3*c.Backups.Every {
			return health.BackupMissing
		} else if status.Overlap != "" {
			return health.BackupLinesOverlap
		} else if status.Why != "" || status.Doubt != "" {
			finding = health.BackupFailed
		}
	}
	return finding
}
