package provision

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/destination"
	"github.com/sotto-edge/sotto/control/dirlock"
	"github.com/sotto-edge/sotto/control/hostsetup"
	"github.com/sotto-edge/sotto/control/settings"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/feature/cluster/dbcluster"
	"github.com/sotto-edge/sotto/feature/cluster/join"
	"github.com/sotto-edge/sotto/feature/cluster/member"
	"github.com/sotto-edge/sotto/feature/cluster/pki"
	"github.com/sotto-edge/sotto/internal/format/tomledit"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

// JoinConfig configures [Node.Join].
type JoinConfig struct {
	Overrides map[string]string // configuration values by key
	Force     bool              // replace files that differ, and leave this node's own data unused
	// JoinService installs the bundle of the KMS or of the identity service, unless it has joined.
	JoinService func(l Layout, service, bundle string) error
	// CreateStorageKeys, if not nil, is called before a new member writes the secrets of any service. It
	// may move the services' directories.
	CreateStorageKeys func(Layout) error
	// ProtectKeys, if not nil, is called once the node has become a member.
	ProtectKeys func()
}

// Join installs an invitation, once the configuration is valid and the inviting node has accepted the
// token and this node's name. The node becomes a member last, because the cluster then counts on it.
// On a member it updates the configuration and the files. In a cluster that [Node.CreateCluster] has
// made, it then starts the node, its server of the database and keepalived. A node that was removed
// when the database got new keys first leaves, and sets its copy aside.
func (n Node) Join(ctx context.Context, in Invitation, cfg JoinConfig) error {
	clearPostgresEnvironment()
	if in.Edition != n.Edition {
		return errors.New("the inviting node runs another program: all nodes must run sotto, or all sotto-edge")
	}
	own, err := n.readDocument()
	if err != nil {
		return err
	}
	doc, err := tomledit.Parse(in.Config.Content)
	if err != nil {
		return fmt.Errorf("the invitation's configuration: %w", err)
	}
	token, err := join.ParseToken(in.Token)
	if err != nil {
		return err
	}
	unset, err := mergeSettings(doc, own, cfg.Overrides, findRoute(token.Addr))
	if err != nil {
		return err
	}
	l, err := n.loadStaged(doc, in.selectFiles(doc))
	if err != nil {
		return err
	}
	isMember, err := l.checkCandidate(in.Token, cfg.Force)
	isReturning := in.Machine != nil && in.Machine.Database != nil && in.Machine.Database.IsSuccessor()
	if err == nil && (!isMember || isReturning) {
		err = member.Setup{Config: l.Config, DataDir: l.DataDir}.CheckJoin(ctx, in.Token)
	}
	if err == nil && isReturning { // a removed node restarts again and again, and takes its ports each time
		err = n.stopUnits(ctx)
	}
	if err != nil {
		return err
	}
	machine, err := n.planMachine(ctx, l, doc, in, token.Addr)
	if err != nil {
		return err
	}
	if machine != nil { // put its keys where a repeated join does, so that this one then writes nothing
		own, doc = doc, in.parseConfig()
		if _, err := mergeSettings(doc, own, cfg.Overrides, findRoute(token.Addr)); err != nil {
			return err
		}
	}
	if err := n.installConfiguration(l, in, doc, cfg.Force, isReturning); err != nil {
		return err
	}
	if isReturning {
		if err := machine.leaveFormerCluster(ctx, l); err != nil {
			return err
		}
		isMember = false
	}
	if l, err = n.loadWith(in.addSettings); err != nil {
		return err
	}
	if machine != nil && slices.Contains(l.Config.Backup.To, destination.DefaultDirectory) {
		if err := hostsetup.CreateBackupDir(destination.DefaultDirectory, "sotto"); err != nil {
			return fmt.Errorf("create the directory for backups: %w", err)
		}
	}
	if !isMember && cfg.CreateStorageKeys != nil {
		if err := cfg.CreateStorageKeys(l); err != nil {
			return fmt.Errorf("create the storage keys: %w", err)
		}
		if l, err = n.loadWith(in.addSettings); err != nil {
			return err
		}
	}
	if err := n.installDatabaseAccess(ctx, l, in.selectFiles(doc), machine); err != nil {
		return err
	}
	for _, d := range l.Services {
		if err := n.joinService(l, d, in, cfg); err != nil {
			return fmt.Errorf("%s: %w", d.Name, err)
		}
	}
	if unset = slices.DeleteFunc(unset, func(key string) bool { return doc.Get(key) != nil }); len(unset) > 0 {
		fmt.Fprintf(n.Out, "These keys of the inviting node were not copied, and may need a value here: %s.\n", strings.Join(unset, ", "))
	}
	if isMember {
		fmt.Fprintln(n.Out, "This node is already a member. Restart it if a file was written.")
		return machine.start(ctx, l)
	}
	if err := l.removePublishedCertificates(); err != nil {
		return err
	}
	setup := member.Setup{Config: l.Config, DataDir: l.DataDir}
	err = setup.WhileStopped(func() error {
		change, err := setup.Join(ctx, in.Token)
		if err == nil {
			if machine == nil {
				change.Notes = append(change.Notes, "Start it now.")
			}
			n.printChange("Node %s joined cluster %s.", change)
		}
		return err
	})
	if err != nil {
		return err
	}
	if cfg.ProtectKeys != nil {
		cfg.ProtectKeys()
	}
	return machine.start(ctx, l)
}

