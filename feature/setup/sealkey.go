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

	"github.com/sotto-edge/sotto/control/servicesecrets"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/internal/format/recoverykit"
	"github.com/sotto-edge/sotto/internal/format/textfile"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/secretfile"
	"github.com/sotto-edge/sotto/internal/system/dirowner"
	"github.com/sotto-edge/sotto/internal/system/systemd"
	"github.com/sotto-edge/sotto/kms/sealkey"
)

const maxKitBytes = 64 << 10

// Node describes an existing installation on this machine.
type Node struct {
	ConfigFile, DataDir string
	Services            supervisor.Descriptors
	UsesShares          bool     // kms.sealed
	BackupKeys          []string // backup.keys
}

func (n Node) describeSecrets(sealKey []byte) servicesecrets.Machine {
	if n.UsesShares { // a key that is still here is a retired one
		sealKey = nil
	}
	return servicesecrets.Machine{DataDir: n.DataDir, Services: n.Services, SealKey: sealKey}
}

// readKitOrKey accepts a copy of the seal key in place of a recovery kit.
func readKitOrKey(name string) (recoverykit.Kit, error) {
	source, err := recoverykit.Open(name)
	if err != nil {
		return recoverykit.Kit{}, err
	}
	defer source.Close()
	text, err := io.ReadAll(io.LimitReader(source, maxKitBytes))
	defer clear(text)
	if err != nil {
		return recoverykit.Kit{}, err
	}
	if key := bytes.TrimSpace(textfile.Decode(text)); sealkey.CheckFormat(key) == nil {
		return recoverykit.Kit{SealKey: string(key)}, nil
	}
	kit, err := recoverykit.Parse(text)
	if err != nil {
		return kit, fmt.Errorf("%s: %w", name, err)
	}
	return kit, nil
}

// repairSealKey installs the key of a recovery kit, as a credential if protect is set. Without kitFile,
// it does so only if a kit was copied to the key file. It never replaces a key that can be read.
func repairSealKey(file, kitFile string, protect bool) error {
	var kit recoverykit.Kit
	var err error
	if kitFile != "" {
		kit, err = readKitOrKey(kitFile)
	} else {
		text, _ := atomicfile.Read(file, maxKitBytes) // sealkey.Read reports the error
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
	case err != nil && protect:
		if err := sealkey.Store(file, []byte(kit.SealKey+"\n")); err != nil {
			return err
		}
		return dirowner.Run(filepath.Dir(file), func() error { return os.RemoveAll(file) }) // it would take precedence
	case err != nil:
		return dirowner.Run(filepath.Dir(file), func() error { return atomicfile.Put(file, []byte(kit.SealKey+"\n"), 0o400) })
	case string(bytes.TrimSpace(current)) != kit.SealKey:
		return fmt.Errorf("the recovery kit has another seal key than the installed one; to replace that, first move %s and %s away",
			file, sealkey.LocateCredential(file).File)
	}
	return nil
}

// isKMSNew reports whether the KMS has yet to create its root key: the installation has no data, or it
// is protected, outside a cluster, and has never run a KMS. Otherwise a missing seal key is a lost one.
func isKMSNew(dataDir string) bool {
	dir := datadir.KMS(dataDir)
	return !hasData(dataDir) ||
		secretfile.LocateCredential(dir).IsInstalled() && !exists(filepath.Join(dir, "static-seed")) && !exists(datadir.Cluster(dataDir))
}

// prepareFirstStart creates the directories of a new installation and, with createKey, the seal key of
// a new KMS, which could write it only to a plain file.
func prepareFirstStart(ctx context.Context, dataDir string, createKey bool) error {
	if !hasData(dataDir) {
		if err := systemd.Prepare(ctx); err != nil {
			return err
		}
	}
	file := datadir.KMSSealKey(datadir.KMS(dataDir))
	if !createKey || !isKMSNew(dataDir) || exists(file) || sealkey.HasCredential(file) {
		return nil
	}
	return sealkey.Store(file, sealkey.Generate())
}

// ManageSealKey runs `sotto setup seal-key`, whose actions are print, protect and unprotect. kitFile may
// be empty.
func ManageSealKey(ctx context.Context, action, kitFile string, node Node, out io.Writer) error {
	configFile, dataDir := node.ConfigFile, node.DataDir
	usesKey := node.Services.Runs("kms") && !node.UsesShares
	if action == "protect" && systemd.Manages(configFile) {
		if err := prepareFirstStart(ctx, dataDir, usesKey && kitFile == ""); err != nil {
			return err
		}
	}
	file := datadir.KMSSealKey(datadir.KMS(dataDir))
	if action == "print" && kitFile != "" {
		return errors.New("--kit needs the action protect or unprotect")
	} else if action != "print" && datadir.IsSeparated(dataDir) {
		if err := repairSealKey(file, kitFile, action == "protect"); err != nil {
			return err
		}
	}
	key, err := sealkey.Read(file)
	needsKey := action == "print" || usesKey
	if err != nil && (needsKey || !errors.Is(err, fs.ErrNotExist)) {
		return fmt.Errorf("read the seal key: %w; %s\nIf the KMS is sealed with shares, it has no seal key: set kms.sealed", err, sealkey.AdviseRecovery(file))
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
		if err := dirowner.Run(filepath.Dir(file), func() error { return atomicfile.Put(file, key, 0o400) }); err != nil {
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
