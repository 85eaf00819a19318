// Package provision implements `sotto setup`: it prepares the databases of a cluster, and copies the
// configuration and the secrets of one node to another.
//
// Call [Node.CreateCluster], or only [Node.PrepareDatabases], on the first node. Then call
// [Node.Invite] on a member and [Node.Join] on each further node.
//
// Guarantees:
//   - The work is done in the operator's process. No secret of a service passes through an appliance.
//   - Each operation can be repeated, also after a failure.
//   - A file that is replaced is kept under another name.
package provision

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/edition"
	"github.com/sotto-edge/sotto/control/kmsdomain"
	"github.com/sotto-edge/sotto/control/settings"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/internal/format/tomledit"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/system/dirowner"
)

// Node is the installation on this machine.
type Node struct {
	Edition    edition.Edition
	ConfigFile string // an absolute path
	// Describe returns the descriptors of the services.
	Describe func(cfg config.Config, dataDir string) supervisor.Descriptors
	// FindTakenPorts returns a problem for each key whose port another program uses. running is the
	// configuration of the server that runs on dir, or nil. Only CreateCluster and Join need it.
	FindTakenPorts func(cfg config.Config, running *config.Config, dir string) []config.Problem
	Out            io.Writer // for progress and notes
}

// Layout is a node's configuration, and what follows from it.
type Layout struct {
	Config   config.Config
	DataDir  string
	Services supervisor.Descriptors
}

// Load reads the configuration file and the console's settings. It ignores the SOTTO_ variables, which
// are not copied.
func (n Node) Load() (Layout, error) { return n.loadWith(settings.Load) }

func (n Node) loadWith(addStored func(base *config.Report, dataDir string) *config.Report) (Layout, error) {
	report, err := config.Read(n.ConfigFile, nil)
	if err == nil {
		n.Edition.Restrict(report)
		err = report.Err()
	}
	if err != nil {
		return Layout{}, err
	}
	l, err := n.resolveLayout(report.Config)
	if err != nil {
		return l, err
	}
	kmsdomain.Inherit(report, l.DataDir)
	return n.resolveLayout(addStored(report, l.DataDir).Config)
}

func (n Node) resolveLayout(cfg config.Config) (Layout, error) {
	dir, err := config.ResolveDataDir(cfg.Server.DataDir, os.Getenv, os.Getuid())
	return Layout{cfg, dir, n.Describe(cfg, dir)}, err
}

// readDocument returns an empty document if there is no configuration file.
func (n Node) readDocument() (*tomledit.Document, error) {
	text, err := os.ReadFile(n.ConfigFile)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	doc, err := tomledit.Parse(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", n.ConfigFile, err)
	}
	return doc, nil
}

// writeDocument validates and replaces the configuration file, which keeps its owner and mode.
func (n Node) writeDocument(l Layout, doc *tomledit.Document) error {
	if _, err := config.Load("the new configuration", doc.Bytes()); err != nil {
		return err
	}
	f, err := l.readFile(n.ConfigFile)
	if err != nil {
		return err
	}
	f.Content = doc.Bytes()
	return l.installFile(f, n.Out)
}

// findUser returns the ID of the user that runs the appliance (supervisor.Core) or a service.
func (l Layout) findUser(name string) int {
	if os.Geteuid() != 0 {
		return os.Geteuid()
	}
	// Without systemd units, an appliance that is not root runs the services as its own user.
	if uid := readOwner(l.DataDir); uid != 0 && (name == supervisor.Core || !datadir.IsSeparated(l.DataDir)) {
		return uid
	}
	account, uid := "sotto", 0
	for _, d := range l.Services {
		if d.Name == name {
			account, uid = "sotto-"+name, d.FallbackUID
		}
	}
	if u, err := user.Lookup(account); err == nil {
		uid, _ = strconv.Atoi(u.Uid) // numeric on Unix
	}
	return uid
}

// readOwner returns 0 if the file does not exist.
func readOwner(path string) int {
	info, err := os.Stat(path)
	if err != nil {
		return 0
	}
	return int(info.Sys().(*syscall.Stat_t).Uid)
}

// accessPath runs work as the first of Sotto's users that owns a directory above a path. That user
// could otherwise plant a link, and have root copy or replace the secret of another.
func (l Layout) accessPath(path string, work func() error) error {
	users := []int{l.findUser(supervisor.Core)}
	for _, d := range l.Services {
		users = append(users, l.findUser(d.Name))
	}
	for _, dir := range listParents(path) {
		if uid := readOwner(dir); uid != 0 && slices.Contains(users, uid) {
			return dirowner.Run(dir, work)
		}
	}
	return work()
}

// listParents returns the directories above a path, from the top and without the root.
func listParents(path string) (dirs []string) {
	for dir := filepath.Dir(path); dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		dirs = slices.Insert(dirs, 0, dir)
	}
	return dirs
}

// clearPostgresEnvironment removes the operator's PG variables, which the services do not have.
// PGPASSWORD in particular would override their passfiles.
func clearPostgresEnvironment() {
	for _, pair := range os.Environ() {
		if name, _, _ := strings.Cut(pair, "="); strings.HasPrefix(name, "PG") {
			_ = os.Unsetenv(name) // the name is valid
		}
	}
}
