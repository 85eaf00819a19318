package library

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/feature/recording/catalog"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// Files of a part.
const (
	// FileKeyEscrow has the key of the encrypted video under a KMS key.
	FileKeyEscrow = "filekey.jsonl"
	tracksMarker  = "tracks-deleted.txt"
	tracksNotice  = "The tracks of this recording were deleted after recording.tracks_keep_days. Its video remains.\n"
)

func isTrackFile(name string) bool {
	return slices.Contains([]string{".ogg", ".webm", ".mkv", ".rtp", ".index"}, filepath.Ext(name))
}

func hasFile(dir, name string) bool {
	_, err := os.Stat(filepath.Join(dir, name))
	return err == nil
}

// HasTracks reports whether the retention has left the tracks in a part's directory.
func HasTracks(dir string) bool { return !hasFile(dir, tracksMarker) }

func (c chain) lacksTracks() bool {
	return slices.ContainsFunc(c, func(p Part) bool { return p.TracksDeleted })
}

// FindRemainingVideos returns the video files of a recording whose tracks were deleted, given the
// directories of its parts. ok is false if it has its tracks.
func FindRemainingVideos(parts []string) (plain string, encrypted []string, ok bool) {
	if !slices.ContainsFunc(parts, func(dir string) bool { return !HasTracks(dir) }) {
		return "", nil, false
	}
	isEncrypted := func(dir string) bool {
		p, _ := readPart(dir) // FindParts has read it
		return p.Encrypted
	}
	// The MP4 file of a partly encrypted recording lacks the encrypted tracks.
	if last, name := parts[len(parts)-1], formatVideoName(len(parts)); hasFile(last, name) && !slices.ContainsFunc(parts, isEncrypted) {
		return filepath.Join(last, name), nil, true
	}
	root := filepath.Dir(parts[0])
	siblings, _ := os.ReadDir(root) // the caller reports that there is no video
	for _, e := range siblings {
		if match := validVideoID().FindStringSubmatch(e.Name()); match != nil && match[1] == filepath.Base(parts[0]) {
			encrypted = append(encrypted, filepath.Join(root, e.Name(), encryptedVideoName))
		}
	}
	return "", encrypted, true
}

// Reasons for which tracks outlive their retention. A legal hold is not among them, because it is confidential.
const (
	keptMissingPart     = "missing_part"
	keptBreakouts       = "breakout_rooms"
	keptNoVideo         = "no_video"
	keptIncompleteVideo = "incomplete_video"
	keptNoEscrow        = "no_escrow"
)

func (l *Library) findTrackCutoff(ctx context.Context, keep time.Duration) (cutoff time.Time, err error) {
	err = l.view(ctx, func(tx *store.Tx) error {
		now, err := tx.RetentionTime(time.Now())
		cutoff = now.Add(-keep)
		return err
	})
	return cutoff, err
}

func (c chain) hasEndedBy(cutoff time.Time) bool {
	last := c.last()
	return !last.Running && !last.Started.Add(last.Duration).After(cutoff)
}

