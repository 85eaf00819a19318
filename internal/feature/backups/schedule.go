package backups

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/control/backup/place"
	"github.com/sotto-edge/sotto/control/backup/regular"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/control/supervisor"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/store"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
)

// credentialsVariable passes bucket credentials to child services, whose arguments are public.
const credentialsVariable = "SOTTO_BACKUP_CREDENTIALS"

// Schedule configures scheduled backups.
type Schedule struct {
	Keys        []string
	To          []string
	Credentials string // file; empty: AccessKey, or else the environment variable
	AccessKey   string // ID:SECRET
	Every       time.Duration
	Full        time.Duration
	Keep        time.Duration
}

// ScheduleOf returns the schedule of the [backup] section.
func ScheduleOf(cfg config.Backup) Schedule {
	return Schedule{
		Keys: cfg.Keys, To: cfg.To, Credentials: cfg.CredentialsFile, AccessKey: cfg.BucketCredentials,
		Every: time.Duration(cfg.EveryHours) * time.Hour, Full: time.Duration(cfg.FullHours) * time.Hour, Keep: time.Duration(cfg.KeepDays) * 24 * time.Hour,
	}
}

// readCredentials returns the ID:SECRET for buckets.
func (s Schedule) readCredentials() (string, error) {
	if s.Credentials == "" {
		return cmp.Or(s.AccessKey, os.Getenv(credentialsVariable)), nil
	}
	text, err := os.ReadFile(s.Credentials)
	if err != nil {
		return "", fmt.Errorf("backup credentials: %w", err)
	}
	return strings.TrimSpace(string(text)), nil
}

func (s Schedule) parseKeys() ([]age.Recipient, error) {
	keys, err := age.ParseRecipients(strings.NewReader(strings.Join(s.Keys, "\n")))
	if err != nil {
		return nil, fmt.Errorf("backup keys: %w", err)
	}
	return keys, nil
}

func (s Schedule) hashKeys() string {
	sum := sha256.Sum256([]byte(strings.Join(slices.Sorted(slices.Values(s.Keys)), "\n")))
	return hex.EncodeToString(sum[:8])
}

// Start runs scheduled backups of a service in the group, one Keeper for each destination. Of the
// nodes that share a PostgreSQL database, one at a time runs it.
func (s Schedule) Start(group *run.Group, target Target, version string, log *slog.Logger) error {
	if len(s.To) == 0 {
		return nil
	}
	turnsFile := os.Getenv(turnsVariable)
	target.signingKey = readSigningKey()
	if len(target.nodeFiles) > 0 && readTurns(turnsFile).Node != "" {
		if err := s.startKeepers(group, target.selectNodeFiles(), turnsFile, version, log); err != nil {
			return err
		}
	}
	return s.startKeepers(group, target, turnsFile, version, log)
}

func (s Schedule) startKeepers(group *run.Group, target Target, turnsFile, version string, log *slog.Logger) error {
	credentials, err := s.readCredentials()
	if err != nil {
		return err
	}
	keys, err := s.parseKeys()
	if err != nil {
		return err
	}
	stateDir := cmp.Or(target.stateDir, datadir.BackupState(target.Dir))
	if err := os.MkdirAll(stateDir, 0o700); err != nil {
		return err
	}
	if target.hasDatabase() {
		target.sealedFile = s.locateConfiguration(target.Dir)
		s.removeOtherConfigurations(target.Dir)
	}
	dir, registry := target.locateBackups(readTurns(turnsFile).Node), openSignerRegistry(target, log)
	tasks := make([]func(context.Context) error, len(s.To))
	for i, to := range s.To {
		destination, err := openDestination(to, dir, credentials)
		if err != nil {
			return err
		}
		if registry != nil {
			target.fillInventory = func(inv *inventory) (err error) {
				inv.Trust, err = registry.buildTrustList(to)
				return err
			}
		}
		cfg := regular.Config{
			Of: target.Name, Source: target.source(version), Place: destination, Where: to, Keys: keys,
			Dir: stateDir, Every: s.Every, Full: s.Full, Keep: s.Keep, Log: log, Generation: dir + " " + s.hashKeys(),
		}
		followTurns(&cfg, target, turnsFile)
		if !target.hasDatabase() {
			cfg.Full = 0 // files are in every backup
		}
		if target.recordings != "" {
			scheduleRecordings(&cfg, target, version)
		}
		if err := scheduleBlobs(&cfg, target, credentials, log); err != nil {
			return err
		}
		keeper, err := regular.Open(cfg)
		if err != nil {
			return err
		}
		tasks[i] = keeper.Run
		if store.Remote(target.Store.Database) {
			tasks[i] = (&sharedKeeper{cfg: cfg, interval: renewInterval, marker: target.getLossMarker()}).run
		}
	}
	for i, task := range tasks {
		group.Go("backup to "+s.To[i], func(ctx context.Context) error {
			if !target.awaitDatabase(ctx) {
				return nil
			}
			return task(ctx)
		})
	}
	return nil
}

