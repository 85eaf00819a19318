package operations

import (
	"net"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/control/checkup"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/destination"
	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/control/trial"
	"github.com/sotto-edge/sotto/internal/system/mount"
	"github.com/sotto-edge/sotto/kms/seal"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestMissingBackupFailsDoctor(t *testing.T) {
	now := time.Now()
	findings := listBackupFindings([]adminops.BackupStatus{
		{Service: "core", LastBackupAt: now.Add(-5 * time.Hour)},
		{Service: "kms", LastBackupAt: now.Add(-7 * time.Hour)},
		{Service: "sip", LastBackupAt: now, Error: "denied"},
		{Service: "content"},
	}, config.Backup{EveryHours: 2}, now)
	own := []doctor.Line{{Status: doctor.OK, Check: "kms"}, {Status: doctor.Warn, Check: "backup of kms"}, {Status: doctor.OK, Check: "sip approval"}}
	var got string
	for _, line := range checkup.MergeFindings(own, append(findings, health.Fault{Kind: health.ConnectorNotApproved, Subject: "sip"})) {
		got += string(line.Status) + " " + line.Check + "; "
	}
	if want := "ok kms; fail backup of kms; ok sip approval; warn backup of sip; fail backup of content; "; got != want {
		t.Errorf("got %s\nwant %s", got, want)
	}
}

func TestFailedDestinationIsReportedOnce(t *testing.T) {
	var status []adminops.BackupStatus
	var own []doctor.Backup
	for _, service := range []string{"core", "kms", "sip"} {
		status = append(status, adminops.BackupStatus{Service: service, Destination: "/a", Error: "unmounted"})
		own = append(own, doctor.Backup{Of: service, To: "/a", Why: "unmounted"}, doctor.Backup{Of: service, To: "/b"})
	}
	status = append(status, adminops.BackupStatus{Service: "kms", Destination: "/b", Error: "denied", LastBackupAt: time.Now()})
	const want = "unmounted (also affected: kms, sip)"
	got := health.MergeGroups(listBackupFindings(status, config.Backup{EveryHours: 1}, time.Now()))
	if len(got) != 3 || got[0].Found != "/a: "+want || got[1].Kind != health.BackupMissing || got[2].Found != "/b: denied" {
		t.Errorf("findings: %+v", got)
	}
	if got := mergeBackupFailures(own); len(got) != 4 || got[0].Why != want {
		t.Errorf("doctor: %+v", got)
	}
}

func TestDoctorFailsForAServiceThatIsDown(t *testing.T) {
	for found, want := range map[string]doctor.Status{
		"not responding": doctor.Fail, seal.ErrSealed.Error(): doctor.Warn, health.WaitingPrefix + "join": doctor.Warn,
	} {
		own := []doctor.Line{{Status: doctor.Warn, Check: "kms"}}
		if got := doctor.Worst(checkup.MergeFindings(own, []health.Fault{{Kind: health.ServiceNotReady, Subject: "kms", Found: found}})); got != want {
			t.Errorf("%s: %s, want %s", found, got, want)
		}
	}
}

func TestMisplacedAccountsSocket(t *testing.T) {
	dir := t.TempDir()
	for _, socket := range []string{"other.sock", "kms.sock", "accounts.sock"} {
		listener := must.Get(net.Listen("unix", dir+"/"+socket))(t)
		t.Cleanup(func() { must.Succeed(t, listener.Close()) })
		report := doctor.Print(examineAccountsSocket(config.KMS{Socket: dir + "/kms.sock"}))
		if strings.Contains(report, dir+"/accounts.sock") != (socket == "kms.sock") {
			t.Errorf("after listening on %s: %q", socket, report)
		}
	}
}

func TestFailedTestRestoreIsReportedSeparately(t *testing.T) {
	now := time.Now()
	got := health.MergeGroups(listBackupFindings([]adminops.BackupStatus{
		{Service: "core", Destination: "/a", Error: "denied", LastBackupAt: now},
		{Service: "kms", Destination: "/a", VerifyError: "damaged", LastBackupAt: now},
	}, config.Backup{EveryHours: 1}, now))
	if len(got) != 2 || got[1].Found != "/a: damaged" {
		t.Errorf("findings: %+v", got)
	}
}

func TestStalledDestinationIsReported(t *testing.T) {
	to, core := t.TempDir(), supervisor.BackupState{Name: supervisor.Core, Dir: t.TempDir()}
	_ = mount.Await(to, 0, func() error { <-t.Context().Done(); return nil })
	if got := examineBackups(config.Backup{To: []string{to}}, []supervisor.BackupState{core}); got[0].Why != destination.ErrStalled.Error() {
		t.Errorf("doctor: %+v", got)
	}
	must.Succeed(t, destination.RecordStall(core.Dir, to, true))
	status, _ := readBackupStatus(core, to)
	got := listBackupFindings([]adminops.BackupStatus{{Error: status.Why}}, config.Backup{}, time.Time{})
	if len(got) != 1 || got[0].Kind != health.BackupMissing || got[0].Grace != 0 {
		t.Errorf("findings: %+v", got)
	}
}

func TestFullDestinationIsReportedOnce(t *testing.T) {
	const full = ": no space left on device"
	if got := mergeBackupFailures([]doctor.Backup{{Why: "core" + full}, {Why: "kms" + full}}); len(got) != 1 {
		t.Errorf("doctor: %+v", got)
	}
	if got := listBackupFindings([]adminops.BackupStatus{{Error: full}}, config.Backup{}, time.Time{}); got[0].Remedy != destination.FullRemedy {
		t.Errorf("findings: %+v", got)
	}
}

func TestTrialCopyGetsNoBackupAdvice(t *testing.T) {
	dir := t.TempDir()
	must.Succeed(t, trial.WriteConfig(dir, &config.Report{}))
	for _, f := range listSetupFindings(config.Default(), dir, nil) {
		if f.Kind == health.BackupNotConfigured {
			t.Error(f)
		}
	}
}

func TestFutureBackupsAreAdvice(t *testing.T) {
	now := time.Now()
	status := adminops.BackupStatus{Service: "kms", Destination: "/mnt/nas", LastBackupAt: now, Future: "backups are dated in the future"}
	findings := listBackupFindings([]adminops.BackupStatus{status}, config.Backup{EveryHours: 1}, now)
	if len(findings) != 1 {
		t.Fatalf("findings: %+v", findings)
	}
	if line := checkup.FormatFault(findings[0]); line.Status != doctor.Warn || line.Check != "backup of kms" || !strings.Contains(line.Found, status.Future) {
		t.Errorf("doctor: %+v", line)
	}
}