// explainKeptTracks sets TracksKept in the descriptions of the recordings whose tracks are overdue.
func (l *Library) explainKeptTracks(ctx context.Context, chains []chain, list []admin.StoredRecording) error {
	if l.cfg.KeepTracks <= 0 {
		return nil
	}
	cutoff, err := l.findTrackCutoff(ctx, l.cfg.KeepTracks)
	if err != nil {
		return err
	}
	return l.view(ctx, func(tx *store.Tx) (err error) {
		for i, c := range chains {
			if c.hasEndedBy(cutoff) && !c.lacksTracks() {
				if list[i].TracksKept, _, err = l.findReasonToKeepTracks(tx, c); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

// deleteExpiredTracks deletes this node's tracks of the old recordings that have a complete video. It
// has the video of an unencrypted one made, for the next run.
func (l *Library) deleteExpiredTracks(ctx context.Context, keep time.Duration) error {
	cutoff, err := l.findTrackCutoff(ctx, keep)
	if err != nil {
		return err
	}
	chains, err := l.listChains(ctx, nil)
	if _, partial := errors.AsType[*admin.PartialError](err); partial {
		return nil // a recording may have further parts
	}
	isOwn := func(p Part) bool { return p.Node == l.cfg.Node && !p.TracksDeleted }
	for _, c := range chains {
		if !c.hasEndedBy(cutoff) || !slices.ContainsFunc(c, isOwn) {
			continue
		}
		if !c.describe().Incomplete && !c.isEncrypted() && c.video().State == videoNone && c.last().Node == l.cfg.Node {
			_, _ = l.prepareVideo(ctx, c) // the queue may be full
			continue
		}
		var reason string
		switch failure := l.view(ctx, func(tx *store.Tx) (err error) {
			var owner string
			if reason, owner, err = l.findReasonToKeepTracks(tx, c); err != nil || reason != "" {
				return err
			}
			return checkHolds(tx, l.cfg.Accounts, c[0].ID, owner)
		}); {
		case errors.Is(failure, errHeld):
		case failure != nil:
			return failure
		case reason != "":
			if logged, _ := l.keptTracks.Swap(c[0].ID, reason); logged != reason {
				l.cfg.Log.Warn("a recording keeps its tracks beyond recording.tracks_keep_days", "recording", c[0].ID, "reason", reason)
			}
		default:
			if failure := (download{l, c}).checkVideo(ctx); failure != nil {
				err = errors.Join(err, fmt.Errorf("recording %s keeps its tracks: %w", c[0].ID, failure))
				continue
			}
			for _, p := range c {
				if isOwn(p) {
					err = errors.Join(err, l.deleteTracks(ctx, p))
				}
			}
		}
	}
	return err
}

// findReasonToKeepTracks returns no reason if the owner and compliance officers can open a whole video.
func (l *Library) findReasonToKeepTracks(tx *store.Tx, c chain) (reason, owner string, err error) {
	all, err := catalog.GetRecording(tx, c[0].ID)
	switch {
	case err != nil:
		return "", "", err
	case c.describe().Incomplete || len(all.ListParts()) != len(c):
		return keptMissingPart, "", nil
	case slices.ContainsFunc(c, func(p Part) bool { return p.HasBreakouts }):
		return keptBreakouts, "", nil
	case !c.isEncrypted() && c.video().State != videoReady:
		return keptNoVideo, "", nil
	case !c.isEncrypted():
		return "", all.Owner(), nil
	}
	e, err := catalog.FindEntry(tx, c[0].ID)
	if err == nil {
		e, err = l.states.resolveState(tx, e)
	}
	switch {
	case err != nil && !errors.Is(err, admin.ErrNotFound):
		return "", "", err
	case err != nil || e.State != catalog.StateReady:
		return keptNoVideo, "", nil
	case e.Reason != "" || e.Pending || e.Parts != len(c) || len(e.Notes) > 0:
		return keptIncompleteVideo, "", nil
	case !slices.ContainsFunc(c, func(p Part) bool { return p.EscrowsFileKey }):
		return keptNoEscrow, "", nil
	}
	return "", all.Owner(), nil
}

// deleteTracks marks the part last, so that the next run completes an interrupted deletion.
func (l *Library) deleteTracks(ctx context.Context, p Part) error {
	var err error
	if l.cfg.Bucket != nil {
		err = l.cfg.Bucket.RemoveMatching(ctx, p.ID, isTrackFile)
	}
	switch {
	case err != nil:
	case p.InBucket:
		err = l.markInBucket(ctx, p)
	default:
		err = deleteLocalTracks(l.storage.locate(p.ID))
		notify(l.inventory.wake)
	}
	if err == nil {
		l.cfg.Audit(Event{Name: "recording.tracks_deleted", Room: p.Room, Recording: p.ID, Detail: causeRetention})
	}
	return err
}

func deleteLocalTracks(dir string) error {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if err == nil && isTrackFile(e.Name()) {
			err = os.Remove(filepath.Join(dir, e.Name()))
		}
	}
	if errors.Is(err, fs.ErrNotExist) { // it has just been deleted, or moved to the bucket
		return nil
	} else if err != nil {
		return err
	}
	if err := atomicfile.Put(filepath.Join(dir, tracksMarker), []byte(tracksNotice), 0o600); err != nil {
		return err
	}
	return os.Chtimes(filepath.Join(dir, "manifest.json"), time.Time{}, time.Now()) // makes the index read the part again
}

func (l *Library) markInBucket(ctx context.Context, p Part) error {
	if err := l.cfg.Bucket.PutBytes(ctx, p.ID, tracksMarker, []byte(tracksNotice)); err != nil {
		return err
	}
	return l.update(ctx, func(tx *store.Tx) error {
		d, err := catalog.GetDirectory(tx, p.ID)
		var stored Part
		if err != nil || d.Deleted || json.Unmarshal([]byte(d.Description), &stored) != nil {
			return err
		}
		stored.TracksDeleted, stored.Bytes = true, 0
		description, _ := json.Marshal(stored) // cannot fail
		return catalog.SetDescription(tx, p.ID, string(description))
	})
}

// remainingVideo locates the video that takes the place of a recording's tracks.
type remainingVideo struct {
	holder         Part
	name, peerPath string
	bytes          int64
}

func (d download) findVideo(ctx context.Context) (v remainingVideo, _ error) {
	if !d.chain.isEncrypted() {
		return remainingVideo{d.chain.last(), formatVideoName(len(d.chain)), "video/" + strconv.Itoa(len(d.chain)), d.chain.video().Bytes}, nil
	}
	err := d.view(ctx, func(tx *store.Tx) error {
		e, err := catalog.FindEntry(tx, d.chain[0].ID)
		if err != nil {
			return err
		}
		video, err := catalog.GetDirectory(tx, e.Video)
		if v = (remainingVideo{Part{ID: video.ID, Node: video.Node}, encryptedVideoName, "encrypted", e.Bytes}); d.readsLocally(video) {
			v.holder.Node = d.cfg.Node
		}
		return err
	})
	return v, err
}

func (d download) copyVideo(ctx context.Context, w io.Writer, v remainingVideo) (n int64, err error) {
	var video io.ReadCloser
	if v.holder.Node == d.cfg.Node {
		video, _, err = d.storage.openFile(ctx, v.holder.ID, v.name)
	} else {
		video, err = d.peers.newRPCClient(v.holder).Open(ctx, http.MethodGet, formatPeerURL(v.holder, v.peerPath), nil)
	}
	if err != nil {
		return 0, err
	}
	defer video.Close()
	return io.Copy(w, video)
}

// checkVideo reads the whole video, which is about to become the only copy.
func (d download) checkVideo(ctx context.Context) error {
	v, err := d.findVideo(ctx)
	if err != nil {
		return err
	}
	n, err := d.copyVideo(ctx, io.Discard, v)
	if err == nil && (n == 0 || n != v.bytes) {
		err = fmt.Errorf("its video has %d of %d bytes", n, v.bytes)
	}
	return err
}

// addRemainingVideo adds the video to an archive, where FindRemainingVideos expects it.
func (d download) addRemainingVideo(ctx context.Context, add func(name string) (io.Writer, error)) error {
	v, err := d.findVideo(ctx)
	if err != nil {
		return err
	}
	entry, err := add(v.holder.ID + "/" + v.name)
	if err == nil {
		_, err = d.copyVideo(ctx, entry, v)
	}
	return err
}
