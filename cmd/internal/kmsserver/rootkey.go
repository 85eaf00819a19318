package kmsserver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/user"
	"path/filepath"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/service"
	"github.com/sotto-edge/sotto/control/dirlock"
	"github.com/sotto-edge/sotto/control/servicesecrets"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/secretfile"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/seal"
	"github.com/sotto-edge/sotto/kms/sealkey"
)

// Location identifies the storage of a KMS.
type Location struct {
	Data     string
	Database string // empty: SQLite in Data
	Domain   string
}

// NewSeal selects what will wrap the root key. Exactly one field is set.
type NewSeal struct {
	NewShares  string // THRESHOLD/TOTAL
	NewSealKey string // file to create
	NewModule  string // command line of sotto-hsm
}

// locateCredential returns the key file that a systemd credential must stand in for, or "".
func (n NewSeal) locateCredential() string {
	file, err := filepath.Abs(n.NewSealKey)
	if _, absent := os.Lstat(file); err != nil || absent == nil || !sealkey.NeedsCredential(file) {
		return ""
	}
	return file
}

// checkUsable refuses a seal with which the KMS in a data directory could not start.
func (n NewSeal) checkUsable(dataDir string) error {
	if n.NewModule != "" && datadir.KindKMS.IsBuiltIn(dataDir) {
		return fmt.Errorf("kms: %s belongs to an appliance's built-in KMS, and only a standalone KMS can use a hardware module", dataDir)
	}
	return nil
}

func (n NewSeal) create(dataDir string) (seal.Keeper, []seal.Share, error) {
	switch file := n.locateCredential(); {
	case file != "":
		key := sealkey.Generate()
		defer clear(key)
		if err := sealkey.Store(file, key); err != nil {
			return nil, nil, fmt.Errorf("kms: store the new seal key in a systemd credential, which needs root: %w", err)
		}
		k, err := seal.ParseKeyFile(key)
		return k, nil, err
	case n.NewSealKey != "":
		k, err := seal.NewFile(n.NewSealKey, dataDir)
		return k, nil, err
	case n.NewModule != "":
		k, err := startModule(n.NewModule)
		return k, nil, err
	}
	var threshold, total int
	if c, err := fmt.Sscanf(n.NewShares, "%d/%d", &threshold, &total); c != 2 || err != nil {
		return nil, nil, fmt.Errorf("kms: invalid --new-shares %q: expected THRESHOLD/TOTAL, such as 3/5", n.NewShares)
	}
	return seal.NewShares(threshold, total)
}

func printShares(w io.Writer, shares []seal.Share) {
	if len(shares) == 0 {
		return
	}
	fmt.Fprintf(w, "Give one share to each holder. Shares are shown only once and are not stored. Without enough of them, all keys are lost.\n\n")
	for _, s := range shares {
		fmt.Fprintf(w, "  %d  %s\n", s.Number(), s.Text())
	}
	fmt.Fprintln(w)
}

// checkExists refuses a mistaken location, in which locking and opening would create a KMS's files.
func (c Location) checkExists(ctx context.Context) error {
	_, err := os.Stat(c.Data)
	if data := service.KMSData(c.Data, ""); err == nil && c.Database == "" {
		if lost := data.LossMarker().Check(ctx); lost != nil {
			return lost
		}
		_, err = os.Stat(data.Store().Database)
	}
	if err != nil {
		return fmt.Errorf("kms: no KMS found; name its directory with --data, and a PostgreSQL database with --database: %w", err)
	}
	return nil
}

// openStore opens the database, but creates none in place of a lost one.
func (c Location) openStore(ctx context.Context) (*store.Store, error) {
	data := service.KMSData(c.Data, c.Database)
	if err := data.LossMarker().Check(ctx); err != nil {
		return nil, err
	}
	return store.Open(ctx, data.Store())
}

// Init creates the first root key and prints its shares, if it has any.
func Init(ctx context.Context, c Location, with NewSeal, out io.Writer) (err error) {
	if err := with.checkUsable(c.Data); err != nil {
		return err
	}
	lock, err := dirlock.Lock(c.Data)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, lock.Release()) }()
	s, err := c.openStore(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	if file := with.locateCredential(); file != "" && sealkey.HasCredential(file) {
		return fmt.Errorf("kms: %s already holds a seal key", sealkey.LocateCredential(file).File)
	}
	wrapper, shares, err := with.create(c.Data)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, wrapper.Close()) }()
	if err := seal.New(time.Now).Init(ctx, s, wrapper); err != nil {
		return err
	}
	printShares(out, shares)
	return nil
}

