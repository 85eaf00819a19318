// Package setup turns a new machine into a working installation. Call [Run].
//
// Guarantees:
//   - It refuses a machine that has data, unless an unfinished run created that data.
//   - It writes nothing until the answers, DNS and the ports have been checked.
//   - Every later step can be repeated. The secrets of the recovery kit stay in a private file until
//     the kit has been delivered. If the machine's keys can be protected, that file is encrypted too.
//   - A choice that the console can change is stored as a console setting, because the configuration
//     file would override the console.
package setup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/hostsetup"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

// Config configures Run.
type Config struct {
	Answers
	ConfigFile string // absolute
	// Stdin is asked for missing answers if it is a terminal.
	Stdin io.Reader
	// Stdout receives only the recovery kit, and Stderr everything else.
	Stdout, Stderr io.Writer
	// Describe lists the services of an appliance.
	Describe func(cfg config.Config, dataDir string) supervisor.Descriptors
	// CheckPassword applies the identity service's rules, given the user's name and address.
	CheckPassword func(password string, own ...string) error
	// HoldsForeignBackups reports whether a destination has backups that the key does not decrypt.
	HoldsForeignBackups func(ctx context.Context, cfg config.Backup, to string, key age.Identity) (bool, error)
}

// report prints the result of a step.
func (c Config) report(label, format string, args ...any) {
	hostsetup.Report(c.Stderr, label, format, args...)
}

// plan is a checked description of the installation.
type plan struct {
	Config
	state    *state
	managed  bool // by systemd
	password string

	text      []byte         // of the configuration file
	stored    map[string]any // console settings
	appliance config.Config  // the result of both
	dataDir   string
}

// Run sets the installation up, or continues an unfinished run.
func Run(ctx context.Context, cfg Config) error {
	p, err := makePlan(ctx, cfg)
	if err == nil {
		err = systemd.CreatePublicDir(filepath.Dir(cfg.ConfigFile))
	}
	if err == nil {
		err = p.state.acquire(ctx)
	}
	if errors.Is(err, fs.ErrPermission) && os.Geteuid() != 0 {
		err = fmt.Errorf("%w; run as root, or name a configuration file of your own with --config", err)
	}
	if err != nil {
		return fmt.Errorf("setup: %w", err)
	}
	defer p.state.release()
	if err := (installer{p, newServer(p.ConfigFile, p.managed)}).install(ctx); err != nil {
		return fmt.Errorf("setup: %w\nSetup is not finished. Fix the cause and run the command again to continue", err)
	}
	return nil
}
