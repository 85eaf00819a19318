package library

import (
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/internal/feature/recording/catalog"
	"github.com/sotto-edge/sotto/internal/store"
)

// resolveState corrects an entry's stored state for missing files and for a recording that has ended.
func (l *Library) resolveState(tx *store.Tx, e catalog.Entry) (catalog.Entry, error) {
	all, err := catalog.GetRecording(tx, e.Recording)
	if err != nil {
		return e, err
	}
	if missing := l.findMissingFiles(e, all); missing != "" {
		e.State, e.Reason, e.Notes = catalog.StateFailed, missing, nil
	} else if e.State == catalog.StateRecording && !all.IsRunning(time.Now()) {
		if e.State = catalog.StatePreparing; l.cfg.Renderer == nil {
			e.Reason = reasonWaiting
		}
	}
	return e, nil
}

// findEncryptedVideos returns the states that the owners see, by recording.
func (l *Library) findEncryptedVideos(tx *store.Tx, dirs []catalog.Directory) (map[string]admin.EncryptedVideoState, error) {
	entries, err := catalog.FindEntries(tx, dirs)
	videos := map[string]admin.EncryptedVideoState{}
	for recording, e := range entries {
		if e.ID == "" {
			continue
		}
		if e, err = l.resolveState(tx, e); err != nil {
			return nil, err
		}
		videos[recording] = admin.EncryptedVideoState{State: e.State, Reason: e.Reason}
	}
	return videos, err
}
