package insight

import (
	"context"
	"path/filepath"
	"testing"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

type oneRecording struct {
	admin.RecordingLibrary
	recording admin.StoredRecording
}

func (l oneRecording) ListRecordings(context.Context, admin.RecordingQuery) ([]admin.StoredRecording, error) {
	return []admin.StoredRecording{l.recording}, nil
}

func TestStorageCountsTracksAndVideosOnce(t *testing.T) {
	db := store.NewMonitor(storetest.Open(t, filepath.Join(t.TempDir(), "core.db")))
	video := admin.RecordingVideoState{State: "ready", Bytes: 30}
	for name, c := range map[string]struct {
		recording            admin.StoredRecording
		encryptedVideo, want int64
	}{
		"tracks and video":           {admin.StoredRecording{Bytes: 100, Video: video}, 0, 130},
		"video alone":                {admin.StoredRecording{Bytes: 30, Video: video, TracksDeleted: true}, 0, 30},
		"tracks and encrypted video": {admin.StoredRecording{Bytes: 100}, 40, 140},
		"encrypted video alone":      {admin.StoredRecording{Bytes: 40, TracksDeleted: true}, 40, 40},
	} {
		s := Service{cfg: Config{
			Database: db, Recordings: oneRecording{recording: c.recording},
			SumVideos: func(*store.Tx) (int64, error) { return c.encryptedVideo, nil },
		}}
		var use adminops.StorageUse
		if must.Succeed(t, s.sumRecordings(t.Context(), &use)); use.RecordingBytes != c.want || use.Recordings != 1 {
			t.Errorf("%s: %d recordings of %d bytes, want one of %d", name, use.Recordings, use.RecordingBytes, c.want)
		}
	}
}
