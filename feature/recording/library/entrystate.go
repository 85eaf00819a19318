package library

import (
	"context"
	"errors"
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

// addEncryptedVideos sets the states that the owners see. It takes two queries for each recording.
func (l *Library) addEncryptedVideos(ctx context.Context, chains []chain) error {
	if !slices.ContainsFunc(chains, chain.mayHaveEntry) {
		return nil
	}
	return l.view(ctx, func(tx *store.Tx) error {
		for _, c := range chains {
			if !c.mayHaveEntry() {
				continue
			}
			e, err := catalog.FindEntry(tx, c[0].recording)
			if errors.Is(err, admin.ErrNotFound) {
				continue
			} else if err == nil {
				e, err = l.states.resolveState(tx, e)
			}
			if err != nil {
				return err
			}
			c[0].encryptedVideo = encryptedVideo{admin.EncryptedVideoState{State: e.State, Reason: e.Reason}, e.Bytes}
		}
		return nil
	})
}

func (c chain) mayHaveEntry() bool { return c[0].recording != "" && c[0].owner != "" }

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
