package backups

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/exposure"
	"github.com/sotto-edge/sotto/control/trial"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

// RestoreTrial restores a set into a new directory, as a trial copy. It changes nothing elsewhere. c.Load must
// read the copy's configuration. c.ConfigFile and environ describe the original, if the set has no configuration.
func RestoreTrial(ctx context.Context, c RecoverConfig, dir string, environ []string, out io.Writer) error {
	switch entries, err := os.ReadDir(dir); {
	case c.Verify || c.Force:
		return errors.New("restore: --trial cannot be combined with --verify or --force")
	case !c.FromDestination():
		return errors.New("restore: --trial needs --kit, or a directory or a bucket in --from")
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("restore: %w", err)
	case trial.IsCopy(dir):
		return fmt.Errorf("restore: %s has an earlier trial copy: stop and delete it, or name a new directory with --data", dir)
	case len(entries) > 0 || datadir.IsSeparated(dir):
		return fmt.Errorf("restore: %s is in use: name a new directory for the trial copy with --data", dir)
	}
	if err := c.configureTrial(ctx, dir, environ); err != nil {
		return fmt.Errorf("restore: %w", err)
	}
	node, err := c.Load()
	if err != nil {
		return err
	}
	keys := "Its keys are not encrypted"
	if systemd.Manages(systemd.ConfigFile) {
		// Without a seal key, there are no recovery copies: a trial copy is restored again instead.
		if err := node.describeSecrets(nil).CreateKeys(ctx); err == nil {
			keys = "It has all your data"
		} else if exposure.IsMachineProtected() {
			return fmt.Errorf("restore: protect the keys of the trial copy: %w", err)
		}
	}
	err = Restore(ctx, c.RestoreConfig, node.ListTargets(), out)
	if err := errors.Join(err, os.RemoveAll(datadir.Cluster(dir))); err != nil { // the copy is no member
		return err
	}
	fmt.Fprintf(out, "restored a trial copy, which reaches no other server and makes no backups. Start it with\n\n  sotto serve --config %s\n\n"+
		"and open %s on this machine. %s, so delete %s when you have finished.\n", trial.LocateConfig(dir), node.Config.Server.URL, keys, dir)
	return nil
}

// configureTrial marks the directory before it has any data.
func (c RecoverConfig) configureTrial(ctx context.Context, dir string, environ []string) error {
	saved, err := c.fetchConfiguration(ctx)
	if err == nil {
		err = atomicfile.Folder(dir)
	}
	if err != nil {
		return err
	}
	file := c.ConfigFile
	if saved != nil {
		file = filepath.Join(dir, "original.toml")
		if saved.Environment != nil {
			environ = append(systemd.ParseEnvironment(string(saved.Environment.Content)), environ...)
		}
		if err := atomicfile.Put(file, saved.Document.Content, 0o600); err != nil {
			return err
		}
		defer os.Remove(file)
	}
	original, err := config.Read(file, environ)
	if err != nil {
		return err
	}
	return trial.WriteConfig(dir, original)
}
