package backups

import (
	"context"
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/control/destination"
	"github.com/sotto-edge/sotto/control/lineage"
	"github.com/sotto-edge/sotto/control/supervisor"
)

const (
	manifestDir      = supervisor.Core + "/sets"
	manifestContext  = "sotto backup set v1\x00"
	manifestStamp    = "20060102T150405Z"
	maxManifestBytes = 256 << 10
)

// setManifest lists the parts of a complete set, with the full backups that they are based on. Their digests
// cover the rest: the appliance's part has the size and digest of each blob, and that of the recordings has
// those of each recording.
type setManifest struct {
	Began time.Time `json:"began"` // the time of the appliance's part
	Ended time.Time `json:"ended"` // the time of the last part
	Line  string    `json:"line"`
	Node  string    `json:"node,omitempty"`
	Files []File    `json:"files"` // with paths in the destination
}

type signedManifest struct {
	Manifest  json.RawMessage `json:"manifest"`
	Signature []byte          `json:"signature"`
}

// formatName returns BEGAN_ENDED_LINE_NODE.json.
func (m setManifest) formatName() string {
	fields := []string{m.Began.UTC().Format(manifestStamp), m.Ended.UTC().Format(manifestStamp), m.Line}
	if m.Node != "" {
		fields = append(fields, m.Node)
	}
	return strings.Join(fields, "_") + ".json"
}

// parseManifestName returns a manifest without its files.
func parseManifestName(name string) (m setManifest, ok bool) {
	fields := append(strings.SplitN(strings.TrimSuffix(name, ".json"), "_", 4), "", "", "")
	m.Began, _ = time.Parse(manifestStamp, fields[0]) // an invalid time formats differently
	m.Ended, _ = time.Parse(manifestStamp, fields[1])
	m.Line, m.Node = fields[2], fields[3]
	return m, m.formatName() == name
}

func (m setManifest) sign(key ed25519.PrivateKey) ([]byte, error) {
	text, err := json.Marshal(m)
	if err != nil {
		return nil, err
	}
	return json.Marshal(signedManifest{text, ed25519.Sign(key, append([]byte(manifestContext), text...))})
}

func parseManifest(text []byte, key ed25519.PublicKey) (m setManifest, _ error) {
	var signed signedManifest
	if json.Unmarshal(text, &signed) != nil || len(key) != ed25519.PublicKeySize ||
		!ed25519.Verify(key, append([]byte(manifestContext), signed.Manifest...), signed.Signature) {
		return m, errors.New("it is damaged, or not signed by this appliance")
	}
	err := json.Unmarshal(signed.Manifest, &m)
	if slices.ContainsFunc(m.Files, func(f File) bool { return !fs.ValidPath(f.Name) }) {
		err = errors.New("it lists a file outside the destination")
	}
	return m, err
}

// addPart lists the last backup of a process, which is in a directory of the destination.
func (m *setManifest) addPart(dir string, p partStatus) {
	name, ok := backup.ParseName(p.File)
	if !ok {
		return
	}
	if m.Ended = pickLater(m.Ended, name.Made); p.service == supervisor.Core {
		m.Began = name.Made
	}
	m.Files = append(m.Files, File{dir + "/" + name.String(), p.Bytes, p.Digest})
	if !name.On.IsZero() && p.FullDigest != "" { // a node with an earlier release reports no digests
		m.Files = append(m.Files, File{dir + "/" + name.Full().String(), p.FullBytes, p.FullDigest})
	}
}

// directoryOpener returns a directory of one destination.
type directoryOpener func(dir string) (destination.Place, error)

// checkFiles compares the size of each file, and reads those that mustRead selects. It returns the defects.
func (m setManifest) checkFiles(ctx context.Context, open directoryOpener, mustRead func(File) bool) (defects []error) {
	for _, f := range m.Files {
		dir, err := open(path.Dir(f.Name))
		var sizes map[string]int64
		if err == nil {
			sizes, err = destination.ListSizes(ctx, dir)
		}
		if err != nil {
			err = fmt.Errorf("unreadable: %w", err)
		} else if err = f.checkSize(path.Base(f.Name), sizes); err == nil && mustRead(f) {
			err = f.checkContent(ctx, dir, path.Base(f.Name))
		}
		if err != nil {
			defects = append(defects, fmt.Errorf("%s is %w", f.Name, err))
		}
	}
	return defects
}

// store checks that the destination has the set, adds the manifest, and removes those whose sets have expired.
func (m setManifest) store(ctx context.Context, open directoryOpener, key ed25519.PrivateKey, spool string) error {
	defects := m.checkFiles(ctx, open, func(f File) bool {
		name, _ := backup.ParseName(f.Name)
		return !name.Made.Before(m.Began) && f.Size <= destination.MinCheckBytes // each Keeper checks its earlier full backup
	})
	// A node with an earlier release may have written a part as the service's user.
	if err := errors.Join(slices.DeleteFunc(defects, func(err error) bool { return errors.Is(err, fs.ErrPermission) })...); err != nil {
		return err
	}
	if key == nil {
		return errors.New("cannot read the appliance's seed, which signs the manifest")
	}
	text, err := m.sign(key)
	if err != nil {
		return err
	}
	dir, err := open(manifestDir)
	if err != nil {
		return err
	}
	_ = pruneManifests(ctx, open, dir) // the appliance's Keeper reports a destination that refuses removals
	return newMirror(dir, spool, nil).put(ctx, m.formatName(), text)
}

