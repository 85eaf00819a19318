package backups

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/sotto-edge/sotto/control/dirlock"
	"github.com/sotto-edge/sotto/control/exposure"
	"github.com/sotto-edge/sotto/control/kitrecord"
	"github.com/sotto-edge/sotto/internal/format/recoverykit"
	"github.com/sotto-edge/sotto/internal/format/tomledit"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/datadir/datamarker"
	"github.com/sotto-edge/sotto/internal/system/mount"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/system/systemd"
	"github.com/sotto-edge/sotto/kms/sealkey"
)

// startTimeout is how long Recover waits for the services to become ready.
const startTimeout = 90 * time.Second

// RecoverConfig configures Recover and ExtractConfiguration.
type RecoverConfig struct {
	RestoreConfig
	ConfigFile string               // where the configuration belongs
	DataDir    string               // replaces the one of the configuration; may be empty
	Load       func() (Node, error) // reads the configuration that is in place
	Default    Node                 // a node with the default configuration
	NoStart    bool
}

// ReadKit takes the secrets, and by default the source, from a recovery kit. The file "-" is stdin, and
// "" is none.
func (c *RestoreConfig) ReadKit(file string) (err error) {
	if file == "" {
		return c.openSource()
	}
	c.kitFile = file
	c.kit, err = recoverykit.ReadFile(file)
	if c.From = cmp.Or(c.From, c.kit.Destination); err == nil {
		err = c.openSource()
	}
	switch {
	case err != nil:
		return fmt.Errorf("restore: %w", err)
	case c.kit.BackupKey == "":
		return errors.New("restore: the recovery kit has no backup key")
	case !c.FromDestination():
		return fmt.Errorf("restore: there is no directory %q: mount or copy the backups there, or name their directory or bucket with --from", c.From)
	}
	return nil
}

// listOptionalTargets returns the targets for a set whose configuration is unknown. Its inventory says
// which of them it should have.
func (c RecoverConfig) listOptionalTargets() []Target {
	targets := c.Default.ListTargets()
	for i := 1; i < len(targets); i++ {
		targets[i].optional, targets[i].enabled = !targets[i].isKMS() || !c.hasSealKey(), false
	}
	return targets
}

// Recover restores the configuration and then the data, and starts the systemd units if it can.
func Recover(ctx context.Context, c RecoverConfig, out io.Writer) error {
	if c.Verify {
		return Restore(ctx, c.RestoreConfig, c.listOptionalTargets(), out)
	}
	managed := systemd.Manages(c.ConfigFile)
	if managed {
		if err := systemd.StopUnlessActive(ctx); err != nil {
			return fmt.Errorf("restore: %w", err)
		}
	}
	if node, err := c.Load(); err == nil {
		if running, ok := dirlock.ReadInstance(node.Core.Dir); ok {
			return fmt.Errorf("restore: process %d serves %s; stop it first (with the package: `systemctl stop sotto`)", running.PID, node.Core.Dir)
		}
	}
	if err := c.restoreNode(ctx, managed, out); err != nil {
		if managed {
			fmt.Fprintln(out, "note: Sotto remains stopped")
		}
		return err
	}
	if !managed || c.NoStart {
		fmt.Fprintln(out, "restored; start Sotto, and run `sotto doctor`")
		return nil
	}
	if err := c.startUnits(ctx, out); err != nil {
		return fmt.Errorf("restore: the data is restored, but the start failed; correct that and run `systemctl restart sotto`: %w", err)
	}
	return nil
}

// restoreNode restores the configuration and the data of a stopped node.
func (c RecoverConfig) restoreNode(ctx context.Context, managed bool, out io.Writer) error {
	omitted, err := c.installConfiguration(ctx, out)
	if err != nil {
		return err
	}
	node, err := c.Load()
	isNew := err == nil && datamarker.IsEmpty(node.Core.Dir)
	if isNew {
		err = datamarker.Remove(c.ConfigFile)
	}
	if err == nil && managed {
		if err = systemd.Prepare(ctx); err == nil {
			node, err = c.Load() // the services' directories have moved
		}
		if err == nil {
			err = node.createRecordingsDirectory()
		}
	}
	if err != nil {
		printOmitted(omitted, out)
		return fmt.Errorf("%w\nno data was restored; correct that and repeat the command", err)
	}
	c.protectSealKey = managed
	// With the storage keys in place, no secret is restored unencrypted. A restore that is refused
	// must not change the protection of existing data.
	protect := func() error { return c.protectServiceKeys(ctx, node, out) }
	if managed && (isNew || c.Force && node.describeSecrets(nil).HasCredentials()) {
		if err := protect(); err != nil {
			return err
		}
	} else if managed {
		c.beforeApply = protect
	}
	if err := Restore(ctx, c.RestoreConfig, node.ListTargets(), out); err != nil {
		return err
	}
	if c.DataDir != "" && !namesDataDir(c.ConfigFile, node.Core.Dir) {
		fmt.Fprintf(out, "warning: the configuration does not name %s: set server.data_dir, or always start Sotto with --data\n", node.Core.Dir)
	}
	if isNew && node.Config.Server.DataDir != "" && datamarker.IsOnRootFileSystem(node.Core.Dir) {
		fmt.Fprintf(out, "warning: %s was created on the root file system. If it belongs on another disk, "+
			"stop Sotto, delete the restored data, mount the disk and repeat the command\n", node.Core.Dir)
	}
	if err := errors.Join(datamarker.Write(c.ConfigFile, node.Core.Dir), kitrecord.Write(node.Core.Dir, c.kit, sealkey.Identify(c.kit.SealKey), exposure.IsOnDisk(c.kitFile))); err != nil {
		fmt.Fprintf(out, "warning: %v\n", err)
	}
	if err := c.adoptNodeName(node, out); err != nil {
		return fmt.Errorf("restore: set cluster.name: %w", err)
	}
	return nil
}

