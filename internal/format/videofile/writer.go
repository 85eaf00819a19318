package videofile

import (
	"crypto/cipher"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"time"
)

// Writer encrypts a fragmented MP4 file. The initialization segment and each fragment become one
// segment. After an error, every call fails.
type Writer struct {
	dst  io.Writer
	aead cipher.AEAD
	salt [saltBytes]byte
	err  error

	pending []byte // of the next segment
	scanned int    // length of the complete boxes in pending
	sealed  []byte // reused
	track   track  // the first one; zero before the moov box
	startMs uint32 // of the latest fragment
	entries []byte // of the index
}

// NewWriter returns a Writer that writes to dst. The file is invalid until Finish has succeeded.
func NewWriter(dst io.Writer, key []byte) (*Writer, error) {
	aead, err := newAEAD(key)
	if err != nil {
		return nil, err
	}
	w := &Writer{dst: dst, aead: aead}
	rand.Read(w.salt[:])
	return w, nil
}

// Write implements io.Writer.
func (w *Writer) Write(p []byte) (int, error) {
	if w.err == nil {
		w.pending = append(w.pending, p...)
		w.err = w.scanBoxes()
	}
	if w.err != nil {
		return 0, w.err
	}
	return len(p), nil
}

func (w *Writer) scanBoxes() error {
	for len(w.pending)-w.scanned >= boxHeaderBytes {
		box := w.pending[w.scanned:]
		size, kind := int64(binary.BigEndian.Uint32(box)), string(box[4:boxHeaderBytes])
		if size < boxHeaderBytes || int64(w.scanned)+size > maxSegmentBytes {
			return fmt.Errorf("videofile: box %q has the unsupported size %d", kind, size)
		}
		if int64(len(box)) < size {
			return nil
		}
		w.scanned += int(size)
		if err := w.acceptBox(kind, box[boxHeaderBytes:size]); err != nil {
			return err
		}
	}
	return nil
}

func (w *Writer) acceptBox(kind string, body []byte) (err error) {
	if hasMovie := w.track.timescale != 0; kind == "moov" && hasMovie || (kind == "moof" || kind == "mdat") && !hasMovie {
		return errNotFragmented
	}
	switch kind {
	case "moov":
		if w.track, err = parseFirstTrack(body); err != nil {
			return err
		}
		return w.writeSegment()
	case "moof":
		if startMs, ok := w.track.parseStart(body); ok {
			w.startMs = max(w.startMs, startMs)
		}
	case "mdat":
		return w.writeSegment()
	}
	return nil
}

// writeSegment encrypts the complete boxes.
func (w *Writer) writeSegment() error {
	position := len(w.entries) / indexEntryBytes
	if position == maxSegments {
		return errors.New("videofile: the video has too many fragments")
	}
	w.sealed = w.aead.Seal(w.sealed[:0], nil, w.pending[:w.scanned], formatSegmentAAD(w.salt[:], position))
	w.entries = binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(w.entries, uint32(w.scanned)), w.startMs)
	w.pending, w.scanned = w.pending[:copy(w.pending, w.pending[w.scanned:])], 0
	_, err := w.dst.Write(w.sealed)
	return err
}

// Finish writes the index. Call it only if the MP4 file is complete.
func (w *Writer) Finish(duration time.Duration) error {
	if w.err != nil {
		return w.err
	}
	w.err = errors.New("videofile: the file is finished")
	defer func() { clear(w.pending[:cap(w.pending)]) }()
	if len(w.pending) != w.scanned || len(w.entries) < 2*indexEntryBytes {
		return errors.New("videofile: the MP4 file is incomplete")
	}
	w.startMs = uint32(min(max(duration.Milliseconds(), int64(w.startMs)+1), math.MaxUint32))
	if w.scanned > 0 { // the mfra box, with which desktop players seek
		if err := w.writeSegment(); err != nil {
			return err
		}
	}
	index := append(binary.BigEndian.AppendUint32(w.salt[:], w.startMs), w.entries...)
	sealed := w.aead.Seal(nil, nil, index, []byte(indexLabel))
	_, err := w.dst.Write(binary.BigEndian.AppendUint32(sealed, uint32(len(sealed))))
	return err
}
