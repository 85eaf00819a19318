package setup

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"path/filepath"
	"strings"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/control/exposure"
	"github.com/sotto-edge/sotto/control/hostsetup"
	"github.com/sotto-edge/sotto/control/kitrecord"
	"github.com/sotto-edge/sotto/control/settings"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/auth/servicekey"
	"github.com/sotto-edge/sotto/internal/format/recoverykit"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/datadir/datamarker"
	"github.com/sotto-edge/sotto/internal/system/mount"
	"github.com/sotto-edge/sotto/internal/system/systemd"
	"github.com/sotto-edge/sotto/kms/ops"
	"github.com/sotto-edge/sotto/kms/sealkey"
)

// officerName is the name of the single administrator in the KMS.
const officerName = "administrator"

// installer carries a plan out.
type installer struct {
	plan   *plan
	server *server
}

func (in installer) install(ctx context.Context) error {
	defer in.server.stopChild()
	var signUpLink string
	for _, step := range []struct {
		name string
		run  func(context.Context) error
	}{
		{"write the configuration", in.writeConfig},
		{"create the seal key", in.createSealKey},
		{"protect the services' keys", in.protectServiceKeys},
		{"set kernel forwarding", in.configureForwarding},
		{"start Sotto", in.startServices},
		{"appoint the officer", in.appointOfficer},
		{"create the administrator", func(ctx context.Context) (err error) {
			signUpLink, err = createAdministrator(ctx, in.plan)
			return err
		}},
		{"approve the recording connector", in.approveRecorder},
		{"turn on search", in.enableSearch},
		{"obtain the certificate", in.plan.describeServer().AwaitCertificate},
		{"make the first backup", in.makeBackup},
		{"check the installation", in.reportFindings},
		{"record the data directory", func(context.Context) error { return datamarker.Write(in.plan.ConfigFile, in.plan.dataDir) }},
		{"deliver the recovery kit", in.deliverKit},
	} {
		if err := step.run(ctx); err != nil || ctx.Err() != nil {
			return fmt.Errorf("%s: %w", step.name, cmp.Or(context.Cause(ctx), err))
		}
	}
	in.printNextSteps(signUpLink)
	return nil
}

func (in installer) writeConfig(context.Context) error {
	p := in.plan
	if err := systemd.CreatePublicDir(filepath.Dir(p.dataDir)); err != nil {
		return err
	}
	for _, dir := range p.listBackupDirs() {
		if err := awaitShare(dir, func() error { return p.createBackupDir(dir) }); err != nil {
			return err
		}
	}
	if err := systemd.WriteConfig(p.ConfigFile, p.text); err != nil {
		return err
	}
	p.report("Configuration", "%s, with data in %s", p.ConfigFile, p.dataDir)
	if hasData(p.dataDir) {
		return nil // startServices stores the settings
	}
	return errors.Join(datamarker.Remove(p.ConfigFile), settings.Seed(p.dataDir, p.stored))
}

func (in installer) locateSealKey() string { return datadir.KMSSealKey(datadir.KMS(in.plan.dataDir)) }

// createSealKey precedes the first start, so that the key is never on disk in plain text. If there
// can be no credential, the KMS creates its key file.
func (in installer) createSealKey(ctx context.Context) error {
	p := in.plan
	key, err := sealkey.Read(in.locateSealKey())
	if clear(key); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("the key of an earlier run is unreadable: %w; repair it, or %s", err, describeReset(p.dataDir))
	}
	if !p.managed {
		p.report("Seal key", "in the file %s; only the systemd units can protect it", in.locateSealKey())
		return nil
	}
	// A unit that was started too early may be restarting in a loop.
	if err := errors.Join(systemd.Stop(ctx), systemd.Prepare(ctx)); err != nil {
		return err
	}
	file := in.locateSealKey()
	err = sealkey.Protect(file)
	if errors.Is(err, fs.ErrNotExist) && !hasData(p.dataDir) {
		err = sealkey.Store(file, sealkey.Generate())
	}
	if !sealkey.IsProtected(file) {
		p.report("Seal key", "in the file %s, because systemd credentials do not work here: %v", file, err)
	} else {
		p.report("Seal key", "%s", sealkey.Describe(ctx, file))
	}
	return nil
}

