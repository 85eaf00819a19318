package operations

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/autocert"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/destination"
	"github.com/sotto-edge/sotto/control/dirlock"
	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/control/trial"
	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/internal/format/oneline"
	"github.com/sotto-edge/sotto/internal/net/egress"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/mount"
)

const (
	databaseProbeTimeout = 5 * time.Second
)

// Examination is what [Examine] cannot read from the configuration and the data directory.
type Examination struct {
	Services   supervisor.Descriptors
	Connectors []health.Connector
	// ProbeDecoder reports whether a PATH has ffmpeg, and whether the user nobody can start it. It is nil
	// if the appliance decodes no media.
	ProbeDecoder func(ctx context.Context, searchPath string) (isInstalled, runsAsNobody bool)
	// The state of the eBPF programs.
	Engine   *doctor.Engine
	Steering doctor.Steering
	// Port is nil in another process than the appliance's.
	Port *MediaPort
}

// Examine runs the checks of `sotto doctor`.
func Examine(cfg config.Config, dir string, e Examination) []doctor.Line {
	services := e.Services
	examined := doctor.Config{Config: cfg, DataDir: dir, Engine: e.Engine, Steering: e.Steering}
	if running, ok := dirlock.ReadInstance(dir); ok {
		examined.RunningPID = running.PID
		examined.Services = services.Examine(dir)
	}
	examined.Backups = mergeBackupFailures(examineBackups(cfg.Backup, services.ListBackupStates(dir)))
	lines := append(withACMECheck(withChainCheck(examineMachine(examined, e.Port), cfg.TLS), cfg, dir), examineConnectors(e.Connectors)...)
	lines = append(lines, examineDatabaseTLS(cfg)...)
	lines = append(lines, examineBackupDisk(cfg.Backup.To, dir)...)
	if examined.RunningPID != 0 {
		lines = append(lines, examineProtections(examined.RunningPID, dir, e)...)
	}
	if trial.IsCopy(dir) {
		lines = append(lines, doctor.Line{Status: doctor.OK, Check: "trial copy", Found: "reaches no other server and makes no backups"})
	}
	for _, finding := range listSetupFindings(cfg, dir, services) {
		lines = append(lines, formatFault(finding))
	}
	ctx, cancel := context.WithTimeout(context.Background(), databaseProbeTimeout)
	defer cancel()
	lines = mergeFindings(lines, services.ListLosses(ctx))
	return withFaultChecks(append(lines, examineAccountsSocket(cfg.KMS)...), cfg, dir)
}

// examineBackups returns the backup status of each process, except those that this user cannot read.
func examineBackups(cfg config.Backup, processes []supervisor.BackupState) (out []doctor.Backup) {
	for _, process := range processes {
		for _, to := range cfg.To {
			s, err := readBackupStatus(process, to)
			if err != nil && !errors.Is(err, fs.ErrNotExist) {
				continue
			}
			if process.Name == supervisor.Core && filepath.IsAbs(to) {
				last := filepath.Join(to, supervisor.Core, s.File)
				err := mount.Await(to, mount.ShortWait, func() error {
					mount.Ping(to)
					_, err := os.Stat(last)
					return err
				})
				if errors.Is(err, mount.ErrNoResponse) {
					s.Why = destination.ErrStalled.Error()
				} else if errors.Is(err, fs.ErrNotExist) && s.Why == "" && s.File != "" {
					s.Why = "the destination lacks " + s.File + "; mount it, or run `sotto backup`"
				}
			}
			out = append(out, doctor.Backup{
				Of: process.Name, To: to, Every: time.Duration(cfg.EveryHours) * time.Hour, Made: s.Made, Why: s.Why, Proved: s.Proved, Doubt: s.Doubt,
			})
		}
	}
	return out
}

// examineBackupDisk warns if no destination would outlast the disk of the data. That is no health fault,
// because the operator may copy the directory elsewhere.
func examineBackupDisk(destinations []string, dir string) []doctor.Line {
	isElsewhere := func(to string) bool {
		return !filepath.IsAbs(to) || mount.Probe(to, mount.ShortWait) != nil || !mount.IsSameDevice(to, dir)
	}
	if len(destinations) == 0 || slices.ContainsFunc(destinations, isElsewhere) {
		return nil
	}
	return []doctor.Line{{
		Status: doctor.Warn, Check: "backup disk", Found: destinations[0] + " is on the disk of the data, so both would be lost together",
		Do: "add a share or a bucket to backup.to, or copy the directory to another machine regularly",
	}}
}

