package setup

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/sotto-edge/sotto/internal/control/supervisor"
	"github.com/sotto-edge/sotto/internal/format/recoverykit"
	"github.com/sotto-edge/sotto/internal/kms/sealkey"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

// repairSealKey writes the key of a recovery kit to the key file. Without kitFile, it does so only if a
// kit was copied to that file. It never replaces a key that can be read.
func repairSealKey(file, kitFile string) error {
	var kit recoverykit.Kit
	var err error
	if kitFile != "" {
		kit, err = recoverykit.ReadFile(kitFile)
	} else {
		text, _ := atomicfile.Read(file, 64<<10) // sealkey.Read reports the error
		defer clear(text)
		if kit, err = recoverykit.Parse(text); errors.Is(err, recoverykit.ErrNotKit) {
			return nil
		}
	}
	if err != nil {
		return err
	}
	current, err := sealkey.Read(file)
	defer clear(current)
	switch {
	case kit.SealKey == "":
		return errors.New("the recovery kit has no seal key")
	case err != nil:
		return supervisor.AsOwner(filepath.Dir(file), func() error { return atomicfile.Put(file, []byte(kit.SealKey+"\n"), 0o400) })
	case string(bytes.TrimSpace(current)) != kit.SealKey:
		return fmt.Errorf("the recovery kit has another seal key than the installed one; to replace that, first move %s and %s away",
			file, sealkey.LocateCredential(file).File)
	}
	return nil
}

// ManageSealKey runs `sotto setup seal-key`, whose actions are print, protect and unprotect. kitFile may
// be empty.
func ManageSealKey(ctx context.Context, action, kitFile, configFile, dataDir string, out io.Writer) error {
	file := datadir.KMSSealKey(datadir.KMS(dataDir))
	if action == "print" && kitFile != "" {
		return errors.New("--kit needs the action protect or unprotect")
	} else if action != "print" && datadir.IsSeparated(dataDir) {
		if err := repairSealKey(file, kitFile); err != nil {
			return err
		}
	}
	key, err := sealkey.Read(file)
	if err != nil {
		return fmt.Errorf("read the seal key: %w; %s", err, sealkey.AdviseRecovery(file))
	}
	defer clear(key)
	switch {
	case action == "print":
		_, err = out.Write(key)
		return err
	case !systemd.Manages(configFile) || !datadir.IsSeparated(dataDir):
		return errors.New("a systemd credential needs root, and an installation that runs under the package's units")
	case action == "protect":
		if err := sealkey.Protect(file); err != nil {
			return err
		}
		fmt.Fprintf(out, "The seal key is %s.\nIf you have no copy, save `sotto setup seal-key print` elsewhere now.\n", sealkey.Describe(ctx, file))
		return systemd.Prepare(ctx)
	case sealkey.IsProtected(file):
		if err := supervisor.AsOwner(filepath.Dir(file), func() error { return atomicfile.Put(file, key, 0o400) }); err != nil {
			return err
		}
		// The unit must stop loading the credential before it is removed.
		if err := systemd.Prepare(ctx); err != nil {
			return err
		}
		if err := os.Remove(sealkey.LocateCredential(file).File); err != nil {
			return err
		}
	}
	fmt.Fprintf(out, "The seal key is in the file %s.\n", file)
	return nil
}