// createRecordingsDirectory creates a missing recording.directory outside the data directory, which the
// appliance's user cannot. Only the configuration file can name it.
func (n Node) createRecordingsDirectory() error {
	dir := filepath.Clean(n.Config.Recording.Directory)
	if _, err := os.Lstat(dir); err == nil || !filepath.IsAbs(dir) || strings.HasPrefix(dir, filepath.Clean(n.Core.Dir)+"/") {
		return nil
	}
	data, err := os.Stat(n.Core.Dir)
	if err := errors.Join(err, systemd.CreatePublicDir(filepath.Dir(dir)), os.Mkdir(dir, 0o700)); err != nil {
		return err
	}
	owner := data.Sys().(*syscall.Stat_t)
	return os.Lchown(dir, int(owner.Uid), int(owner.Gid))
}

// installConfiguration returns the files that the backup omits.
func (c RecoverConfig) installConfiguration(ctx context.Context, out io.Writer) (omitted []string, _ error) {
	saved, err := c.fetchConfiguration(ctx)
	if err != nil {
		return nil, err
	}
	current, err := os.ReadFile(c.ConfigFile)
	switch inPlace := err == nil && !systemd.IsPlaceholder(current); {
	case saved == nil && (inPlace || c.ConfigFile == ""), !c.hasSealKey() && inPlace:
		return nil, nil
	case saved == nil:
		return nil, fmt.Errorf("the set has no configuration: put your copy at %s, and repeat the command", c.ConfigFile)
	case !c.hasSealKey():
		return nil, errors.New("without a seal key, the configuration in the backup cannot be authenticated: " +
			"write it out with --extract-config DIR, review and install it, and repeat the command")
	case c.ConfigFile == "":
		return nil, fmt.Errorf("name the file for the configuration with --config; it was %q", saved.Path)
	}
	file := filepath.Clean(c.ConfigFile)
	if saved.ofCluster {
		saved.omitBuiltinPassfiles()
		if err := saved.adaptToMachine(readMachineSettings(file), out); err != nil {
			return nil, err
		}
	}
	if c.DataDir != "" && !bytes.Equal(current, saved.Document.Content) { // the original's own file stays as it is
		if err := saved.replaceDataDir(c.DataDir, out); err != nil {
			return nil, fmt.Errorf("set server.data_dir: %w", err)
		}
	}
	return saved.Omitted, saved.install(file, c.Force, out)
}

// fetchConfiguration returns the configuration of the selected set, or nil. If there is a seal key, it
// comes from a backup of the KMS that this key unseals.
func (c RecoverConfig) fetchConfiguration(ctx context.Context) (_ *configuration, err error) {
	c.Verify = true // nothing is written to a data directory
	r, err := newRestorer(c.RestoreConfig, io.Discard)
	if err != nil {
		return nil, err
	}
	defer func() { err = r.cfg.replaceIfStalled(err) }()
	if r.jobs, err = r.planDatabases(ctx, c.listOptionalTargets()); err != nil {
		return nil, err
	}
	var saved *configuration
	for _, carrier := range []*restoreJob{r.findJob(kmsName), r.jobs[0]} {
		if carrier == nil {
			continue
		}
		if err = carrier.stage(ctx, r.identities); err == nil {
			saved, err = readConfiguration(carrier.staged, r.identities)
		}
		if saved != nil {
			saved.ofCluster = carrier.inventory.isOfCluster()
			saved.openPassfiles(carrier.sealKey)
		}
		if err = errors.Join(err, carrier.close()); err != nil || saved != nil || c.hasSealKey() {
			break
		}
	}
	return saved, err
}