// mergeBackupFailures reports an error once if several processes have it at one destination.
func mergeBackupFailures(backups []doctor.Backup) (merged []doctor.Backup) {
	others := map[int][]string{}
	for _, b := range backups {
		isSame := func(m doctor.Backup) bool {
			return m.To == b.To && m.Doubt == "" && (m.Why == b.Why || destination.ReportsFull(m.Why) && destination.ReportsFull(b.Why))
		}
		if i := slices.IndexFunc(merged, isSame); i >= 0 && b.Why != "" && b.Doubt == "" {
			others[i] = append(others[i], b.Of)
		} else {
			merged = append(merged, b)
		}
	}
	for i, names := range others {
		merged[i].Why += health.FormatAffected(names)
	}
	return merged
}

// withChainCheck reports a broken chain in place of a line that finds the certificate in order.
func withChainCheck(lines []doctor.Line, files config.TLS) []doctor.Line {
	at := slices.IndexFunc(lines, func(l doctor.Line) bool { return l.Check == "certificate" })
	cert, err := tlscert.Load(tlscert.Files{Cert: files.CertFile, Key: files.KeyFile})
	if at < 0 || err != nil { // there are no files, or that line has the error
		return lines
	}
	p := tlscert.CheckChain(cert, time.Now())
	if p == nil {
		return lines
	}
	if lines[at].Status == doctor.OK {
		lines = slices.Delete(lines, at, at+1)
	}
	return slices.Insert(lines, at, doctor.Line{Status: doctor.Warn, Check: "certificate", Found: p.Found, Do: p.Remedy})
}

// withACMECheck replaces the doctor's lines about the self-signed certificate if ACME is on, and
// otherwise adds the reason why it is not.
func withACMECheck(lines []doctor.Line, cfg config.Config, dir string) []doctor.Line {
	isCertificate := func(l doctor.Line) bool { return l.Check == "certificate" }
	decision, at := autocert.Decide(cfg, datadir.TLS(dir)), slices.IndexFunc(lines, isCertificate)
	if at < 0 || decision == (autocert.Decision{}) {
		return lines
	}
	line := doctor.Line{Check: "certificate", Status: doctor.OK}
	if decision.Name == "" {
		line.Found = "ACME is off because " + decision.Reason + `; acme.mode = "on" enables it`
		return slices.Insert(lines, at+1, line)
	}
	status, now := autocert.ReadStatus(datadir.ACME(dir), decision.Name), time.Now()
	if status.Origin == tlscert.OriginACME {
		line.Found = decision.Name + " by ACME, valid until " + status.NotAfter.UTC().Format(time.DateOnly)
	} else {
		line.Found, status.NotAfter = "will be requested by ACME for "+decision.Name, now // the self-signed one renews itself
	}
	if p := status.Check(now); p != nil {
		if line.Status, line.Found, line.Do = doctor.Warn, p.Found, p.Remedy; p.Fatal {
			line.Status = doctor.Fail
		}
	}
	return slices.Insert(slices.DeleteFunc(lines, isCertificate), at, line)
}

// withFaultChecks adds the state of the disk and the database, and the faults that a running
// appliance reports.
func withFaultChecks(lines []doctor.Line, cfg config.Config, dir string) []doctor.Line {
	switch free, fault := checkDataDisks(dir); {
	case fault != nil:
		lines = append(lines, formatFault(*fault))
	case free >= destination.DataReserve:
		lines = append(lines, doctor.Line{Status: doctor.OK, Check: "disk", Found: fmt.Sprintf("%d MiB free", free>>20)})
	case free >= 0:
		lines = append(lines, doctor.Line{Status: doctor.Warn, Check: "disk", Found: fmt.Sprintf("%d MiB free", free>>20), Do: "free some space: below 512 MiB, recordings and backups stop"})
	}
	if fault := (DatabaseMarkers{cfg.Store, dir}).checkLoss(); fault != nil {
		lines = append(lines, formatFault(*fault))
	}
	if store.Remote(cfg.Store.Database) {
		line := doctor.Line{Status: doctor.OK, Check: "database", Found: "store.database answers"}
		if err := probeDatabase(cfg.Store.Database); err != nil {
			line.Status, line.Found, line.Do = doctor.Fail, "store.database does not answer: "+oneline.Format(err), databaseRemedy
		} else if faults := (DatabaseMarkers{cfg.Store, dir}).checkPostgresLoss(context.Background(), nil); len(faults) > 0 {
			line = formatFault(faults[0])
		}
		lines = append(lines, line)
	}
	running, ok := dirlock.ReadInstance(dir)
	if !ok {
		return lines
	}
	faults, err := fetchAdminPage(running, dir, "/readyz?strict")
	if err != nil {
		return append(lines, doctor.Line{
			Status: doctor.Warn, Check: "readiness", Found: "not tested: " + oneline.Format(err), Do: "run doctor as root or as the appliance's user, and allow this host in server.admin_allow",
		})
	}
	return mergeFindings(lines, health.ParseFaults(faults))
}

