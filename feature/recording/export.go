package recording

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/sotto-edge/sotto/feature/recording/library"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/perc/frame"
	"github.com/sotto-edge/sotto/sfu/record"
)

// KeySource releases KMS keys. A client of the KMS is one.
type KeySource interface {
	Key(ctx context.Context, uri wire.URI) (wire.Key, error)
}

// Export decrypts the recording in the directory src into the new directory dst.
func Export(ctx context.Context, keys KeySource, src, dst string) (record.Manifest, error) {
	m, err := record.ReadManifest(src)
	if err != nil {
		return m, err
	}
	if !library.HasTracks(src) {
		return m, errors.New("the tracks were deleted after recording.tracks_keep_days: name a file that ends in .mp4 to export the video")
	}
	records, err := readEscrow(src)
	if err != nil {
		return m, err
	}
	if len(records) == 0 {
		return m, fmt.Errorf("recorder: %s has no escrowed keys: it was not recorded through the connector", src)
	}
	var key escrowKey
	fetched := map[string]escrowKey{}
	var epochs []frame.Epoch
	for _, r := range records {
		if key.aead == nil || r.Key != key.uri { // each session of the connector has its own
			if key, err = fetchEscrowKey(ctx, keys, r.Key); err != nil && r.inherited && len(records) > 1 {
				continue // its frames are counted as undecrypted
			} else if err != nil {
				return m, err
			}
		}
		fetched[r.Key] = key
		e, err := key.open(r.escrowRecord)
		if err == nil && e.Room != m.Conference && id.FormatReference(e.Room) != m.Conference { // as in an archive for a read-only role
			err = errors.New("the keys are of another room than the manifest")
		}
		if err != nil {
			return m, fmt.Errorf("recorder: %s, line %d: %w", r.file, r.line, err)
		}
		defer clear(e.BaseKey)
		// After a takeover an epoch's number can recur; the later one was the group's.
		epochs = slices.DeleteFunc(epochs, func(earlier frame.Epoch) bool { return earlier.Number >= e.Epoch })
		epochs = append(epochs, frame.Epoch{Number: e.Epoch, BaseKey: e.BaseKey, Senders: e.Senders})
	}
	if m, err = record.Export(src, dst, epochs); err != nil {
		return m, err
	}
	return m, exportTranscript(src, dst, fetched)
}

// escrowLine is a record with its origin.
type escrowLine struct {
	escrowRecord
	file      string
	line      int
	inherited bool // from an earlier part
}

// readEscrow returns the escrow of a part. That begins in the last epoch of the earlier parts, whose
// record comes first if they are beside it.
func readEscrow(dir string) (lines []escrowLine, _ error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	parts, _ := library.FindParts(dir) // damage to other parts must not prevent this one's export
	for _, part := range parts[:max(0, slices.Index(parts, dir))] {
		if records, _ := readRecords(part, escrowFile); len(records) > 0 {
			lines = []escrowLine{{records[len(records)-1], filepath.Join(part, escrowFile), len(records), true}}
		}
	}
	records, err := readRecords(dir, escrowFile)
	for i, r := range records {
		lines = append(lines, escrowLine{r, escrowFile, i + 1, false})
	}
	return lines, err
}

func fetchEscrowKey(ctx context.Context, keys KeySource, name string) (escrowKey, error) {
	uri, ok := wire.ParseURI(name)
	if !ok {
		return escrowKey{}, fmt.Errorf("recorder: %s: invalid key URI", escrowFile)
	}
	released, err := keys.Key(ctx, uri)
	if err != nil {
		return escrowKey{}, fmt.Errorf("recorder: fetch the recording's key: %w", err)
	}
	return newEscrowKey(released)
}

// readRecords reads a key file, which may be absent. It ignores a last line that a crash has cut off.
func readRecords(dir, name string) (records []escrowRecord, err error) {
	text, err := os.ReadFile(filepath.Join(dir, name))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("recorder: %w", err)
	}
	for line := range bytes.Lines(text[:bytes.LastIndexByte(text, '\n')+1]) {
		var r escrowRecord
		if err := json.Unmarshal(line, &r); err != nil {
			return nil, fmt.Errorf("recorder: %s, line %d: %w", name, len(records)+1, err)
		}
		records = append(records, r)
	}
	return records, nil
}