// ExtractConfiguration writes the configuration of a set into a new directory.
func ExtractConfiguration(ctx context.Context, c RecoverConfig, dir string, out io.Writer) error {
	if !c.FromDestination() {
		return errors.New("restore: --extract-config needs a directory or a bucket in --from")
	}
	saved, err := c.fetchConfiguration(ctx)
	if err == nil && saved == nil {
		err = errors.New("the set has no configuration")
	}
	if err == nil {
		err = os.Mkdir(dir, 0o700)
	}
	if err != nil {
		return fmt.Errorf("restore: %w", err)
	}
	printOmitted(saved.Omitted, out)
	if saved.ofCluster {
		fmt.Fprintln(out, foreignAddressesNote)
	}
	return saved.install(filepath.Join(dir, "sotto.toml"), false, out)
}

// adoptNodeName corrects cluster.name, because different nodes may have backed up the appliance and
// the configuration.
func (c RecoverConfig) adoptNodeName(node Node, out io.Writer) error {
	name, configured := readNodeName(node.Core.Dir), node.Config.Cluster.Name
	if name == "" {
		return nil
	}
	fmt.Fprintf(out, "note: this machine is node %s. Run `sotto ctl node remove NAME` for each lost node before its replacement joins\n", name)
	if configured == "" || configured == name {
		return nil
	}
	document, err := saveFile(os.Open(c.ConfigFile))
	if err != nil {
		return err
	}
	edited, err := tomledit.Parse(document.Content)
	if err == nil {
		err = edited.Set("cluster.name", name)
	}
	if err != nil {
		return err
	}
	document.Content = edited.Bytes()
	return document.install(c.ConfigFile, true, io.Discard)
}

func (c RecoverConfig) startUnits(ctx context.Context, out io.Writer) error {
	node, err := c.Load() // with the console's settings
	if err == nil {
		err = systemd.Start(ctx)
	}
	if err != nil {
		return err
	}
	for _, to := range ScheduleOf(node.Config.Backup).ListDirectories() {
		if err := mount.Probe(to, mount.ShortWait); err != nil {
			fmt.Fprintf(out, "warning: %v\n", err)
		} else if _, err := os.Stat(to); err != nil {
			fmt.Fprintf(out, "warning: create or mount %s, or backups to it fail\n", to)
		}
	}
	for deadline := time.Now().Add(startTimeout); ; {
		var waiting error
		for _, s := range node.Services.Examine(node.Core.Dir) {
			if s.Why != nil {
				waiting = errors.Join(waiting, fmt.Errorf("warning: %s is not ready: %w", s.Name, s.Why))
			}
		}
		if waiting == nil {
			break
		}
		if node.Config.KMS.Sealed || time.Now().After(deadline) || !run.Sleep(ctx, activeInterval) {
			fmt.Fprintln(out, waiting)
			break
		}
	}
	fmt.Fprintf(out, "restored and started %s; `sotto doctor` checks it\n", node.Config.Server.URL)
	return nil
}

// BuildKit returns the current recovery kit of a node. keyFile is an earlier kit, or the file with the
// private backup key. officerFile may be empty.
func (n Node) BuildKit(keyFile, officerFile string) (kit recoverykit.Kit, err error) {
	identities, err := Secret{KeyFile: keyFile}.identities()
	if err != nil {
		return kit, err
	}
	earlier, _ := recoverykit.ReadFile(keyFile) // zero for a key file
	schedule := ScheduleOf(n.Config.Backup)
	kit = recoverykit.Kit{URL: n.Config.Server.URL, OfficerKey: earlier.OfficerKey}
	if officerFile != "" {
		text, err := readOrExtract(officerFile, func(k recoverykit.Kit) string { return k.OfficerKey })
		if err != nil {
			return kit, err
		}
		if kit.OfficerKey = strings.TrimSpace(string(text)); !strings.HasPrefix(kit.OfficerKey, "ko_") {
			return kit, fmt.Errorf("%s has no officer's credential, which begins with ko_", officerFile)
		}
	}
	for _, identity := range identities {
		if recipient, err := deriveRecipient(identity); err == nil && slices.Contains(schedule.Keys, fmt.Sprint(recipient)) {
			kit.BackupKey = fmt.Sprint(identity)
		}
	}
	if kit.BackupKey == "" {
		return kit, fmt.Errorf("%s has no private key of backup.keys", keyFile)
	}
	if kit.Destination = kitrecord.SelectDestination(schedule.To); isBucket(kit.Destination) {
		if kit.Credentials, err = schedule.readCredentials(); err != nil {
			return kit, err
		}
	}
	if !n.Services.Runs(kmsName) || n.Config.KMS.Sealed {
		return kit, nil
	}
	key, err := sealkey.Read(datadir.KMSSealKey(datadir.KMS(n.Core.Dir)))
	kit.SealKey, kit.Signed = string(key), true
	return kit, err
}
