package library

import (
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/feature/recording/catalog"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// stateResolver derives the state that users see from the catalog.
type stateResolver struct{ hasBucket, hasRenderer bool }

// resolveState corrects an entry's stored state for missing files and for a recording that has ended.
func (r stateResolver) resolveState(tx *store.Tx, e catalog.Entry) (catalog.Entry, error) {
	all, err := catalog.GetRecording(tx, e.Recording)
	if err != nil {
		return e, err
	}
	if missing := r.findMissingFiles(e, all); missing != "" {
		e.State, e.Reason, e.Notes = catalog.StateFailed, missing, nil
	} else if e.State == catalog.StateRecording && !all.IsRunning(time.Now()) {
		if e.State = catalog.StatePreparing; !r.hasRenderer {
			e.Reason = reasonWaiting
		}
	}
	return e, nil
}

// findEncryptedVideos returns the states that the owners see, by recording.
func (r stateResolver) findEncryptedVideos(tx *store.Tx, dirs []catalog.Directory) (map[string]encryptedVideo, error) {
	entries, err := catalog.FindEntries(tx, dirs)
	videos := map[string]encryptedVideo{}
	for recording, e := range entries {
		if e.ID == "" {
			continue
		}
		if e, err = r.resolveState(tx, e); err != nil {
			return nil, err
		}
		videos[recording] = encryptedVideo{admin.EncryptedVideoState{State: e.State, Reason: e.Reason}, e.Bytes}
	}
	return videos, err
}

// findMissingFiles returns the reason why an entry has lost its files, or "". It is not stored, so
// the entry is whole again as soon as the files are copied back.
func (r stateResolver) findMissingFiles(e catalog.Entry, all catalog.Recording) string {
	hasCopy := func(d catalog.Directory) bool { return d.HasCopy(r.hasBucket) }
	switch {
	case slices.ContainsFunc(all, func(d catalog.Directory) bool { return d.ID == e.Video && hasCopy(d) }):
		return ""
	case !slices.ContainsFunc(all.ListParts(), hasCopy):
		return reasonFilesMissing
	case e.State == catalog.StateReady:
		return reasonVideoMissing
	}
	return ""
}