// printChange prints a format with the node's name and the cluster's ID, and then the notes.
func (n Node) printChange(format string, change admin.MembershipChange) {
	fmt.Fprintf(n.Out, format+"\n", change.Node, change.Cluster)
	for _, note := range change.Notes {
		fmt.Fprintln(n.Out, n.Edition.RenameCommands(note))
	}
}

// removePublishedCertificates removes the public copies of the certificates that the node had before
// the join. Another service could read one before its owner starts, and would keep trusting it.
func (l Layout) removePublishedCertificates() (err error) {
	for _, path := range []string{datadir.KMSCertificate(l.DataDir), datadir.IdentityCertificate(l.DataDir)} {
		err = errors.Join(err, l.accessPath(path, func() error { return os.RemoveAll(path) }))
	}
	return err
}

// checkCandidate returns an error unless the node may join the cluster of a token.
func (l Layout) checkCandidate(text string, force bool) (isMember bool, _ error) {
	token, err := join.ParseToken(text)
	if err != nil {
		return false, err
	}
	if l.Config.Cluster.WitnessOnly {
		return false, errors.New("a witness-only node needs none of these secrets: use `sotto ctl cluster token` and `sotto ctl cluster join`")
	}
	if dir := datadir.Cluster(l.DataDir); pki.Exists(dir) {
		identity, err := pki.Load(dir)
		if err == nil && identity.Authority().Pin() != token.Pin {
			err = errors.New("this node is a member of another cluster: run `sotto ctl cluster leave` first")
		}
		return true, err
	}
	if _, running := dirlock.ReadInstance(l.DataDir); running {
		return false, errors.New("stop this node first, with `systemctl stop` and the program's name")
	}
	if _, err := os.Lstat(datadir.CoreDatabase(l.DataDir)); err == nil && !force {
		return false, fmt.Errorf("this node has data of its own in %s, which a join does not merge: --force keeps it on disk, unused", l.DataDir)
	}
	return false, nil
}

// addSettings stands in for the node's own copy of the settings, which it writes when it starts.
func (in Invitation) addSettings(base *config.Report, _ string) *config.Report {
	report, _ := settings.State{Values: in.Settings}.Apply(base) // the node reports what it ignores
	return report
}

// selectFiles returns the invitation's files that a configuration names.
func (in Invitation) selectFiles(doc *tomledit.Document) (files []file) {
	offered := map[string]file{}
	for _, f := range in.Files {
		offered[f.Path] = f
	}
	for _, path := range listFiles(doc, func(path string) []byte { return offered[path].Content }) {
		if f, ok := offered[path]; ok && filepath.IsAbs(path) {
			files = append(files, f)
		}
	}
	return files
}

// loadStaged validates a configuration as if it and its files had been written.
func (n Node) loadStaged(doc *tomledit.Document, files []file) (Layout, error) {
	contents := map[string][]byte{}
	for _, f := range files {
		contents[f.Path] = f.Content
	}
	cfg, err := config.LoadStaged("the new configuration", doc.Bytes(), contents)
	if err != nil {
		return Layout{}, err
	}
	return n.resolveLayout(cfg)
}