// startServices stores the settings again if there is a database, because an answer may have changed.
// It uses the admin API, since a command line would show a bucket's credentials.
func (in installer) startServices(ctx context.Context) error {
	p := in.plan
	hadData := hasData(p.dataDir)
	if err := in.restartServer(ctx); err != nil || !hadData {
		return err
	}
	if err := callAdmin(ctx, p.dataDir, http.MethodPatch, "/admin/v1/settings", map[string]any{"values": p.stored, "restart": true}); err != nil {
		return err
	}
	if out, err := in.server.runCommand(ctx, "", "ctl", "settings", "apply", "--restart"); err != nil { // it waits for the result
		return fmt.Errorf("%w\n%s", err, out)
	}
	return in.restartServer(ctx) // a service may not have noticed the change yet
}

func (in installer) restartServer(ctx context.Context) error {
	p := in.plan
	in.server.stopChild()
	if err := in.server.start(ctx); err != nil {
		return err
	}
	err := in.server.await(ctx, startTimeout, func() error {
		return errors.Join(
			callAdmin(ctx, p.dataDir, http.MethodGet, "/readyz", nil),
			callSocket(ctx, datadir.KMSOpsSocket(datadir.KMS(p.dataDir)), http.MethodGet, "/readyz", nil, nil),
			callSocket(ctx, locateIdentitySocket(p.dataDir), http.MethodGet, "/readyz", nil, nil),
		)
	})
	if err != nil {
		// Only the appliance knows why a service exits.
		if findings, _ := in.listFindings(ctx); len(findings) > 0 {
			err = fmt.Errorf("%w\n`sotto doctor` reports:\n%s", err, doctor.Print(findings))
		}
	}
	return err
}

// appointOfficer saves the credential before the KMS learns it, so that no interruption can lose it.
func (in installer) appointOfficer(ctx context.Context) error {
	p := in.plan
	if p.state.OfficerKey == "" {
		p.state.OfficerKey = "ko_" + id.Secret()
	}
	if err := p.state.save(ctx); err != nil {
		return err
	}
	officer := ops.Named{Name: officerName, Credential: p.state.OfficerKey}
	if err := callSocket(ctx, datadir.KMSOpsSocket(datadir.KMS(p.dataDir)), http.MethodPost, "/v1/officers/single", officer, &officer); err != nil {
		return fmt.Errorf("%w; if this persists, %s", err, describeReset(p.dataDir))
	}
	p.report("Approvals", "single-administrator mode: the kit alone lets a service read all messages, or deletes keys;\n"+
		"`sotto kms officers require-two` requires a second person")
	return nil
}

// approveRecorder takes the connector's key from its own directory, and not from the appliance.
func (in installer) approveRecorder(ctx context.Context) error {
	p := in.plan
	if r := p.appliance.Recording; !r.Enabled || !r.Connector || r.ConnectorSocket != "" || r.ConnectorTokenFile != "" {
		p.report("Recording", "the configuration runs no connector here, so none was approved")
		return nil
	}
	var keys []servicekey.Key
	err := in.server.await(ctx, startTimeout, func() (err error) {
		if keys, err = servicekey.Read(servicekey.Locate(datadir.Recorder(p.dataDir))); err == nil && len(keys) != 1 {
			err = fmt.Errorf("the connector lists %d keys", len(keys))
		}
		return err
	})
	if err != nil {
		return err
	}
	key := base64.StdEncoding.EncodeToString(keys[0].Key)
	_, err = in.server.runCommand(ctx, p.state.OfficerKey, "kms", "approve", "recorder", key, "--officer-file=-")
	if err == nil {
		p.report("Recording", "on; recordings are encrypted with your organization's keys")
	}
	return err
}

