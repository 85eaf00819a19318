package library

import (
	"context"
	"encoding/json"
	"errors"
	"os"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/feature/recording/catalog"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// uploader moves this node's finished directories to the bucket.
type uploader struct{ *Library }

// uploadFinished copies each directory in one run and removes it from the disk in a later one, once
// no video is being made of it.
func (u uploader) uploadFinished(ctx context.Context) error {
	dirs, err := u.inventory.listFinished(ctx)
	for _, d := range dirs {
		err = errors.Join(err, u.move(ctx, d))
	}
	u.uploadFailing.Store(err != nil)
	return err
}

func (u uploader) move(ctx context.Context, d catalog.Directory) error {
	if d.InBucket {
		if needed, err := u.isNeededOnDisk(ctx, d); needed || err != nil {
			return err
		}
	} else if allowed, err := u.cfg.Pins.AllowsBucket(ctx, d.Room); !allowed {
		return err
	}
	if err := u.upload(ctx, d); err != nil || !d.InBucket {
		return err
	}
	if u.exporter.isBusy() && d.State != catalog.Video { // it may have started during the upload
		return nil
	}
	if err := u.inventory.removeFromDisk(d.ID); err != nil {
		return err
	}
	return u.update(ctx, func(tx *store.Tx) error { return catalog.MarkRemovedFromDisk(tx, d.ID) })
}

func (u uploader) isNeededOnDisk(ctx context.Context, d catalog.Directory) (needed bool, err error) {
	if d.State == catalog.Video {
		return false, nil
	}
	err = u.view(ctx, func(tx *store.Tx) error {
		e, err := catalog.FindEntry(tx, d.Recording)
		if needed = e.Pending || u.exporter.isBusy(); errors.Is(err, admin.ErrNotFound) {
			return nil
		}
		return err
	})
	return needed, err
}

func (u uploader) upload(ctx context.Context, d catalog.Directory) error {
	videos := u.storage.listVideos(d.ID)
	failure := u.journals.repairInterrupted(ctx, d.ID)
	if failure == nil {
		failure = u.cfg.Bucket.Upload(ctx, d.ID, u.storage.locate(d.ID))
	}
	if failure != nil && !errors.Is(failure, os.ErrNotExist) {
		u.counters.bucketErrors.Add(1)
	} else if failure == nil && !d.InBucket {
		u.counters.uploads.Add(1)
	}
	uploaded := failure == nil
	if uploaded { // first, because a node of any region may read an uploaded part, and would replay its journal
		failure = u.journals.remove(ctx, d.ID)
	}
	return errors.Join(failure, u.recordUpload(ctx, d.ID, videos, uploaded))
}

// addVideo stores the unencrypted video of a recording whose last part is only in the bucket.
func (u uploader) addVideo(ctx context.Context, c chain, file string) error {
	info, err := os.Stat(file)
	if err != nil {
		return err
	}
	failure := u.cfg.Bucket.Put(ctx, c.last().ID, formatVideoName(len(c)), file)
	return errors.Join(failure, u.recordUpload(ctx, c.last().ID, map[int]Video{len(c): {State: videoReady, Bytes: info.Size()}}, failure == nil))
}

// recordUpload marks a directory as being in the bucket. It does so even after a failure if the
// directory has been deleted meanwhile, so that what was uploaded is removed.
func (u uploader) recordUpload(ctx context.Context, id string, videos map[int]Video, complete bool) error {
	return u.update(ctx, func(tx *store.Tx) error {
		d, err := catalog.GetDirectory(tx, id)
		if err != nil || !complete && !d.Deleted {
			return err
		}
		if p := (Part{}); !d.Deleted && json.Unmarshal([]byte(d.Description), &p) == nil {
			p.Videos = videos
			description, _ := json.Marshal(p) // cannot fail
			if err := catalog.SetDescription(tx, id, string(description)); err != nil {
				return err
			}
		}
		return catalog.MarkInBucket(tx, id)
	})
}