// installConfiguration writes the configuration and its files, except for those of installDatabaseAccess.
// It checks all of them first. hasNewKeys means that the cluster has replaced its CA and passwords.
func (n Node) installConfiguration(l Layout, in Invitation, doc *tomledit.Document, force, hasNewKeys bool) error {
	in.Config.Path, in.Config.Content = n.ConfigFile, doc.Bytes()
	files := append(in.selectFiles(doc), in.Config)
	if hasNewKeys { // the former CA marks the machine until its data has been set aside
		files = slices.DeleteFunc(files, func(f file) bool { return f.isDatabaseFile() || f.Path == dbcluster.CAFile })
	}
	var conflicts []string
	for _, f := range files {
		if _, _, err := f.resolveOwner(); err != nil {
			return fmt.Errorf("%s: %w", f.Path, err)
		}
		switch own, err := l.readFile(f.Path); {
		case errors.Is(err, fs.ErrNotExist):
		case err != nil:
			return err
		case f.Path != n.ConfigFile && !bytes.Equal(own.Content, f.Content):
			conflicts = append(conflicts, f.Path)
		}
	}
	if len(conflicts) > 0 && !force {
		return fmt.Errorf("these files differ from the inviting node's: %s; --force replaces them and keeps copies", strings.Join(conflicts, ", "))
	}
	if err := errors.Join(os.MkdirAll(filepath.Dir(l.DataDir), 0o755), atomicfile.Folder(l.DataDir)); err != nil {
		return err
	}
	for _, f := range slices.DeleteFunc(files, file.isDatabaseFile) {
		if err := l.installFile(f, n.Out); err != nil {
			return err
		}
	}
	return nil
}

// installDatabaseAccess writes the secrets for the databases, whose form depends on the machine's protection,
// and tests them.
func (n Node) installDatabaseAccess(ctx context.Context, l Layout, files []file, machine *machinePlan) error {
	for _, f := range files {
		if !f.isDatabaseFile() {
			continue
		}
		if err := l.installFile(f, n.Out); err != nil {
			return err
		}
	}
	machine.adoptProtection(l)
	if err := machine.installClient(ctx); err != nil {
		return err
	}
	for _, db := range l.listDatabases() {
		if err := Execute(ctx, db.url, "SELECT"); err != nil {
			return fmt.Errorf("%s: %w", db.key, err)
		}
	}
	return nil
}

// joinService installs a service's bundle or keys. A directory that root creates here is given to
// the service when it starts.
func (n Node) joinService(l Layout, d supervisor.Descriptor, in Invitation, cfg JoinConfig) error {
	bundle, keys := in.Bundles[d.Name], in.Keys[d.Name]
	if !d.Configured || bundle == "" && len(keys) == 0 {
		return nil
	}
	if err := l.accessPath(d.Dirs[0], func() error { return atomicfile.Folder(d.Dirs[0]) }); err != nil {
		return err
	}
	if bundle != "" {
		return cfg.JoinService(l, d.Name, bundle)
	}
	for _, pattern := range d.JoinFiles {
		for _, name := range slices.Sorted(maps.Keys(keys)) {
			if matches, _ := filepath.Match(pattern, name); !matches { // no pattern matches a separator
				continue
			}
			f := newPrivateFile(filepath.Join(d.Dirs[0], name), os.Geteuid(), string(keys[name]))
			own, err := l.readFile(f.Path)
			switch {
			case errors.Is(err, fs.ErrNotExist): // no path is printed, because the package's first start moves the directory
				if err = l.installFile(f, io.Discard); err == nil {
					fmt.Fprintf(n.Out, "Wrote the file %q of the %s service.\n", name, d.Name)
				}
			case cfg.Force || name == datadir.SIPSecretKey: // no other key opens the shared database
				err = l.installFile(f, n.Out)
			case err == nil && !bytes.Equal(own.Content, f.Content):
				fmt.Fprintf(n.Out, "Kept this node's own %s; --force replaces it.\n", f.Path)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}
