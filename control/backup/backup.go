// Package backup writes the state that an installation cannot recreate to one encrypted file, and
// restores it.
//
// Call [Write] to make a backup, and [Open] followed by [Opened.Verify] or [Opened.Restore] to read
// one. A backup is an age file that holds a tar archive of the files, a consistent snapshot of all
// database rows, and a manifest with the SHA-256 of each entry. An incremental backup omits the
// rows that its full backup has. The package guarantees that:
//   - a backup can be made while the service runs;
//   - a backup that is truncated, modified or encrypted to another key is refused before anything
//     is changed;
//   - Verify loads the backup into a temporary database and compares every row;
//   - Restore overwrites nothing unless forced;
//   - the keys of services stay in memory until Restore writes them to their final place.
//
// Package regular schedules backups.
package backup

import (
	"archive/tar"
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/secretfile"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// The numbers of the layouts in the archive. A program that knows only the first refuses what it could not restore.
const (
	formatFull        = 1
	formatIncremental = 2
	formatFiles       = 3 // without a database
)

const (
	manifestName     = "manifest.json"
	rowsPrefix       = "rows/"
	attachmentPrefix = "attachments/"
	chunkBytes       = 256 << 10 // of rows in one entry, on average
	chunkLimit       = 4 << 20
	entryLimit       = 64 << 20
	entries          = 1 << 20 // most of them
)

// Manifest lists the entries before it, with their hashes.
type Manifest struct {
	Format   int               `json:"format"`
	Program  string            `json:"program"`
	Made     time.Time         `json:"made"`
	Full     string            `json:"full,omitempty"` // name of the backup that has what an incremental one leaves out
	Versions map[string]int64  `json:"versions"`       // of the tables, by domain
	Tables   map[string]Digest `json:"tables"`
	Entries  []Entry           `json:"entries"`
	// Migrated has the domains that a later program than the writer had migrated or added, with their
	// versions. The rows are then of those versions, and Versions has the last that the writer knew.
	Migrated map[string]int64 `json:"migrated,omitempty"`
}

// Entry is one file of the archive, or rows that the full backup has.
type Entry struct {
	Name   string `json:"name"`
	Size   int64  `json:"size"`
	SHA256 string `json:"sha256"`
	InFull bool   `json:"in_full,omitempty"`
}

// Full is what is remembered of a full backup, so that later ones can leave out what it has: who makes backups cannot open them.
type Full struct {
	Name string   `json:"name"`
	Rows []string `json:"rows"` // SHA-256 of each of its entries with rows
}

// Remember returns that of a full backup which is kept under a name.
func (m Manifest) Remember(name string) Full {
	f := Full{Name: name}
	for _, e := range m.Entries {
		if strings.HasPrefix(e.Name, rowsPrefix) {
			f.Rows = append(f.Rows, e.SHA256)
		}
	}
	return f
}

// Source is what is backed up.
type Source struct {
	Dir     string       // the data directory
	Files   []string     // files and whole directories in Dir, or patterns with *; missing ones are skipped
	Store   store.Config // zero: only files are backed up
	Program string       // its version, for the manifest
	Now     time.Time
	Full    *Full // the base of an incremental backup; nil: a full backup
	// Attach, if set, returns named data for [Opened.ReadAttachment], which a restore does not install.
	Attach func() (map[string][]byte, error)
	// SigningKey, if set, signs the manifest for [Opened.IsSignedBy].
	SigningKey ed25519.PrivateKey
}

// Write writes a backup for the recipients.
func Write(ctx context.Context, w io.Writer, src Source, recipients ...age.Recipient) (m Manifest, err error) {
	sealed, err := age.Encrypt(w, recipients...)
	if err != nil {
		return m, fmt.Errorf("backup: encrypt: %w", err)
	}
	a := &archive{tar: tar.NewWriter(sealed), manifest: Manifest{Format: formatFull, Program: src.Program, Made: src.Now.UTC(), Tables: map[string]Digest{}}}
	if src.Store.Database == "" && len(src.Store.Domains) == 0 {
		a.manifest.Format = formatFiles
	} else if err := a.addDatabase(ctx, src); err != nil {
		return m, fmt.Errorf("backup: %w", err)
	}
	if err := errors.Join(a.addFiles(src), a.addAttachments(src)); err != nil {
		return m, fmt.Errorf("backup: %w", err)
	}
	text, err := json.MarshalIndent(a.manifest, "", "  ")
	if err != nil {
		return m, fmt.Errorf("backup: manifest: %w", err)
	}
	if err := errors.Join(a.add(manifestName, 0o600, text), a.addSignature(src.SigningKey, text), a.tar.Close(), sealed.Close()); err != nil {
		return m, fmt.Errorf("backup: %w", err)
	}
	return a.manifest, nil
}

// archive is a backup that is being written.
type archive struct {
	tar      *tar.Writer
	manifest Manifest
	have     map[string]bool // SHA-256 of rows that are left out
}

func (a *archive) add(name string, mode fs.FileMode, content []byte) error {
	h := &tar.Header{Name: name, Mode: int64(mode.Perm()), Size: int64(len(content)), ModTime: a.manifest.Made, Typeflag: tar.TypeReg, Format: tar.FormatPAX}
	if err := a.tar.WriteHeader(h); err != nil {
		return err
	}
	if _, err := a.tar.Write(content); err != nil {
		return err
	}
	a.manifest.Entries = append(a.manifest.Entries, Entry{Name: name, Size: h.Size, SHA256: hash(content)})
	return nil
}

func (a *archive) addDatabase(ctx context.Context, src Source) (err error) {
	db, err := store.Inspect(ctx, src.Store)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	if src.Full != nil {
		a.manifest.Format, a.manifest.Full, a.have = formatIncremental, src.Full.Name, map[string]bool{}
		for _, sum := range src.Full.Rows {
			a.have[sum] = true
		}
	}
	// The versions are read first, so that a migration during the backup fails its verification.
	if a.manifest.Versions, err = db.ReadExistingVersions(ctx); err != nil {
		return err
	}
	if a.manifest.Migrated, err = db.ReadNewerVersions(ctx); err != nil {
		return err
	}
	return a.rows(ctx, db)
}

func (a *archive) addAttachments(src Source) error {
	if src.Attach == nil {
		return nil
	}
	attachments, err := src.Attach()
	for _, name := range slices.Sorted(maps.Keys(attachments)) {
		err = errors.Join(err, a.add(attachmentPrefix+name, 0o600, attachments[name]))
	}
	return err
}

func (a *archive) addFiles(src Source) (err error) {
	for _, pattern := range src.Files {
		names := []string{pattern}
		if strings.Contains(pattern, "*") {
			if names, err = fs.Glob(os.DirFS(src.Dir), pattern); err != nil {
				return err
			}
		}
		for _, name := range names {
			if err := a.addTree(src.Dir, name); err != nil {
				return err
			}
		}
	}
	return nil
}

func (a *archive) addTree(dir, name string) error {
	return filepath.WalkDir(filepath.Join(dir, name), func(file string, d fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		info, err := d.Info()
		if err != nil {
			return err
		}
		content, err := secretfile.Read(file) // a backup must open on another machine
		if err != nil {
			return err
		}
		rel, err := filepath.Rel(dir, file)
		if err != nil {
			return err
		}
		return a.add(path.Join("files", filepath.ToSlash(rel)), info.Mode(), content)
	})
}

func (a *archive) rows(ctx context.Context, db *store.Store) error {
	var last store.Table
	var chunk []byte
	n := 0
	flush := func() error {
		if len(chunk) == 0 {
			return nil
		}
		n++
		name, sum := fmt.Sprintf("%s%06d-%s.jsonl", rowsPrefix, n, last.Name), hash(chunk)
		defer func() { chunk = chunk[:0] }()
		if a.have[sum] {
			a.manifest.Entries = append(a.manifest.Entries, Entry{Name: name, Size: int64(len(chunk)), SHA256: sum, InFull: true})
			return nil
		}
		return a.add(name, 0o600, chunk)
	}
	err := db.Dump(ctx, func(t store.Table, values []any) error {
		if t.Name != last.Name || len(chunk) >= chunkLimit {
			if err := flush(); err != nil {
				return err
			}
		}
		if last = t; len(chunk) == 0 {
			head, err := json.Marshal(t)
			if err != nil {
				return err
			}
			chunk = append(append(chunk, head...), '\n')
		}
		line, err := encodeRow(values)
		if err != nil {
			return fmt.Errorf("table %s: %w", t.Name, err)
		}
		a.manifest.Tables[t.Name] = a.manifest.Tables[t.Name].with(t, line)
		chunk = append(append(chunk, line...), '\n')
		if cutsAfter(line) {
			return flush()
		}
		return nil
	})
	return errors.Join(err, flush())
}

// cutsAfter says whether an entry ends with a row: the row itself decides, so that one more or less changes the entry that it is in and
// no later one. A long row does so more often, and entries are about as long in every table.
func cutsAfter(line []byte) bool {
	return uint64(crc32.ChecksumIEEE(line))*chunkBytes < uint64(len(line))<<32
}

func hash(b []byte) string {
	sum := sha256.Sum256(b)
	return hex.EncodeToString(sum[:])
}

// Opened is a backup that has been decrypted and found whole, unpacked in a folder that only its owner can read.
type Opened struct {
	Manifest Manifest
	staging  *atomicfile.Staging
	dir      string  // its path
	lacks    []Entry // rows that only the full backup has
	// secrets has the files that a storage key would cover, by entry name. They are never unpacked,
	// because the disk keeps the content of a deleted file.
	secrets map[string]secret

	signed, signature []byte // nil: the backup is unsigned
}

// secret is a file that is kept in memory.
type secret struct {
	content []byte
	mode    fs.FileMode
}

// Open reads a whole backup into a new folder inside dir, [os.TempDir] if that is empty, and checks every entry against the manifest. Close
// removes the folder. An incremental backup needs Complete before its rows are of use.
func Open(r io.Reader, dir string, identities ...age.Identity) (_ *Opened, err error) {
	plain, err := age.Decrypt(r, identities...)
	if _, ok := errors.AsType[*age.NoIdentityMatchError](err); ok {
		return nil, fmt.Errorf("backup: decrypt: this recovery kit, key or passphrase does not open the backup (%w)", err)
	} else if err != nil {
		return nil, fmt.Errorf("backup: decrypt: the file is empty, damaged, unreadable or not a backup (%w)", err)
	}
	o := &Opened{secrets: map[string]secret{}}
	if o.staging, err = atomicfile.StageDirectory(dir); err != nil {
		return nil, fmt.Errorf("backup: %w", err)
	}
	o.dir = o.staging.Name()
	defer func() {
		if err != nil {
			err = errors.Join(err, o.Close())
		}
	}()
	found, err := o.unpack(tar.NewReader(plain))
	if err != nil {
		return nil, err
	}
	// Behind the archive is nothing but its padding; the last chunk of age is there only if the file is whole.
	if _, err := io.Copy(io.Discard, plain); err != nil {
		return nil, fmt.Errorf("backup: damaged or truncated: %w", err)
	}
	m := o.Manifest
	if m.Format < formatFull || m.Format > formatFiles {
		return nil, fmt.Errorf("backup: unsupported format %d: this version reads formats %d to %d", m.Format, formatFull, formatFiles)
	}
	own := make([]Entry, 0, len(found))
	for _, e := range m.Entries {
		if e.InFull {
			o.lacks = append(o.lacks, e)
		} else {
			own = append(own, e)
		}
	}
	if !slices.Equal(own, found) || (m.Full != "") != (m.Format == formatIncremental) || len(o.lacks) > 0 && m.Full == "" {
		return nil, errors.New("backup: the contents do not match the manifest")
	}
	return o, nil
}

// Complete takes what an incremental backup has left out from its full one.
func (o *Opened) Complete(full io.Reader, identities ...age.Identity) (err error) {
	f, err := Open(full, filepath.Dir(o.dir), identities...) // the same file system, for links
	if err != nil {
		return fmt.Errorf("%w (the full backup %s)", err, o.Manifest.Full)
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	has := map[string]string{}
	for _, e := range f.Manifest.Entries {
		if strings.HasPrefix(e.Name, rowsPrefix) && !e.InFull {
			has[e.SHA256] = e.Name
		}
	}
	for _, e := range o.lacks {
		from, ok := has[e.SHA256]
		if !ok {
			return fmt.Errorf("backup: wrong full backup: this incremental backup needs %s", o.Manifest.Full)
		}
		if !strings.HasPrefix(e.Name, rowsPrefix) || !inside(e.Name) {
			return fmt.Errorf("backup: entry %q has a path outside the archive", e.Name)
		}
		to := filepath.Join(o.dir, filepath.FromSlash(e.Name))
		if err := errors.Join(os.MkdirAll(filepath.Dir(to), 0o700), os.Link(filepath.Join(f.dir, filepath.FromSlash(from)), to)); err != nil {
			return fmt.Errorf("backup: %w", err)
		}
	}
	o.lacks = nil
	return nil
}

// inside says whether the name of an entry stays in the folder that it is unpacked in.
func inside(name string) bool {
	return filepath.IsLocal(filepath.FromSlash(name)) && path.Clean(name) == name
}

func (o *Opened) unpack(t *tar.Reader) (found []Entry, err error) {
	for secretBytes := 0; ; {
		h, err := t.Next()
		if err != nil {
			return nil, fmt.Errorf("backup: damaged or truncated: no manifest: %w", err)
		}
		if h.Typeflag != tar.TypeReg || h.Size < 0 || h.Size > entryLimit || len(found) == entries {
			return nil, fmt.Errorf("backup: entry %q has an invalid type or size, or there are too many entries", h.Name)
		}
		content, err := io.ReadAll(io.LimitReader(t, entryLimit))
		if err != nil {
			return nil, fmt.Errorf("backup: damaged or truncated: %w", err)
		}
		if h.Name == manifestName {
			if err := json.Unmarshal(content, &o.Manifest); err != nil {
				return nil, fmt.Errorf("backup: manifest: %w", err)
			}
			return found, o.readSignature(t, content)
		}
		if !inside(h.Name) {
			return nil, fmt.Errorf("backup: entry %q has a path outside the archive", h.Name)
		}
		found = append(found, Entry{Name: h.Name, Size: int64(len(content)), SHA256: hash(content)})
		file, mode := filepath.Join(o.dir, filepath.FromSlash(h.Name)), fs.FileMode(h.Mode).Perm()
		if strings.HasPrefix(h.Name, "files/") && secretfile.IsSecret(file, content) {
			if secretBytes += cap(content); secretBytes > entryLimit {
				return nil, fmt.Errorf("backup: the key files exceed %d MiB", entryLimit>>20)
			}
			o.secrets[h.Name] = secret{content, mode}
			// An empty file takes its place, so that a repeated name or a missing storage key is noticed now.
			if _, err := secretfile.Encode(file, content); err != nil {
				return nil, fmt.Errorf("backup: %w", err)
			}
			content = nil
		}
		if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
			return nil, fmt.Errorf("backup: %w", err)
		}
		if err := writeFile(file, content, mode); err != nil {
			return nil, fmt.Errorf("backup: %w", err)
		}
	}
}

// writeFile writes and syncs a file that is not there yet.
func writeFile(name string, content []byte, mode fs.FileMode) error {
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	_, err = f.Write(content)
	return errors.Join(err, f.Sync(), f.Close())
}

// Close removes what was unpacked.
func (o *Opened) Close() error {
	for _, s := range o.secrets {
		clear(s.content)
	}
	o.secrets = nil
	return o.staging.Discard()
}

// Files are the names of the files, from the data folder.
func (o *Opened) Files() (out []string) {
	for _, e := range o.Manifest.Entries {
		if name, ok := strings.CutPrefix(e.Name, "files/"); ok {
			out = append(out, name)
		}
	}
	return out
}

// ReadFile returns the content of one of Files.
func (o *Opened) ReadFile(name string) ([]byte, error) {
	if s, ok := o.secrets["files/"+name]; ok {
		return slices.Clone(s.content), nil
	}
	return fs.ReadFile(os.DirFS(o.dir), "files/"+name)
}

// ReadAttachment returns data of [Source.Attach], or an error that wraps fs.ErrNotExist.
func (o *Opened) ReadAttachment(name string) ([]byte, error) {
	return fs.ReadFile(os.DirFS(o.dir), attachmentPrefix+name)
}
