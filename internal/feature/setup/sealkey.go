package setup

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/sotto-edge/sotto/internal/control/servicesecrets"
	"github.com/sotto-edge/sotto/internal/control/supervisor"
	"github.com/sotto-edge/sotto/internal/format/recoverykit"
	"github.com/sotto-edge/sotto/internal/kms/sealkey"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

// Node describes an existing installation on this machine.
type Node struct {
	ConfigFile, DataDir string
	Services            supervisor.Descriptors
	UsesShares          bool // kms.sealed
}

func (n Node) describeSecrets(sealKey []byte) servicesecrets.Machine {
	if n.UsesShares { // a key that is still here is a retired one
		sealKey = nil
	}
	return servicesecrets.Machine{DataDir: n.DataDir, Services: n.Services, SealKey: sealKey}
}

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
func ManageSealKey(ctx context.Context, action, kitFile string, node Node, out io.Writer) error {
	configFile, dataDir := node.ConfigFile, node.DataDir
	file := datadir.KMSSealKey(datadir.KMS(dataDir))
	if action == "print" && kitFile != "" {
		return errors.New("--kit needs the action protect or unprotect")
	} else if action != "print" && datadir.IsSeparated(dataDir) {
		if err := repairSealKey(file, kitFile); err != nil {
			return err
		}
	}
	key, err := sealkey.Read(file)
	needsKey := action == "print" || node.Services.Runs("kms") && !node.UsesShares
	if err != nil && (needsKey || !errors.Is(err, fs.ErrNotExist)) {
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
		return protectKeys(ctx, node, file, key, out)
	}
	return unprotectKeys(ctx, node, file, key, out)
}

// protectKeys protects the seal key, unless key is nil, and the services' keys.
func protectKeys(ctx context.Context, node Node, file string, key []byte, out io.Writer) error {
	if key != nil {
		if err := sealkey.Protect(file); err != nil {
			return err
		}
		fmt.Fprintf(out, "The seal key is %s.\nIf you have no copy, save `sotto setup seal-key print` elsewhere now.\n", sealkey.Describe(ctx, file))
	}
	secrets := node.describeSecrets(key)
	if err := secrets.Protect(ctx); err != nil {
		return fmt.Errorf("protect the services' keys: %w\nFix the cause and run the command again", err)
	}
	fmt.Fprintf(out, "The services' keys are %s.\n", describeServiceKeys(ctx, secrets))
	if node.UsesShares {
		fmt.Fprintln(out, "If the KMS has restarted, it is sealed: run `sotto kms unseal`.")
	}
	return nil
}

// unprotectKeys reverses protectKeys.
func unprotectKeys(ctx context.Context, node Node, file string, key []byte, out io.Writer) error {
	if err := node.describeSecrets(key).Unprotect(ctx); err != nil {
		return fmt.Errorf("decrypt the services' keys: %w", err)
	}
	fmt.Fprintln(out, "The services' keys are in plain files.")
	if key == nil {
		return nil
	}
	if sealkey.IsProtected(file) {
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
