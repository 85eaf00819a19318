package supervisor

import (
	"cmp"
	"context"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/capability"
)

// Core is the name of the appliance itself, wherever it is listed with its services.
const Core = "core"

// Recordings is the name of the backups of recordings, wherever they are listed with those of services.
const Recordings = "recordings"

// examineTimeout limits the readiness check of one service by doctor.
const examineTimeout = 2 * time.Second

// Descriptor is everything that the appliance, the systemd units, backups, health checks and doctor
// know about one service. It also describes a service that is turned off, whose directories and
// data may still exist.
type Descriptor struct {
	Service
	// Configured reports whether the configuration makes the appliance run the service.
	Configured bool
	// Capabilities are passed to the service if it shares the appliance's user, or has a PrivilegedPort.
	Capabilities capability.Set
	// EnableFile, if set, must also exist. It may be created while the appliance runs, and a failure
	// to start such a service does not stop the appliance.
	EnableFile string
	// Data is what backups contain. The service must accept the --backup-* flags, and pass them to
	// backups.Schedule.Start.
	Data *Data
	// JoinFiles are patterns of the names in Dirs[0] that `sotto setup join` copies, in this order.
	JoinFiles []string
	// MetricsPrefix selects the metrics on ReadySocket that the appliance includes in its own; empty:
	// none. ReadySocket must then be among SharedSockets.
	MetricsPrefix string
	// ReportsApproval means that ReadySocket serves the status of a connector's KMS account.
	ReportsApproval bool
	// Remedy is the first advice when the service is not ready, if there is better than its log.
	Remedy string
	// Certificate is copied for other services, which cannot enter this one's directory; zero: none.
	// A systemd unit publishes its certificate itself.
	Certificate FileCopy
	// PublicKeys is copied for the KMS in the same way (see package servicekey).
	PublicKeys FileCopy
}

// FileCopy names a private file and its world-readable copy.
type FileCopy struct{ From, To string }

// Data describes the persistent state of a service.
type Data struct {
	Name  string // of the service
	Dir   string
	Files []string // secrets and certificates, relative to Dir; patterns with * are allowed
	// NodeFiles are further files, which may differ between the nodes that share the database.
	NodeFiles []string
	Database  string // the value of NAME.database; empty: SQLite in Dir
	Domains   []*store.Domain
	// Optional means that the service may have been turned on or off since the last backup, so a
	// restore looks for its backup in both cases and does not insist on one.
	Optional bool
	// Archives is nil unless the service moves audit records from its database into files.
	Archives *Archives
}

// Archives describes files with audit records. They never change, so scheduled backups copy each one once.
type Archives struct {
	Dir string // relative to Data.Dir
	// Check compares the files in a directory with a database. It returns the number of records that
	// precede the oldest file, and fails if later ones are missing.
	Check func(ctx context.Context, database store.Config, dir string) (absent int64, err error)
	// CheckFile returns the number of records in one file, or 0 and an error if it is damaged.
	CheckFile func(name string, content io.Reader) (records int64, err error)
}

// HasDatabase reports whether the service has a database, and not only files.
func (d *Data) HasDatabase() bool { return d != nil && len(d.Domains) > 0 }

// Store describes the database. It is zero for a service without one.
func (d *Data) Store() store.Config {
	if !d.HasDatabase() {
		return store.Config{}
	}
	return store.Config{Database: cmp.Or(d.Database, filepath.Join(d.Dir, d.Name+".db")), Domains: d.Domains, Service: d.Name}
}

// IsEnabled reports whether the appliance should run the service now.
func (d Descriptor) IsEnabled() bool {
	if !d.Configured || d.EnableFile == "" {
		return d.Configured
	}
	_, err := os.Stat(d.EnableFile)
	return err == nil
}

// LocateStatusSocket returns the socket on which the appliance reads the service's readiness. The
// readiness socket of a unit may be the operator's, so the appliance uses the unit's status socket.
func (d Descriptor) LocateStatusSocket(dataDir string) string {
	if datadir.IsSeparated(dataDir) {
		return datadir.StatusSocket(dataDir, d.Name)
	}
	return d.ReadySocket
}

// newProbe returns the appliance's probe of the service.
func (d Descriptor) newProbe(dataDir string) *Probe {
	d.ReadySocket = d.LocateStatusSocket(dataDir)
	return NewProbe(d.Service)
}

// Descriptors describes the services of one appliance, in the order in which they start.
type Descriptors []Descriptor

// Enabled returns the services that the appliance should run now.
func (all Descriptors) Enabled() Descriptors {
	return slices.DeleteFunc(slices.Clone(all), func(d Descriptor) bool { return !d.IsEnabled() })
}

// Runs reports whether the appliance should run the named service now.
func (all Descriptors) Runs(name string) bool {
	return slices.ContainsFunc(all, func(d Descriptor) bool { return d.Name == name && d.IsEnabled() })
}

// Examine checks the readiness of each enabled service of a running appliance.
func (all Descriptors) Examine(dataDir string) (services []doctor.Service) {
	for _, d := range all.Enabled() {
		ctx, cancel := context.WithTimeout(context.Background(), examineTimeout)
		probe := d.newProbe(dataDir)
		services = append(services, doctor.Service{Name: d.Name, Why: probe.Check(ctx)})
		probe.Close()
		cancel()
	}
	return services
}

// BackupState names the directory in which the appliance reads the status of one process's
// scheduled backups.
type BackupState struct{ Name, Dir string }

// ListBackupStates returns the processes that make backups, the appliance first.
func (all Descriptors) ListBackupStates(dataDir string) []BackupState {
	states := []BackupState{{Core, datadir.BackupState(dataDir)}}
	for _, d := range all.Enabled() {
		if d.Data != nil {
			states = append(states, BackupState{d.Name, datadir.BackupState(datadir.Published(dataDir, d.Name))})
		}
	}
	if _, err := os.Stat(datadir.RecordingBackupMarker(dataDir)); err == nil {
		states = append(states, BackupState{Recordings, datadir.RecordingBackupState(dataDir)})
	}
	return states
}

// RequestBackups asks the appliance to begin a backup set. It does not wait for it.
func RequestBackups(dataDir string) error {
	return atomicfile.Put(datadir.BackupRequest(dataDir), []byte(time.Now().UTC().Format(time.RFC3339Nano)+"\n"), 0o600)
}
