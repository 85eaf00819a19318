package backups

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/control/backup/place"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

// WriteConfig configures Write.
type WriteConfig struct {
	Secret
	Output  string // must not exist
	Version string // of this program, for the manifest
}

// Write writes a backup of the target and prints a summary to out. The output file appears only
// once it is complete.
func Write(ctx context.Context, c WriteConfig, target Target, out io.Writer) error {
	recipients, err := c.recipients()
	if err != nil {
		return fmt.Errorf("backup: %w", err)
	}
	if err := probeOutput(filepath.Dir(c.Output)); err != nil {
		return err
	}
	target.alone = true
	if seed, err := readSigningSeed(filepath.Dir(target.Dir)); err == nil && target.signingKey == nil { // the file can then replace a part of a set
		target.signingKey = seed.deriveKey(target.Name)
	}
	return c.writePart(ctx, target, recipients, out)
}

// WriteSet writes a backup of each enabled service into a directory, as NAME.age. Without a secret it
// uses backup.keys. A part that fails does not stop the others.
func (n Node) WriteSet(ctx context.Context, secret Secret, dir string, out io.Writer) (err error) {
	var recipients []age.Recipient
	switch {
	case secret != Secret{}:
		recipients, err = secret.recipients()
	case len(n.Config.Backup.Keys) > 0:
		recipients, err = ScheduleOf(n.Config.Backup).parseKeys()
	default:
		err = errors.New("backup.keys is not set: pass --key-file or --passphrase-file")
	}
	if err != nil {
		return fmt.Errorf("backup: %w", err)
	}
	if err := probeOutput(dir); err != nil {
		return err
	}
	sealed, omitted, err := encryptConfiguration(n.ConfigFile, recipients)
	var end func(isFinished bool) error
	if err == nil {
		end, err = beginSet(dir, n.ListTargets())
	}
	if err != nil {
		return fmt.Errorf("backup: %w", err)
	}
	defer func() { err = errors.Join(err, end(err == nil || ctx.Err() == nil)) }()
	seed, unreadable := readSigningSeed(datadir.ServicesRoot(n.Core.Dir))
	if unreadable != nil {
		seed = generateSigningSeed() // for this set only
	}
	trust := &trustList{Signers: []signer{{Keys: seed.listPublicKeys()}}, Signed: map[string]signedPart{}}
	for _, t := range moveToEnd(n.ListTargets(), Target.isKMS) {
		if _, absent := os.Stat(t.Dir); !t.enabled && (absent != nil || t.hasDatabase() || t.recordings != "") {
			continue // the keys of a service that is turned off are still approved, and are kept
		}
		if t.configuration = []byte{}; t.Name == n.selectCarrier() {
			t.configuration = sealed
		}
		part := WriteConfig{Output: filepath.Join(dir, t.Name+".age"), Version: n.Version}
		if t.signingKey == nil {
			t.signingKey = seed.deriveKey(t.Name)
		}
		if t.signingKey != nil {
			trust.Signed[t.Name] = signedPart{Key: formatPublicKey(t.signingKey)}
		} else if t.isKMS() {
			t.fillInventory = func(inv *inventory) error { inv.Trust = trust; return nil }
		}
		write := part.writePart
		if t.recordings != "" {
			write = part.writeRecordings
		}
		if failure := write(ctx, t, recipients, out); ctx.Err() != nil {
			return errors.Join(err, explainInterruptedBackup(ctx))
		} else if failure != nil {
			err = errors.Join(err, fmt.Errorf("the set lacks %s: %w", t.Name, failure))
		}
	}
	printOmitted(omitted, out)
	return err
}

func explainInterruptedBackup(ctx context.Context) error {
	return fmt.Errorf("backup: %w; repeat the command", context.Cause(ctx))
}

// unfinishedSetFile is in the directory of a manual set until its command has tried every part.
const unfinishedSetFile = "backup-unfinished"

