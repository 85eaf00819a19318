package kmsserver

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/format/textfile"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
	"github.com/sotto-edge/sotto/kms/seal"
	"github.com/sotto-edge/sotto/kms/sealkey"
)

// UnsealConfig selects what unwraps the root key: shares, a hardware module, or else the key file.
type UnsealConfig struct {
	KeyFile string
	Shares  bool   // read shares from Stdin
	Sealed  bool   // start sealed and wait for `sotto kms unseal`
	Module  string // command line of sotto-hsm

	Stdin  io.Reader // may be nil
	Stderr io.Writer // for progress while shares are entered

	dependencies *dependency.Set // tracks a hardware module; may be nil
}

func (c UnsealConfig) withoutFile() bool { return c.Shares || c.Sealed || c.Module != "" }

// OpenBarrier unseals the root key. With a key file and a new database it creates both the file and
// the root key. It never replaces a missing file for a database that has keys.
func (c UnsealConfig) OpenBarrier(ctx context.Context, database *store.Store, dataDir string, log *slog.Logger) (*seal.Barrier, error) {
	barrier := seal.New(time.Now)
	if c.Sealed {
		return barrier, nil
	}
	if !c.withoutFile() {
		atomicfile.RemoveAbandoned(filepath.Dir(c.KeyFile))
	}
	wrapper, err := c.openWrapper(dataDir)
	fresh := !c.withoutFile() && errors.Is(err, fs.ErrNotExist)
	if fresh && sealkey.NeedsCredential(c.KeyFile) {
		return nil, fmt.Errorf("kms: the seal key %s is missing, and only root can create its credential: "+
			"run `sotto setup seal-key protect`, with `--kit -` and the recovery kit unless this KMS is new", c.KeyFile)
	}
	if fresh {
		if err = atomicfile.Folder(filepath.Dir(c.KeyFile)); err == nil {
			wrapper, err = seal.NewFile(c.KeyFile, dataDir)
		}
	}
	if err != nil {
		return nil, err
	}
	err = barrier.Unseal(ctx, database, wrapper)
	if errors.Is(err, seal.ErrNoRoot) && !c.withoutFile() {
		log.Info("root key created", slog.String("seal_key", c.KeyFile))
		if err = barrier.Init(ctx, database, wrapper); err == nil {
			err = barrier.Unseal(ctx, database, wrapper)
		}
	} else if err != nil && fresh {
		err = errors.Join(fmt.Errorf("kms: the seal key %s is missing and the database has keys that require it; restore the file: %w", c.KeyFile, err), os.Remove(c.KeyFile))
	}
	if err != nil {
		return nil, errors.Join(err, wrapper.Close())
	}
	if c.Module != "" {
		trackModule(c.dependencies, wrapper)
	}
	return barrier, nil
}

func (c UnsealConfig) openWrapper(dataDir string) (seal.Keeper, error) {
	switch {
	case c.Shares && c.Module != "":
		return nil, errors.New("kms: --shares and --seal-module cannot be used together")
	case c.Shares:
		return readShares(c.Stdin, c.Stderr)
	case c.Module != "":
		return startModule(c.Module)
	}
	return sealkey.Open(c.KeyFile, dataDir)
}

func startModule(command string) (seal.Keeper, error) {
	words := strings.Fields(command)
	if len(words) == 0 {
		return nil, errors.New("kms: the command line of the hardware module is empty")
	}
	return seal.StartHelper(words[0], words[1:]...)
}

// readShares reads shares, one per line, until the threshold is reached. An invalid share is
// reported and may be entered again.
func readShares(in io.Reader, progress io.Writer) (seal.Keeper, error) {
	if in == nil {
		return nil, seal.ErrFewShares
	}
	var g seal.Gathering
	defer g.Wipe()
	lines := bufio.NewScanner(textfile.NewReader(in))
	for lines.Scan() {
		if strings.TrimSpace(lines.Text()) == "" {
			continue
		}
		share, err := seal.ParseShare(lines.Text())
		if err != nil {
			fmt.Fprintln(progress, err)
			continue
		}
		have, need, err := g.Add(share)
		if err != nil {
			fmt.Fprintln(progress, err)
			continue
		}
		fmt.Fprintf(progress, "share %d: %d of %d\n", share.Number(), have, need)
		if have == need {
			return g.Keeper()
		}
	}
	if err := lines.Err(); err != nil {
		return nil, err
	}
	return g.Keeper() // its error says how many shares are missing
}