// followTurns makes a service's backups part of the appliance's sets.
func followTurns(cfg *regular.Config, target Target, turnsFile string) {
	key := formatTurnKey(target.Name, cfg.Where)
	cfg.Retain = func() time.Time { return readTurns(turnsFile).Parts[key].Retain }
	if turnsFile == "" || target.Name == supervisor.Core {
		cfg.RequestFile = datadir.BackupRequest(target.Dir)
	} else {
		cfg.Follow = func() time.Time { return readTurns(turnsFile).Parts[key].After }
	}
}

func scheduleRecordings(cfg *regular.Config, target Target, version string) {
	m, budget := newRecordingMirror(target, cfg.Place, cfg.Dir, cfg.Keys), cfg.Every/2
	target.fillInventory = m.fillInventory
	cfg.Source = target.source(version)
	cfg.Supplement = func(ctx context.Context) error { return m.follow(ctx, budget) }
}

// awaitDatabase waits while the database is the empty replacement of a lost one, whose backups would
// supersede and prune the good ones. It returns false if the context ends first.
func (t Target) awaitDatabase(ctx context.Context) bool {
	for t.Markers != nil && t.Markers.IsLost() {
		select {
		case <-time.After(time.Second):
		case <-ctx.Done():
			return false
		}
	}
	return true
}

// openDestination returns the subdirectory of a service, such as "core", in a directory or bucket.
func openDestination(to, service, credentials string) (regular.Place, error) {
	if !isBucket(to) {
		return place.Folder{In: to, Name: service}, nil
	}
	base, query, _ := strings.Cut(to, "?")
	return place.NewBucket(strings.TrimRight(base, "/")+"/"+service+"?"+query, credentials, nil)
}

func isBucket(to string) bool { return strings.Contains(to, "://") }

// ConfigureService adds the schedule to the arguments and environment of a service that has backups
// and is about to start. The credentials file is not passed on, because the service may be unable to
// read it.
func (s Schedule) ConfigureService(d *supervisor.Descriptor, dataDir string, log *slog.Logger) error {
	if len(s.To) == 0 || d.Data == nil {
		return nil
	}
	credentials, err := s.readCredentials()
	if err != nil {
		return err
	}
	d.Args, d.Env = append(d.Args, s.args()...), append(d.Env, turnsVariable+"="+locateTurns(dataDir))
	if credentials != "" {
		d.Env = append(d.Env, credentialsVariable+"="+credentials)
	}
	if err := configureSigning(d, dataDir); err != nil {
		log.Error("cannot authenticate the backups of a service", "process", d.Name, "err", err)
	}
	return s.grantService(*d, dataDir, log)
}

// grantService creates the backup directories of a child process that has a user of its own.
func (s Schedule) grantService(d supervisor.Descriptor, dataDir string, log *slog.Logger) error {
	if os.Geteuid() != 0 || datadir.IsSeparated(dataDir) {
		return nil
	}
	uid, err := d.User(dataDir)
	if err == nil && uid != 0 { // root creates its own directories
		grantDirectories(s.ListDirectories(), d.Name, uid, log)
	}
	return err
}

// ListDirectories returns the destinations that are not buckets.
func (s Schedule) ListDirectories() []string { return slices.DeleteFunc(slices.Clone(s.To), isBucket) }

func (s Schedule) args() (out []string) {
	for _, k := range s.Keys {
		out = append(out, "--backup-key="+k)
	}
	for _, to := range s.To {
		out = append(out, "--backup-to="+to)
	}
	return append(out, "--backup-every="+s.Every.String(), "--backup-full="+s.Full.String(), "--backup-keep="+s.Keep.String())
}

// grantDirectories gives a service its own subdirectory in each destination. A failure is only
// logged, because the service works without backups.
func grantDirectories(destinations []string, name string, uid int, log *slog.Logger) {
	for _, to := range destinations {
		dir := filepath.Join(to, name)
		err := os.Mkdir(dir, 0o700)
		if err == nil || errors.Is(err, fs.ErrExist) {
			err = supervisor.HandOver(dir, uid)
		}
		if err != nil {
			log.Error("cannot create the backup directory of a service", "process", name, "user", uid, "err", err)
		}
	}
}

// Expose registers the backup metrics of one process. Destinations are labelled by number, so that
// their names do not appear in metrics.
func (s Schedule) Expose(m *obs.Metrics, process supervisor.BackupState) {
	for i, to := range s.To {
		labels := []obs.Label{{Name: "service", Value: process.Name}, {Name: "place", Value: strconv.Itoa(i + 1)}}
		gauge := func(name, help string, value func(regular.Status) float64) {
			m.GaugeFunc("sotto_backup_"+name, help, func() float64 {
				status, _ := regular.Read(process.Dir, to) // zero until the first backup
				return value(status)
			}, labels...)
		}
		gauge("made_timestamp_seconds", "Unix time of the last successful backup.", func(status regular.Status) float64 { return unixSeconds(status.Made) })
		gauge("proved_timestamp_seconds", "Unix time of the last successful test restore.", func(status regular.Status) float64 { return unixSeconds(status.Proved) })
		gauge("bytes", "Size of the last backup in bytes.", func(status regular.Status) float64 { return float64(status.Bytes) })
		gauge("failures", "Failed attempts since the last successful backup.", func(status regular.Status) float64 { return float64(status.Failures) })
	}
}

func unixSeconds(t time.Time) float64 {
	if t.IsZero() {
		return 0
	}
	return float64(t.Unix())
}
