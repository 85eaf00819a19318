package record

import (
	"errors"
	"fmt"
	"io"

	"github.com/sotto-edge/sotto/perc/frame"
)

// DecryptFile is Export for one file of a track, without a disk and in bounded memory. It reads the
// rtpdump file that in describes from dump, and writes one Ogg or Matroska stream without an index
// to w. The result describes that stream, with the size of its largest video frame, and has no name
// if nothing is playable. Frames that are left out are counted in track.Undecrypted.
func DecryptFile(w io.Writer, dump io.Reader, track *TrackEntry, in *FileEntry, epochs []frame.Epoch) (FileEntry, error) {
	if in.Format != FormatRTPDump {
		return FileEntry{}, errors.New("record: a file is not in the rtpdump format")
	}
	entry := TrackEntry{Number: track.Number, Participant: track.Participant, Source: track.Source}
	t := trackExport{entry: &entry, sink: &appender{w: w}}
	err := t.addEpochs(epochs)
	if err == nil {
		err = t.convertFile(in, dump)
	}
	if err != nil {
		return FileEntry{}, fmt.Errorf("record: decrypt track %d: %w", track.Number, err)
	}
	track.Undecrypted += entry.Undecrypted
	if len(entry.Files) == 0 || entry.Files[0].Format == FormatOgg && entry.Files[0].DurationSeconds == 0 {
		return FileEntry{}, nil
	}
	return *entry.Files[0], nil
}

// appender passes on what a container appends, and ignores its updates of earlier bytes.
type appender struct {
	w    io.Writer
	size int64
}

func (a *appender) WriteAt(p []byte, offset int64) (int, error) {
	if offset < a.size {
		return len(p), nil
	}
	n, err := a.w.Write(p)
	a.size += int64(n)
	return n, err
}

// Truncate does nothing, because a stream cannot take back what it has written.
func (*appender) Truncate(int64) error { return nil }