// mergeFindings adds the appliance's findings to doctor's own lines. A fault replaces a milder line
// about the same subject. For advice and approvals, doctor's line is the more recent one.
func mergeFindings(lines []doctor.Line, findings []health.Fault) []doctor.Line {
	own := slices.Clone(lines)
	for _, finding := range findings {
		line := formatFault(finding)
		i := slices.IndexFunc(own, func(l doctor.Line) bool { return l.Check == line.Check })
		switch {
		case i < 0:
			lines = append(lines, line)
		case finding.Kind == health.DatabaseUnavailable && own[i].Do == databaseRemedy && line.Do != databaseRemedy:
			lines[i] = line // the node knows the cause, such as a cut of its site
		case finding.Kind == health.DatabaseRewound && own[i].Status == doctor.Fail: // doctor has no check of its own for it
			lines = append(lines, line)
		case own[i].Status == doctor.Fail || finding.Kind.IsAdvice() || finding.Kind == health.ConnectorNotApproved:
		case lines[i] != own[i]: // another fault has replaced it
			lines = append(lines, line)
		default:
			lines[i] = line
		}
	}
	return lines
}

func formatFault(fault health.Fault) doctor.Line {
	line := doctor.Line{Status: doctor.Fail, Check: fault.Subject, Found: fault.Found, Do: fault.Remedy}
	if fault.Kind.IsAdvice() && fault.Kind != health.PortCollision { // `config check` refuses a collision
		line.Status = doctor.Warn
	}
	switch fault.Kind {
	case health.ServiceNotReady:
		if strings.Contains(fault.Found, "sealed") || strings.Contains(fault.Found, supervisor.WaitingPrefix) { // both are intended
			line.Status = doctor.Warn
		}
	case health.ConnectorNotApproved: // doctor is where officers find the command
		line.Status, line.Check = doctor.Warn, fault.Subject+" approval"
	case health.BackupFailed, health.BackupMissing:
		line.Check = "backup of " + fault.Subject
	}
	return line
}

func probeDatabase(url string) error {
	ctx, cancel := context.WithTimeout(context.Background(), 3*databaseProbeTimeout) // each connection waits for the hosts that are down
	defer cancel()
	db, err := store.Inspect(ctx, store.Config{Database: url, Connections: 1, Patience: time.Second})
	if err != nil {
		return err
	}
	_, err = db.PostgresDomains(ctx)
	return errors.Join(err, db.Close())
}

// fetchAdminPage reads a page of the admin listener that needs no token.
func fetchAdminPage(running dirlock.Instance, dir, path string) (string, error) {
	roots, err := certfile.LoadPool(tlscert.CertFile(datadir.Admin(dir)))
	if err != nil {
		return "", err
	}
	// The admin certificate always names localhost, whatever address the listener has.
	transport := egress.NewDirectTransport(&tls.Config{RootCAs: roots, ServerName: "localhost"})
	transport.DisableKeepAlives = true
	resp, err := (&http.Client{Transport: transport, Timeout: databaseProbeTimeout}).Get(running.Admin + path)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK && resp.StatusCode != http.StatusServiceUnavailable {
		return "", errors.New(path + ": " + resp.Status)
	}
	body, err := io.ReadAll(io.LimitReader(resp.Body, 1<<20))
	return string(body), err
}