// beginSet claims a directory that is new or empty, or removes the set that an interrupted command has begun in it.
func beginSet(dir string, targets []Target) (end func(isFinished bool) error, _ error) {
	if err := os.Mkdir(dir, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, err
	}
	name := filepath.Join(dir, unfinishedSetFile)
	marker, err := os.OpenFile(name, os.O_RDWR|syscall.O_NOFOLLOW, 0)
	if errors.Is(err, fs.ErrNotExist) {
		if err := checkEmptyDirectory(dir); err != nil {
			return nil, err
		}
		marker, err = os.OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	}
	if err != nil {
		return nil, err
	}
	if errors.Is(syscall.Flock(int(marker.Fd()), syscall.LOCK_EX|syscall.LOCK_NB), syscall.EWOULDBLOCK) || !isPresent(name) {
		return nil, errors.Join(fmt.Errorf("another command is writing a set into %s", dir), marker.Close())
	}
	err = os.RemoveAll(filepath.Join(dir, mirrorName))
	for _, t := range targets {
		err = errors.Join(err, os.RemoveAll(filepath.Join(dir, t.Name+".age")), os.RemoveAll(filepath.Join(dir, t.Name)))
	}
	if err != nil {
		return nil, errors.Join(err, marker.Close())
	}
	return func(isFinished bool) error {
		if !isFinished {
			return marker.Close()
		}
		return errors.Join(os.Remove(name), marker.Close(), atomicfile.Sync(dir))
	}, nil
}

func isPresent(file string) bool {
	_, err := os.Lstat(file)
	return err == nil
}

func checkEmptyDirectory(dir string) error {
	if entries, _ := os.ReadDir(dir); slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() != "lost+found" }) {
		return fmt.Errorf("%s is not empty", dir)
	}
	return nil
}

func (c WriteConfig) writeRecordings(ctx context.Context, target Target, recipients []age.Recipient, out io.Writer) error {
	dir := filepath.Dir(c.Output)
	m := newRecordingMirror(target, place.Folder{In: dir, Name: target.Name}, dir, recipients)
	target.fillInventory = m.fillInventory
	if err := c.writePart(ctx, target, recipients, io.Discard); err != nil {
		return err
	}
	if _, err := m.update(ctx); err != nil {
		return err
	}
	fmt.Fprintf(out, "%s: %d directories of recordings\n", c.Output, len(m.listed))
	return nil
}

func (c WriteConfig) writePart(ctx context.Context, target Target, recipients []age.Recipient, out io.Writer) error {
	if err := target.kind().CheckDirectory(target.Dir, "backup"); err != nil && target.recordings == "" {
		return fmt.Errorf("backup: %w", err)
	}
	part, err := atomicfile.StageFile(filepath.Dir(c.Output))
	if err != nil {
		return fmt.Errorf("backup: %w", err)
	}
	defer part.Discard()
	var m backup.Manifest
	err = target.asOwner(func() (err error) {
		source := target.source(c.Version)
		if source.Now = time.Now(); target.archives != nil { // it has no destination to share them in
			source.Files = append(source.Files, target.archives.Dir)
		}
		if m, err = backup.Write(ctx, part, source, recipients...); err == nil && target.hasDatabase() {
			err = target.getLossMarker().Probe(ctx) // another node may have created the tables again
		}
		if err == nil && target.archives != nil {
			target.checkAuditChain(ctx, target.Store, filepath.Join(target.Dir, target.archives.Dir), out)
		}
		return err
	})
	if err != nil {
		return err
	}
	// The blobs come first, so that the command can be repeated as long as any are missing.
	var blobReport bytes.Buffer
	blobErr := writeBlobs(ctx, target, c.Output, &blobReport)
	if ctx.Err() != nil {
		return explainInterruptedBackup(ctx)
	}
	if err := part.Create(c.Output); errors.Is(err, os.ErrExist) {
		return fmt.Errorf("backup: %s: %w; move it away, or choose another --output", c.Output, errors.Unwrap(err))
	} else if err != nil {
		return fmt.Errorf("backup: %w", err)
	}
	fmt.Fprintf(out, "%s: %s\n", c.Output, summarize(m))
	if target.Markers != nil && target.Markers.IsLost() {
		fmt.Fprintf(out, "warning: the database was lost, so %s holds only its replacement; keep the earlier backups\n", c.Output)
	}
	fmt.Fprint(out, &blobReport)
	return blobErr
}

func summarize(m backup.Manifest) string {
	files, rows := 0, int64(0)
	for _, e := range m.Entries {
		if strings.HasPrefix(e.Name, "files/") {
			files++
		}
	}
	for _, t := range m.Tables {
		rows += t.Rows
	}
	if len(m.Versions) == 0 {
		return fmt.Sprintf("%d files, written by sotto %s at %s", files, m.Program, formatTime(m.Made))
	}
	return fmt.Sprintf("%d files and %d rows of %d tables, written by sotto %s at %s", files, rows, len(m.Tables), m.Program, m.Made.Format(time.RFC3339))
}