// Reshare re-wraps the root key, records that in the audit log, and prints the new shares, if there
// are any. The KMS must be stopped.
func Reshare(ctx context.Context, c Location, from UnsealConfig, to NewSeal, out io.Writer) (err error) {
	if err := to.checkUsable(c.Data); err != nil {
		return err
	}
	if err := c.checkExists(ctx); err != nil {
		return err
	}
	lock, err := dirlock.Lock(c.Data)
	if err != nil {
		return fmt.Errorf("%w (stop the KMS first: it keeps using the seal that unsealed it)", err)
	}
	defer func() { err = errors.Join(err, lock.Release()) }()
	operator, err := user.Current()
	if err != nil {
		return err
	}
	s, err := c.openStore(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	from.KeyFile = cmp.Or(from.KeyFile, datadir.KMSSealKey(c.Data))
	current, err := from.openWrapper(c.Data)
	if err != nil {
		return err
	}
	barrier := seal.New(time.Now)
	if err := barrier.Unseal(ctx, s, current); err != nil {
		return errors.Join(err, current.Close())
	}
	defer func() { err = errors.Join(err, barrier.Seal()) }()
	ring, err := keyring.Open(keyring.Config{Host: c.Domain, Store: s, Barrier: barrier})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, ring.Close()) }()
	hasStorageKeys := secretfile.LocateCredential(c.Data).IsInstalled()
	if hasStorageKeys { // before the change, so that an interruption cannot omit it
		if err := servicesecrets.RetireKeys(filepath.Dir(filepath.Clean(c.Data))); err != nil {
			return fmt.Errorf("kms: mark the services' storage keys for replacement, which needs root: %w", err)
		}
	}
	protected, restoreCredential := to.locateCredential(), func() error { return nil }
	if protected != "" && sealkey.HasCredential(protected) {
		if previous, err := sealkey.Read(protected); err == nil { // otherwise --seal-key has named the key
			defer clear(previous)
			restoreCredential = func() error { return sealkey.Store(protected, previous) }
		}
		fmt.Fprintf(out, previousKeyAdvice, "credential", sealkey.LocateCredential(protected).File+".replaced-TIME")
	}
	restoreFile, err := to.setAsideFile(from.KeyFile, out)
	if err != nil {
		return errors.Join(err, restoreFile())
	}
	next, shares, err := to.create(c.Data)
	if err != nil {
		return errors.Join(err, restoreFile())
	}
	if next.ID() == current.ID() {
		return errors.Join(fmt.Errorf("kms: %s already wraps the root key; create another key with `sotto-hsm --key NEW-LABEL --create`, "+
			"and add `--key NEW-LABEL` to the command line in --new-module", next.ID()), next.Close())
	}
	// Print first: a crash after the change would otherwise lose the shares, and all keys with them.
	printShares(out, shares)
	switch err := ring.Reshare(ctx, operator.Username, next); {
	case errors.Is(err, store.ErrUnknown):
		return errors.Join(fmt.Errorf("kms: the outcome is unknown: either %s or %s unseals the root key; keep both and try each: %w", current.ID(), next.ID(), err), next.Close())
	case err != nil:
		return errors.Join(fmt.Errorf("kms: the root key is unchanged, and %s does not unseal it: %w", next.ID(), err), next.Close(), restoreCredential(), restoreFile())
	}
	fmt.Fprintf(out, "The root key is now wrapped by %s; %s no longer unseals it.\n", next.ID(), current.ID())
	fmt.Fprintln(out, "If you have a recovery kit, print a new one with `sotto recovery-kit` once the KMS runs with the new seal: the old kit cannot restore later backups.")
	fmt.Fprintln(out, "Older backups still need the old kit, seal key or shares.")
	if protected != "" {
		if advice := sealkey.AdviseAfterTheft(protected); advice != "" {
			fmt.Fprintln(out, advice)
		}
	} else if hasStorageKeys {
		if err := retireSealKey(c.Data, out); err != nil {
			return err
		}
	}
	if to.NewShares != "" && datadir.KindKMS.IsBuiltIn(c.Data) {
		fmt.Fprintln(out, "Set kms.sealed in the configuration, unless it is set.")
	}
	if hasStorageKeys {
		fmt.Fprintln(out, "Before you start Sotto, run `sotto setup seal-key protect`, which replaces the services' storage keys.")
	}
	return nil
}

const previousKeyAdvice = "The previous %s is kept as %s. If this command is interrupted and the KMS does not start, move it back.\n"

// setAsideFile renames an unprotected key file whose place the new key takes. The function that it returns undoes that.
func (n NewSeal) setAsideFile(currentFile string, out io.Writer) (restore func() error, _ error) {
	restore = func() error { return nil }
	file, err := filepath.Abs(n.NewSealKey)
	if err != nil || !isSameFile(n.NewSealKey, currentFile) || sealkey.NeedsCredential(file) || sealkey.HasCredential(file) {
		return restore, err
	}
	kept, err := sealkey.Retire(file)
	for _, name := range kept {
		fmt.Fprintf(out, previousKeyAdvice, "seal key", name)
		restore = func() error { return os.Rename(name, file) }
	}
	return restore, err
}

func isSameFile(a, b string) bool {
	first, errFirst := os.Lstat(a)
	second, errSecond := os.Lstat(b)
	return errFirst == nil && errSecond == nil && os.SameFile(first, second)
}

// retireSealKey moves a former seal key away, or the new storage keys would get recovery copies under it.
func retireSealKey(dataDir string, out io.Writer) error {
	kept, err := sealkey.Retire(datadir.KMSSealKey(dataDir))
	for _, file := range kept {
		fmt.Fprintf(out, "The previous seal key is kept as %s. Delete it once the KMS runs.\n", file)
	}
	if err != nil {
		return fmt.Errorf("kms: the seal has changed, but the previous seal key is still in place; move it away, and run `sotto setup seal-key protect`: %w", err)
	}
	return nil
}
