package recording

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/sotto-edge/sotto/feature/recording/library"
	"github.com/sotto-edge/sotto/internal/format/videofile"
)

const fileKeyAAD = "sotto escrow 1 file key"

var errNoVideo = errors.New("the tracks of the recording were deleted, and its video is not beside them; `sotto ctl recording download ID --tracks` includes it")

func (k escrowKey) sealFileKey(fileKey []byte) *escrowRecord {
	return &escrowRecord{Key: k.uri, Sealed: k.aead.Seal(nil, nil, fileKey, []byte(fileKeyAAD))}
}

// fetchFileKey returns the file key from the escrow of the first part that has one.
func fetchFileKey(ctx context.Context, keys KeySource, parts []string) ([]byte, error) {
	if keys == nil {
		return nil, ErrEncrypted
	}
	for _, dir := range parts {
		records, err := readRecords(dir, library.FileKeyEscrow)
		if err != nil {
			return nil, err
		} else if len(records) == 0 {
			continue
		}
		record := records[len(records)-1]
		key, err := fetchEscrowKey(ctx, keys, record.Key)
		if err != nil {
			return nil, err
		}
		fileKey, err := key.aead.Open(nil, nil, record.Sealed, []byte(fileKeyAAD))
		if err != nil {
			return nil, fmt.Errorf("recorder: %s: authentication failed", library.FileKeyEscrow)
		}
		return fileKey, nil
	}
	return nil, fmt.Errorf("recorder: the recording has no %s", library.FileKeyEscrow)
}

// exportRemainingVideo writes the video of a recording whose tracks were deleted. Of several encrypted
// ones, it takes the largest, which has all parts.
func exportRemainingVideo(ctx context.Context, keys KeySource, parts []string, plain string, encrypted []string, output string) (time.Duration, error) {
	source, size := plain, int64(0)
	for _, path := range encrypted {
		if info, err := os.Stat(path); err == nil && info.Size() > size {
			source, size = path, info.Size()
		}
	}
	if source == "" {
		return 0, errNoVideo
	}
	var fileKey []byte
	if plain == "" {
		var err error
		if fileKey, err = fetchFileKey(ctx, keys, parts); err != nil {
			return 0, err
		}
		defer clear(fileKey)
	}
	in, err := os.Open(source)
	if err != nil {
		return 0, err
	}
	defer in.Close()
	out, err := os.OpenFile(output, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return 0, err
	}
	var duration time.Duration
	if fileKey != nil {
		duration, err = videofile.Decrypt(out, in, size, fileKey)
	} else {
		duration = library.MeasureParts(parts)
		_, err = io.Copy(out, in)
	}
	if err = errors.Join(err, out.Close()); err != nil {
		_ = os.Remove(output) // a part of the video would look whole
	}
	return duration, err
}