// pruneManifests removes the manifests that have outlived the appliance's part.
func pruneManifests(ctx context.Context, open directoryOpener, dir destination.Place) error {
	manifests, err := dir.List(ctx)
	if err != nil {
		return err
	}
	core, err := open(supervisor.Core)
	if err != nil {
		return err
	}
	parts, err := listNames(ctx, core, supervisor.Core)
	for _, name := range manifests {
		m, ok := parseManifestName(name)
		if err == nil && ok && !slices.ContainsFunc(parts, func(n backup.Name) bool { return n.Made.Equal(m.Began) }) {
			err = dir.Remove(ctx, name)
		}
	}
	return err
}

// checkManifests names what the destination lacks of the line's newest complete set. That may be later than
// the selected one, whose parts would otherwise pass for the newest. Each node of a cluster writes a manifest.
func (r *restorer) checkManifests(ctx context.Context) error {
	if r.window.core.IsZero() || r.set.SigningKey == nil {
		return nil // a manual backup, one part alone, or a set of an earlier release
	}
	open := func(dir string) (destination.Place, error) { return r.cfg.openDirectory(dir, r.credentials) }
	dir, err := open(manifestDir)
	if err != nil {
		return err
	}
	names, err := dir.List(ctx)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	limit := r.cfg.At
	if limit.IsZero() {
		limit = time.Now().Add(clockSkew)
	}
	newest := r.selectManifests(names, limit)
	var all setManifest
	for _, name := range slices.Sorted(maps.Values(newest)) {
		m, err := readManifest(ctx, dir, name, r.set.SigningKey)
		if err != nil {
			r.reportDefect("cannot use %s/%s: %v; remove it if it is a stray copy, or else run `sotto backup` for a new set", manifestDir, name, err)
			continue
		}
		all.Files = append(all.Files, slices.DeleteFunc(m.Files, func(f File) bool { return slices.Contains(all.Files, f) })...)
	}
	defects := all.checkFiles(ctx, open, func(File) bool { return r.cfg.Verify }) // a restore has read what it uses
	for _, defect := range defects {
		r.reportDefect("the newest set is not complete: %v", defect)
	}
	if r.cfg.Verify && len(all.Files) > 0 && len(defects) == 0 {
		fmt.Fprintf(r.out, "all %d files match the signed manifest of the set\n", len(all.Files))
	}
	return nil
}

// selectManifests returns the name of each node's newest manifest, unless that precedes the selected set.
func (r *restorer) selectManifests(names []string, limit time.Time) map[string]string {
	// The selected set is the parent's if the chosen line has none.
	chosen, selected := lineage.FormatID(r.lines.chosen.ID), lineage.FormatID(r.set.Line.ID)
	isWanted := func(line string) bool { // a later line whose parts of the appliance are all gone could not be chosen
		return line == chosen || r.cfg.Line == "" && !slices.ContainsFunc(r.lines.spans, func(s lineage.Span) bool { return lineage.FormatID(s.ID) == line })
	}
	newest := map[string]string{}
	var earlier time.Time
	for _, name := range names {
		switch m, ok := parseManifestName(name); {
		case !ok || m.Ended.After(limit):
		case isWanted(m.Line) && m.Began.After(r.window.core), m.Line == selected && m.Began.Equal(r.window.core):
			if newest[m.Node] = max(newest[m.Node], name); m.Began.Equal(r.window.core) {
				r.finished = pickLater(r.finished, m.Ended)
			}
		case m.Line == selected && m.Began.Before(r.window.core):
			earlier = pickLater(earlier, m.Ended)
		}
	}
	if len(newest) == 0 {
		var remedy string
		if !earlier.IsZero() {
			remedy = fmt.Sprintf("; `--at %s` selects the last one that was", formatTime(earlier))
		}
		fmt.Fprintf(r.out, "note: this set has no manifest in %s/, so it may not have been finished%s\n", manifestDir, remedy)
	}
	return newest
}

func readManifest(ctx context.Context, dir destination.Place, name string, key ed25519.PublicKey) (m setManifest, _ error) {
	content, err := dir.Get(ctx, name)
	if err != nil {
		return m, err
	}
	defer content.Close()
	text, err := io.ReadAll(io.LimitReader(content, maxManifestBytes))
	if err != nil {
		return m, err
	}
	if m, err = parseManifest(text, key); err == nil && m.formatName() != name {
		err = errors.New("it was renamed")
	}
	return m, err
}
