// Package videofile encrypts the video of a recording so that a player can seek in it
// (docs/reference/recording-format.md). Pipe a fragmented MP4 file into a [Writer].
//
// Guarantees:
//   - Each segment is bound to its position and to one run of a Writer, and the index to the
//     number and sizes of the segments. Truncation, reordering and splicing are detected.
//   - Nonces are random, so several files can be written with one key.
//   - A Writer holds one segment at a time.
package videofile

import (
	"crypto/aes"
	"crypto/cipher"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"time"
)

// FFmpegOutput are the options with which ffmpeg writes what a Writer accepts.
var FFmpegOutput = []string{"-movflags", "+frag_keyframe+empty_moov+default_base_moof", "-f", "mp4"}

// ErrDamaged means that a file was modified or is incomplete, or that the key is not its own.
var ErrDamaged = errors.New("videofile: the file is damaged, or the key is wrong")

const (
	// KeyBytes is the length of a file key.
	KeyBytes = 32

	segmentLabel = "sotto recording 1 segment"
	indexLabel   = "sotto recording 1 index"

	overheadBytes   = 12 + 16 // nonce and tag
	saltBytes       = 16
	indexHeadBytes  = saltBytes + 4
	indexEntryBytes = 8
	footerBytes     = 4

	maxSegmentBytes = 32 << 20
	maxSegments     = 1 << 19 // twelve days of two-second fragments
)

func newAEAD(key []byte) (cipher.AEAD, error) {
	if len(key) != KeyBytes {
		return nil, fmt.Errorf("videofile: the key has %d bytes, want %d", len(key), KeyBytes)
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}

func formatSegmentAAD(salt []byte, position int) []byte {
	return binary.BigEndian.AppendUint32(append([]byte(segmentLabel), salt...), uint32(position))
}

// Decrypt writes the MP4 file and returns its duration. After an error, dst holds a prefix of it.
func Decrypt(dst io.Writer, src io.ReaderAt, size int64, key []byte) (time.Duration, error) {
	aead, err := newAEAD(key)
	if err != nil {
		return 0, err
	}
	index, indexOffset, err := readIndex(aead, src, size)
	if err != nil {
		return 0, err
	}
	var offset int64
	for position, entries := 0, index[indexHeadBytes:]; len(entries) > 0; position, entries = position+1, entries[indexEntryBytes:] {
		length := int64(binary.BigEndian.Uint32(entries)) + overheadBytes
		if length > maxSegmentBytes+overheadBytes || offset+length > indexOffset {
			return 0, ErrDamaged
		}
		segment, err := openAt(aead, src, offset, length, formatSegmentAAD(index[:saltBytes], position))
		if err != nil {
			return 0, err
		}
		if _, err := dst.Write(segment); err != nil {
			return 0, err
		}
		offset += length
	}
	if offset != indexOffset {
		return 0, ErrDamaged
	}
	return time.Duration(binary.BigEndian.Uint32(index[saltBytes:])) * time.Millisecond, nil
}

func readIndex(aead cipher.AEAD, src io.ReaderAt, size int64) (index []byte, offset int64, err error) {
	var footer [footerBytes]byte
	if size < footerBytes {
		return nil, 0, ErrDamaged
	}
	if _, err := io.ReadFull(io.NewSectionReader(src, size-footerBytes, footerBytes), footer[:]); err != nil {
		return nil, 0, err
	}
	length := int64(binary.BigEndian.Uint32(footer[:]))
	if offset = size - footerBytes - length; offset < 0 || length > overheadBytes+indexHeadBytes+maxSegments*indexEntryBytes {
		return nil, 0, ErrDamaged
	}
	if index, err = openAt(aead, src, offset, length, []byte(indexLabel)); err != nil {
		return nil, 0, err
	}
	if len(index) < indexHeadBytes || (len(index)-indexHeadBytes)%indexEntryBytes != 0 {
		return nil, 0, ErrDamaged
	}
	return index, offset, nil
}

func openAt(aead cipher.AEAD, src io.ReaderAt, offset, length int64, aad []byte) ([]byte, error) {
	sealed := make([]byte, length)
	if _, err := io.ReadFull(io.NewSectionReader(src, offset, length), sealed); err != nil {
		return nil, err
	}
	plaintext, err := aead.Open(nil, nil, sealed, aad)
	if err != nil {
		return nil, ErrDamaged
	}
	return plaintext, nil
}
