package recording

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"sync"
	"syscall"

	"github.com/sotto-edge/sotto/feature/recording/compose"
	"github.com/sotto-edge/sotto/perc/frame"
	"github.com/sotto-edge/sotto/sfu/record"
)

const (
	// toleratedFrames is how many frames of a track may fail to decrypt before its participant counts
	// as missing: about a second, as when the connector is replaced.
	toleratedFrames = 50
	maxMissingNames = 20
)

// decryption presents the encrypted parts of a recording as unencrypted ones, through pipes.
type decryption struct {
	epochs  map[string][]frame.Epoch // by participant, in ascending order
	names   map[string]string        // from the MLS credentials, by participant
	missing []string                 // names
	fail    context.CancelCauseFunc
	feeding sync.WaitGroup
}

// newDecryption reads the media keys of all parts, because a part begins in the last epoch of the
// one before.
func newDecryption(dirs []string, room string, fileKey []byte, fail context.CancelCauseFunc) (*decryption, error) {
	key, err := deriveMediaKey(fileKey)
	if err != nil {
		return nil, err
	}
	d := &decryption{epochs: map[string][]frame.Epoch{}, names: map[string]string{}, fail: fail}
	for _, dir := range dirs {
		records, err := readRecords(dir, mediaKeysFile)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", errBadKey, err)
		}
		for i, r := range records {
			e, err := key.open(r)
			if err != nil || e.Room != room {
				return nil, fmt.Errorf("%w: %s, line %d", errBadKey, mediaKeysFile, i+1)
			}
			maps.Copy(d.names, e.Names)
			for leaf, participant := range e.Senders {
				d.epochs[participant] = append(d.epochs[participant], frame.Epoch{Number: e.Epoch, BaseKey: e.BaseKey, Senders: map[uint32]string{leaf: participant}})
			}
		}
	}
	if len(d.epochs) == 0 {
		return nil, fmt.Errorf("%w: the recording has no %s", errBadKey, mediaKeysFile)
	}
	for participant, epochs := range d.epochs {
		// After a takeover an epoch's number can recur; the later one was the group's.
		slices.Reverse(epochs)
		slices.SortStableFunc(epochs, func(a, b frame.Epoch) int { return cmp.Compare(a.Number, b.Number) })
		d.epochs[participant] = slices.CompactFunc(epochs, func(a, b frame.Epoch) bool { return a.Number == b.Number })
	}
	return d, nil
}

// surveyParts decrypts everything once and discards it, to learn what each file contains.
func (d *decryption) surveyParts(ctx context.Context, dirs []string) (parts []compose.Part, _ error) {
	for _, dir := range dirs {
		m, err := record.ReadManifest(dir)
		if err != nil {
			return nil, err
		}
		m.Tracks = slices.DeleteFunc(m.Tracks, func(t *record.TrackEntry) bool { return t == nil })
		sources := map[*record.FileEntry]encryptedFile{}
		for _, track := range m.Tracks {
			if err := context.Cause(ctx); err != nil {
				return nil, err
			}
			if track.Breakout == "" { // the video omits the others
				d.surveyTrack(dir, track, sources)
			}
		}
		parts = append(parts, compose.Part{Manifest: m, Open: func(f *record.FileEntry) (*os.File, error) { return d.openPipe(sources[f]) }})
	}
	return parts, nil
}

// surveyTrack replaces the files of a track by their decrypted forms, and adds those to sources.
func (d *decryption) surveyTrack(dir string, track *record.TrackEntry, sources map[*record.FileEntry]encryptedFile) {
	track.Name = cmp.Or(d.names[track.Participant], track.Name)
	files, damaged := track.Files, false
	track.Files, track.Layers, track.Undecrypted = nil, nil, 0
	for _, in := range files {
		if in == nil {
			continue
		}
		source := encryptedFile{dir, *track, in, d.epochs[track.Participant]}
		out, undecrypted, err := source.decryptTo(io.Discard)
		if track.Undecrypted += undecrypted; err != nil {
			damaged = true
		} else if out.Name != "" {
			track.Files, sources[&out] = append(track.Files, &out), source
		}
	}
	if damaged || track.Interrupted || track.NotWritten > 0 || track.Undecrypted > toleratedFrames || track.Undecrypted > 0 && len(track.Files) == 0 {
		d.noteMissing(track)
	}
}

func (d *decryption) noteMissing(track *record.TrackEntry) {
	if !slices.Contains(d.missing, track.Name) && len(d.missing) < maxMissingNames {
		d.missing = append(d.missing, track.Name)
	}
}

// openPipe returns a pipe with the plaintext of a file. It is decrypted as the pipe is read.
func (d *decryption) openPipe(source encryptedFile) (*os.File, error) {
	r, w, err := os.Pipe()
	if err != nil {
		d.fail(err)
		return nil, err
	}
	d.feeding.Go(func() {
		defer w.Close()
		if _, _, err := source.decryptTo(w); err != nil && !errors.Is(err, syscall.EPIPE) { // the survey has read it
			d.fail(err)
		}
	})
	return r, nil
}

// close waits for the pipes, whose readers must have closed them, and zeroizes the keys.
func (d *decryption) close() {
	d.feeding.Wait()
	for _, epochs := range d.epochs {
		for _, e := range epochs {
			clear(e.BaseKey)
		}
	}
}

// encryptedFile is an rtpdump file with what decrypts it.
type encryptedFile struct {
	dir    string
	track  record.TrackEntry
	entry  *record.FileEntry
	epochs []frame.Epoch
}

func (f encryptedFile) decryptTo(w io.Writer) (_ record.FileEntry, undecrypted uint64, _ error) {
	dump, err := os.OpenInRoot(f.dir, f.entry.Name)
	if err != nil {
		return record.FileEntry{}, 0, err
	}
	defer dump.Close()
	f.track.Undecrypted = 0
	out, err := record.DecryptFile(w, dump, &f.track, f.entry, f.epochs)
	return out, f.track.Undecrypted, err
}
