package recording

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/sotto-edge/sotto/feature/recording/compose"
	"github.com/sotto-edge/sotto/feature/recording/library"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/sfu/record"
)

// ErrEncrypted means that an export needs keys.
var ErrEncrypted = errors.New("the recording is encrypted with your organization's keys: pass --service and --key-file to decrypt it")

// ExportVideo makes the video of the recording that the directory src is a part of, and ignores
// x.Parts. If keys is not nil, it decrypts the parts that were recorded through the connector into a
// temporary directory beside the output.
func ExportVideo(ctx context.Context, keys KeySource, src string, x compose.Export) (duration time.Duration, err error) {
	if x.Parts, err = library.FindParts(src); err != nil {
		return 0, err
	}
	if plain, encrypted, ok := library.FindRemainingVideos(x.Parts); ok {
		if x.Layout == compose.Speaker {
			x.Warn(errors.New("the tracks were deleted, so the video keeps the layout that it was made with"))
		}
		return exportRemainingVideo(ctx, keys, x.Parts, plain, encrypted, x.Output)
	}
	ffmpeg, err := compose.FindFFmpeg(ctx)
	if err != nil {
		return 0, err
	}
	if first, err := record.ReadManifest(x.Parts[0]); err == nil && first.Continues != nil {
		x.Warn(errors.New("the beginning is missing: part " + strconv.Quote(first.Continues.ID) + " is not beside this one"))
	}
	var encrypted bool
	for i, dir := range x.Parts {
		if _, err := os.Stat(filepath.Join(dir, escrowFile)); err != nil && !encrypted { // a later part may have only inherited keys
			continue
		}
		if encrypted = true; keys == nil {
			continue
		}
		plaintext, err := atomicfile.StageDirectory(filepath.Dir(x.Output))
		if err != nil {
			return 0, err
		}
		defer plaintext.Discard()
		x.Parts[i] = filepath.Join(plaintext.Name(), "tracks")
		m, err := Export(ctx, keys, dir, x.Parts[i])
		if err != nil {
			return 0, err
		}
		ReportUndecrypted(m, x.Warn)
	}
	duration, err = ffmpeg.Export(ctx, x)
	if errors.Is(err, compose.ErrNoMedia) && encrypted && keys == nil {
		err = ErrEncrypted
	}
	return duration, err
}

// ReportUndecrypted warns of each track of an export that lacks frames.
func ReportUndecrypted(m record.Manifest, warn func(error)) {
	for _, t := range m.Tracks {
		if t.Undecrypted > 0 {
			warn(fmt.Errorf("%d frames of track %d could not be decrypted and were left out", t.Undecrypted, t.Number))
		}
	}
}
