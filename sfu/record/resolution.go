package record

import (
	"slices"

	"github.com/sotto-edge/sotto/internal/media/rtpframe"
)

const (
	// leadInSeconds is the time at the start of a track that a publisher gets to begin sending its
	// best simulcast layer. Smaller video from that time is discarded when a larger one follows.
	leadInSeconds = 3
	// maxCameraFiles bounds the files of a publisher that keeps changing its resolution.
	maxCameraFiles = 256
)

// cameraFiles lets a camera's video continue in a new file when its resolution changes, because
// most players and editors keep the size of a file's first frame.
type cameraFiles struct {
	track *TrackEntry // nil: the video stays in one file
	start int64       // position at which the current file begins
	bytes int64       // of the earlier files
}

func newCameraFiles(track *TrackEntry) cameraFiles {
	if track.Source != "camera" {
		return cameraFiles{}
	}
	return cameraFiles{track: track}
}

// splitOnResize ends the current file before a key frame of another size.
func (v *pictures) splitOnResize(p *rtpframe.Sample, at int64) error {
	c, old := &v.camera, v.entry
	if c.track == nil || v.file == nil || !p.Key || p.Width == 0 || p.Width == old.Width && p.Height == old.Height || len(c.track.Files) >= maxCameraFiles {
		return nil
	}
	err := v.file.Close()
	v.describe()
	listFile(c.track, old)
	v.entry = &FileEntry{Codec: old.Codec, OffsetSeconds: old.OffsetSeconds + seconds(at-c.start)}
	files := len(c.track.Files)
	isLeadIn := v.entry.OffsetSeconds < leadInSeconds && p.Width > old.Width && p.Height > old.Height && files == 1
	if isLeadIn || old.DurationSeconds == 0 { // a single frame does not play
		v.d.remove()
		c.track.Files = slices.Delete(c.track.Files, files-1, files)
	} else {
		v.d.close()
		v.d.names, c.bytes = nil, c.bytes+old.Bytes
	}
	v.file, c.start = nil, at
	return err
}

// describe updates the manifest entry of the current file.
func (v *pictures) describe() {
	if v.file != nil {
		v.entry.Bytes, v.entry.DurationSeconds = v.file.Written(), seconds(v.file.Duration())
	}
}

// describeFile updates the manifest entry of a file.
func describeFile(f file, entry *FileEntry) {
	if video, ok := f.(*pictures); ok {
		video.describe()
	} else {
		entry.Bytes, entry.DurationSeconds = f.written(), seconds(f.duration())
	}
}

// listFile adds a file to its track once it exists.
func listFile(track *TrackEntry, f *FileEntry) {
	if n := len(track.Files); f.Name != "" && (n == 0 || track.Files[n-1] != f) {
		track.Files = append(track.Files, f)
	}
}