func (in installer) enableSearch(ctx context.Context) error {
	p := in.plan
	if !*p.Search {
		p.report("Search", "off; the console can turn it on")
		if !exists(datadir.Content(p.dataDir)) {
			return nil
		}
		_, err := in.server.runCommand(ctx, "", "kms", "consent", "index", "off") // an earlier run may have consented
		return err
	}
	if _, err := in.server.runCommand(ctx, p.state.OfficerKey, "content", "enable", "search", "--officer-file=-"); err != nil {
		return err
	}
	err := in.server.await(ctx, startTimeout, func() error {
		status, err := in.server.runCommand(ctx, "", "content", "status")
		if !strings.Contains(status, "search: running") {
			return errors.Join(errors.New(status), err)
		}
		return nil
	})
	if err == nil {
		p.report("Search", "on")
	}
	return err
}

func (in installer) makeBackup(ctx context.Context) error {
	p := in.plan
	if out, err := in.server.runCommand(ctx, "", "backup"); err != nil {
		return fmt.Errorf("%w\n%s", err, out)
	}
	to, note := p.appliance.Backup.To[0], ""
	if mount.IsSameDevice(to, p.dataDir) {
		note = "\nThat is the disk of the data: copy it elsewhere regularly, or add a bucket in the console."
	}
	p.report("Backups", "every %d h to %s; the first one is complete%s", p.appliance.Backup.EveryHours, to, note)
	return nil
}

// deliverKit removes the machine's copy of the backup key and of the officer's credential.
func (in installer) deliverKit(context.Context) error {
	p, backup := in.plan, in.plan.appliance.Backup
	sealKey, err := sealkey.Read(in.locateSealKey())
	if err != nil {
		return err
	}
	kit := recoverykit.Kit{
		URL: p.appliance.Server.URL, Destination: kitrecord.SelectDestination(backup.To), Credentials: backup.BucketCredentials,
		BackupKey: p.state.BackupKey, SealKey: string(sealKey), OfficerKey: p.state.OfficerKey, Signed: true,
	}
	if backup.CredentialsFile != "" {
		if kit.Credentials, err = config.ReadSecret(backup.CredentialsFile); err != nil {
			return err
		}
	}
	file, exposed := cmp.Or(p.KitFile, exposure.Stdout), p.state.Exposed
	if err := kitrecord.Write(p.dataDir, kit, sealkey.Identify(kit.SealKey), exposed); err != nil {
		return err
	}
	if p.KitFile == "" {
		fmt.Fprint(p.Stderr, "\nThis is your recovery kit. It is shown once: store it in a password manager now.\n\n")
		_, err = p.Stdout.Write(kit.Encode())
	} else if err = atomicfile.Put(p.KitFile, kit.Encode(), 0o600); err == nil {
		fmt.Fprintf(p.Stderr, "\nThe only copy of your recovery kit is %s. Move it off this machine now.\n", p.KitFile)
	}
	if err != nil {
		return err
	}
	exposure.Warn(p.Stderr, "the recovery kit", file)
	if exposed && exposure.IsMachineProtected() {
		fmt.Fprintf(p.Stderr, "warning: an earlier run has written secrets of this kit to the disk unencrypted; %s\n", replaceKitAdvice)
	}
	if exposure.IsOnDisk(file) {
		if err := kitrecord.Write(p.dataDir, kit, sealkey.Identify(kit.SealKey), true); err != nil {
			fmt.Fprintln(p.Stderr, "warning:", err) // the kit must not be delivered twice
		}
	}
	return p.state.remove()
}

func (in installer) configureForwarding(ctx context.Context) error {
	if !in.plan.managed {
		return nil
	}
	return hostsetup.ConfigureForwarding(ctx, systemd.Appliance, in.plan.KernelForwarding, in.plan.Stderr)
}
