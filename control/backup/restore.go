package backup

import (
	"bufio"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/secretfile"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// Digest is how many rows a table has, and which, in whatever order.
type Digest struct {
	Rows int64  `json:"rows"`
	Sum  string `json:"sum"` // exclusive or of the SHA-256 of each row; every table has a primary key, so none is there twice
}

func (d Digest) with(t store.Table, line []byte) Digest {
	head := strings.Join(t.Columns, "\x00") + "\x00\x00"
	row := sha256.Sum256(append([]byte(head), line...))
	old, err := hex.DecodeString(d.Sum)
	if err == nil && len(old) == len(row) {
		for i := range row {
			row[i] ^= old[i]
		}
	}
	return Digest{d.Rows + 1, hex.EncodeToString(row[:])}
}

// encodeRow writes the values as a JSON array: numbers are integers; {"f": "…"} is another number, {"b": "…"} bytes.
func encodeRow(values []any) ([]byte, error) {
	out := make([]any, len(values))
	for i, v := range values {
		switch v := v.(type) {
		case float64:
			out[i] = map[string]string{"f": strconv.FormatFloat(v, 'g', -1, 64)}
		case []byte:
			out[i] = map[string]string{"b": base64.StdEncoding.EncodeToString(v)}
		case string:
			if !utf8.ValidString(v) || strings.ContainsRune(v, 0) {
				return nil, errors.New("text is not valid UTF-8 or contains a NUL")
			}
			out[i] = v
		default:
			out[i] = v
		}
	}
	return json.Marshal(out)
}

// decodeRow reads what encodeRow has written.
func decodeRow(line []byte) ([]any, error) {
	d := json.NewDecoder(bytes.NewReader(line))
	d.UseNumber()
	var out []any
	if err := d.Decode(&out); err != nil {
		return nil, err
	}
	if _, err := d.Token(); out == nil || !errors.Is(err, io.EOF) {
		return nil, errors.New("a row must be a single JSON array")
	}
	for i, v := range out {
		var err error
		switch v := v.(type) {
		case nil, string, bool:
		case json.Number:
			out[i], err = strconv.ParseInt(v.String(), 10, 64)
		case map[string]any:
			out[i], err = tagged(v)
		default:
			err = fmt.Errorf("unsupported value of type %T", v)
		}
		if err != nil {
			return nil, err
		}
	}
	return out, nil
}

func tagged(v map[string]any) (any, error) {
	if b, ok := v["b"].(string); ok && len(v) == 1 {
		out, err := base64.StdEncoding.Strict().DecodeString(b)
		if out == nil {
			out = []byte{} // which is not NULL
		}
		return out, err
	}
	if f, ok := v["f"].(string); ok && len(v) == 1 {
		return strconv.ParseFloat(f, 64)
	}
	return nil, errors.New("unsupported JSON object in a row")
}

// Load fills an empty database with the rows of the backup, and checks that they are all there. A
// program that lacks a version in [Manifest.Migrated] loads only the tables and columns that the writer knew.
func (o *Opened) Load(ctx context.Context, cfg store.Config) error {
	if o.Manifest.Format == formatFiles {
		return errors.New("backup: this backup has only files, and no database")
	}
	if len(o.lacks) > 0 {
		return fmt.Errorf("backup: this incremental backup also needs the full backup %s", o.Manifest.Full)
	}
	versions, whole := o.Manifest.selectVersions(cfg)
	digests := o.Manifest.Tables
	err := store.LoadWithSchema(ctx, cfg, versions, func(schema store.Schema, put func(store.Table, []any) error) error {
		if !whole {
			digests = map[string]Digest{}
			put = projectRows(schema, digests, put)
		}
		for _, e := range o.Manifest.Entries {
			if !strings.HasPrefix(e.Name, rowsPrefix) {
				continue
			}
			if err := o.loadFile(e.Name, put); err != nil {
				return fmt.Errorf("%s: %w", e.Name, err)
			}
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("backup: %w", err)
	}
	return compareTables(ctx, cfg, digests)
}

func (o *Opened) loadFile(name string, put func(store.Table, []any) error) error {
	f, err := os.Open(filepath.Join(o.dir, filepath.FromSlash(name)))
	if err != nil {
		return err
	}
	defer f.Close()
	lines := bufio.NewScanner(f)
	lines.Buffer(nil, entryLimit)
	if !lines.Scan() {
		return errors.Join(errors.New("missing header line"), lines.Err())
	}
	var t store.Table
	if err := json.Unmarshal(lines.Bytes(), &t); err != nil {
		return err
	}
	for lines.Scan() {
		values, err := decodeRow(lines.Bytes())
		if err == nil && len(values) != len(t.Columns) {
			err = fmt.Errorf("%d values for %d columns", len(values), len(t.Columns))
		}
		if err != nil {
			return err
		}
		if err := put(t, values); err != nil {
			return err
		}
	}
	return lines.Err()
}

// compareTables reads the database again.
func compareTables(ctx context.Context, cfg store.Config, digests map[string]Digest) (err error) {
	db, err := store.Inspect(ctx, cfg)
	if err != nil {
		return fmt.Errorf("backup: %w", err)
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	got := map[string]Digest{}
	if err := db.Dump(ctx, func(t store.Table, values []any) error {
		line, err := encodeRow(values)
		got[t.Name] = got[t.Name].with(t, line)
		return err
	}); err != nil {
		return fmt.Errorf("backup: read back: %w", err)
	}
	for name, want := range digests {
		if got[name] != want {
			return fmt.Errorf("backup: restored table %s (%d rows) differs from the backup (%d rows)", name, got[name].Rows, want.Rows)
		}
	}
	if len(got) != len(digests) {
		return errors.New("backup: the restored database has tables that are not in the backup")
	}
	return nil
}

// Verify proves the backup: it is loaded into an SQLite database of its own, brought up to date, and removed.
func (o *Opened) Verify(ctx context.Context, domains []*store.Domain) error {
	if o.Manifest.Format == formatFiles && len(domains) == 0 {
		return nil // Open has checked the files
	}
	cfg := store.Config{Database: filepath.Join(o.dir, "verify.db"), Domains: domains}
	if err := o.Load(ctx, cfg); err != nil {
		return err
	}
	db, err := store.Open(ctx, cfg)
	if err != nil {
		return fmt.Errorf("backup: migrate: %w", err)
	}
	return db.Close()
}

// Restore puts files and rows back. Nothing that is there is overwritten without force; the database is tried before any file is
// touched. Nothing may run on the data folder meanwhile. A database file is filled aside and renamed; a PostgreSQL must be empty, and
// force does not change that.
func (o *Opened) Restore(ctx context.Context, dir string, cfg store.Config, force bool) error {
	if !force {
		for _, name := range o.Files() {
			if err := absent(filepath.Join(dir, filepath.FromSlash(name))); err != nil {
				return err
			}
		}
	}
	var err error
	if store.Remote(cfg.Database) {
		err = o.Load(ctx, cfg)
	} else if o.Manifest.Format != formatFiles || cfg.Database != "" {
		err = o.restoreFile(ctx, cfg, force)
	}
	if err != nil {
		return err
	}
	for _, name := range o.Files() {
		to := filepath.Join(dir, filepath.FromSlash(name))
		if err := os.MkdirAll(filepath.Dir(to), 0o700); err != nil {
			return fmt.Errorf("backup: %w", err)
		}
		if s, ok := o.secrets["files/"+name]; ok {
			err = secretfile.Put(to, s.content, s.mode)
		} else {
			err = move(filepath.Join(o.dir, "files", filepath.FromSlash(name)), to)
		}
		if err != nil {
			return fmt.Errorf("backup: %w", err)
		}
	}
	return nil
}

func absent(name string) error {
	if _, err := os.Lstat(name); !errors.Is(err, fs.ErrNotExist) {
		return errors.Join(fmt.Errorf("backup: %s: %w", name, fs.ErrExist), err)
	}
	return nil
}

// restoreFile fills a database beside the live one: that may be in another file system than the data folder. The live one is moved out of the way
// with its log, so that it can be opened as long as the new one is not in its place.
func (o *Opened) restoreFile(ctx context.Context, cfg store.Config, force bool) (err error) {
	live := cfg.Database
	if !force {
		for _, name := range []string{live, live + replaced} { // the second was live when a restore was cut short
			if err := absent(name); err != nil {
				return err
			}
		}
	}
	beside, err := atomicfile.StageDirectory(filepath.Dir(live))
	if err != nil {
		return fmt.Errorf("backup: %w", err)
	}
	defer func() { err = errors.Join(err, beside.Discard()) }()
	cfg.Database = filepath.Join(beside.Name(), "restore.db")
	if err := o.Load(ctx, cfg); err != nil {
		return err
	}
	if err := absent(cfg.Database + "-wal"); err != nil {
		return err // part of it would stay behind
	}
	if err := replaceDatabase(live, cfg.Database); err != nil {
		return fmt.Errorf("backup: %w", err)
	}
	return nil
}

// databaseParts are what the names of an SQLite database end with: the file, its log, and the index of that.
var databaseParts = []string{"", "-wal", "-shm"}

// replaced is what the name of a database ends with while another one takes its place. Nobody else gives files such names: what has one may go.
const replaced = ".sotto-replaced"

// replaceDatabase puts a closed database in place of another one. If this process dies amid it, the other one is whole under its name with replaced.
func replaceDatabase(live, by string) error {
	old := live + replaced
	if absent(live) != nil { // otherwise it is the live one
		if err := removeDatabase(old); err != nil {
			return err
		}
	}
	err := moveDatabase(live, old)
	if err == nil {
		err = move(by, live)
	}
	if err != nil {
		return errors.Join(err, moveDatabase(old, live))
	}
	return removeDatabase(old)
}

func moveDatabase(from, to string) error {
	for _, part := range databaseParts {
		if err := os.Rename(from+part, to+part); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

func removeDatabase(name string) error {
	for _, part := range databaseParts {
		if err := os.Remove(name + part); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// move renames, and syncs the folder: both are in the same file system.
func move(from, to string) error {
	if err := os.Rename(from, to); err != nil {
		return err
	}
	return atomicfile.Sync(filepath.Dir(to))
}
