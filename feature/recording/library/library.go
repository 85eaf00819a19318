// Package library lists, serves and deletes the recordings that a node or a cluster has stored.
//
// A recording consists of parts, which may be on several nodes or in a bucket. The node of the last
// part makes the video of an unencrypted recording. A recording with a file key has an entry in the
// catalog, and a [Renderer] makes its encrypted video. Create a [Library] with [New].
//
// Guarantees:
//   - Nothing is decrypted, and no media is decoded in this process.
//   - A request selects a listed recording and never names a path.
//   - Downloads are streamed. Each download, playback and change is reported to Config.Audit.
//   - No recording is deleted while its owner is under a legal hold.
package library

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"os/exec"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/control/component"
	"github.com/sotto-edge/sotto/feature/cluster/residency"
	"github.com/sotto-edge/sotto/feature/recording/bucket"
	"github.com/sotto-edge/sotto/feature/recording/catalog"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/periodic"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
	"github.com/sotto-edge/sotto/signaling/credential"
)

// Cluster reaches the libraries of the other nodes.
type Cluster interface {
	// GatherParts calls Library.ListOwnParts on the other nodes. An *admin.PartialError names those
	// that did not answer.
	GatherParts(ctx context.Context, rooms []string) ([]Part, error)
	// Transport reaches Library.PeerHandler of a node.
	Transport(node string) http.RoundTripper
}

// Event is an entry of the activity log.
type Event struct {
	Name            string
	Room, Recording string
	Detail          string // the format of a download, the account of a share or transfer, or the cause of a deletion
	Actor           string // ID of an account or of a host token; empty for the operator and for retention
	Remote          string
	Refused         bool
}

// Accounts knows the owners of recordings.
type Accounts interface {
	// FindAccount returns the ID of the account with which a participant joined a room, or "".
	FindAccount(ctx context.Context, room, participant string) (string, error)
	// IsHeld reports whether a legal hold covers an account.
	IsHeld(tx *store.Tx, account string) (bool, error)
}

// Config configures a Library.
type Config struct {
	Pins *residency.Pins // may be nil
	// FindNode returns a running node of a region, or "". It is nil on a single node.
	FindNode func(region string) string

	Directory  string         // empty: this node stores no recordings
	Available  func() int64   // bytes that may still be written there
	Bucket     *bucket.Bucket // nil: recordings stay on their nodes
	Keep       time.Duration  // after the end of a recording; 0: for ever
	KeepTracks time.Duration  // likewise
	Database   Database
	Accounts   Accounts
	// Credentials checks host tokens and download tickets.
	Credentials credential.Checker
	// CanReadMessage reports whether an account can read a message of a space. It may be nil.
	CanReadMessage func(tx *store.Tx, account, space, message string) (bool, error)
	// DeleteTranscriptCopy deletes the messages of a space that copy a recording's transcript. It may be nil.
	DeleteTranscriptCopy func(ctx context.Context, space, recording string) error
	// HasAccount reports whether an account ID exists. It is needed if there are accounts.
	HasAccount func(ctx context.Context, account string) (bool, error)
	// CheckTransfer refuses an account as the new owner of a recording. It is needed if there are accounts.
	CheckTransfer func(ctx context.Context, from, to string) error
	// ReportMissing, if not nil, gets the recordings whose entries have no files, at startup and
	// whenever they change.
	ReportMissing func(recordings []string) error
	Renderer      Renderer // nil: this node makes no encrypted videos
	Executable    string   // of sotto
	Node          string   // empty on a single node
	Cluster       Cluster  // nil on a single node
	Audit         func(Event)
	Log           *slog.Logger
	Metrics       *obs.Metrics
}

// Library implements admin.RecordingLibrary. It is safe for concurrent use.
type Library struct {
	component.Parts
	Intake *Intake

	database
	peers     peerClient
	cfg       Config
	index     index
	storage   storage
	states    stateResolver
	inventory *inventory
	queue     *renderQueue
	exporter  *exporter
	journals  journals
	counters  counters

	uploadFailing atomic.Bool // the last run of the uploader has failed
	keptTracks    sync.Map    // by recording, the last logged reason for keeping its tracks
}

// New returns a Library. The caller runs its Parts.
func New(cfg Config) *Library {
	l := &Library{cfg: cfg, database: database{cfg.Database}, peers: peerClient{cfg.Cluster}, index: index{dir: cfg.Directory}, storage: storage{cfg.Directory, cfg.Bucket}}
	l.states = stateResolver{hasBucket: cfg.Bucket != nil, hasRenderer: cfg.Renderer != nil}
	l.inventory, l.queue, l.exporter = newInventory(l), newRenderQueue(l), newExporter(l)
	l.journals.library, l.journals.transcripts = l, semaphore.NewWeighted(1)
	l.Intake = &Intake{database: l.database, directory: cfg.Directory, inventory: l.inventory, queue: l.queue}
	l.Close = func() error { l.exporter.close(); return nil }
	if cfg.Directory == "" {
		return l
	}
	obs.Expose(cfg.Metrics, "sotto_recordings", l.counters.read)
	l.AddExclusiveTask("recording inventory", l.inventory.run)
	if cfg.Renderer != nil {
		l.AddExclusiveTask("recording videos", l.queue.run)
	}
	if cfg.Bucket != nil {
		addJob(l, "recording_upload", pollInterval, uploader{l}.uploadFinished)
		if cfg.Cluster != nil {
			addJob(l, "recording_journal", journalInterval, l.journals.copyRunning)
		}
	}
	addJob(l, "recording_retention", retentionInterval, l.deleteExpired)
	if cfg.KeepTracks > 0 {
		addJob(l, "recording_tracks", retentionInterval, func(ctx context.Context) error { return l.deleteExpiredTracks(ctx, cfg.KeepTracks) })
	}
	return l
}

func addJob(l *Library, name string, interval time.Duration, do func(context.Context) error) {
	var loggedAt time.Time
	job := &periodic.Job{Name: name, Interval: interval, FirstDelay: pollInterval, Do: do, OnError: func(err error) {
		if time.Since(loggedAt) >= time.Minute {
			loggedAt = time.Now()
			l.cfg.Log.Warn("maintenance of recordings failed", "task", name, "err", err)
		}
	}}
	l.cfg.Metrics.ExposeJob(job)
	l.AddExclusiveTask(name, job.Run)
}

func notify(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// ListOwnParts returns this node's parts of the given rooms, or of all if rooms is nil. They include
// those in the bucket whose video this node has been asked for.
func (l *Library) ListOwnParts(_ context.Context, rooms []string) ([]Part, error) {
	if l.cfg.Directory == "" {
		return nil, nil
	}
	parts, err := l.index.list(rooms)
	isWanted := matchRooms(rooms)
	parts = append(parts, slices.DeleteFunc(l.exporter.listBucketParts(), func(p Part) bool { return !isWanted(p.Room) })...)
	noFFmpeg := lacksFFmpeg()
	for i := range parts {
		p := &parts[i]
		p.Node, p.NoFFmpeg, p.Videos = l.cfg.Node, noFFmpeg, l.exporter.listJobs(p.ID)
		maps.Copy(p.Videos, l.storage.listVideos(p.ID))
	}
	return parts, err
}

func lacksFFmpeg() bool {
	_, err := exec.LookPath("ffmpeg")
	return err != nil
}

// listParts returns the parts that can be read now, even with an *admin.PartialError. A part that is
// both on a node and in the bucket appears twice, in that order.
func (l *Library) listParts(ctx context.Context, rooms []string) ([]Part, error) {
	parts, err := l.ListOwnParts(ctx, rooms)
	if err == nil && l.cfg.Cluster != nil {
		var others []Part
		others, err = l.cfg.Cluster.GatherParts(ctx, rooms)
		parts = append(parts, slices.DeleteFunc(others, func(p Part) bool { return !validID().MatchString(p.ID) })...)
	}
	var registered []catalog.Directory
	if err := l.view(ctx, func(tx *store.Tx) (err error) {
		registered, err = catalog.ListDirectories(tx, rooms)
		return err
	}); err != nil {
		return nil, err
	}
	byID, noFFmpeg := map[string]catalog.Directory{}, l.cfg.Directory == "" || lacksFFmpeg()
	for _, d := range registered {
		byID[d.ID] = d
		var p Part
		if l.cfg.Bucket != nil && json.Unmarshal([]byte(d.Description), &p) == nil && (d.InBucket || p.Journaled) && validID().MatchString(p.ID) {
			p.Running = p.Running && time.Since(d.Ended) < silenceTimeout
			p.Node, p.InBucket, p.Journaled, p.NoFFmpeg = l.cfg.Node, true, !d.InBucket, noFFmpeg
			parts = append(parts, p)
		}
	}
	for i := range parts {
		d := byID[parts[i].ID]
		parts[i].owner, parts[i].recording = cmp.Or(d.Owner, parts[i].SavedOwner), d.Recording
	}
	if isPartial(err) && l.cfg.Bucket != nil && coversCatalog(parts, registered) {
		err = nil // the bucket stands in for the nodes that did not answer
	}
	return slices.DeleteFunc(parts, func(p Part) bool { return byID[p.ID].Deleted }), err
}

func isPartial(err error) bool {
	_, partial := errors.AsType[*admin.PartialError](err)
	return partial
}

// coversCatalog reports whether parts has every part that the catalog places on a node's disk.
func coversCatalog(parts []Part, registered []catalog.Directory) bool {
	listed := map[string]bool{}
	for _, p := range parts {
		listed[p.ID] = true
	}
	return !slices.ContainsFunc(registered, func(d catalog.Directory) bool {
		return d.OnDisk && !d.Deleted && d.State != catalog.Video && !listed[d.ID]
	})
}

// listChains returns recordings even with an *admin.PartialError.
func (l *Library) listChains(ctx context.Context, rooms []string) ([]chain, error) {
	parts, err := l.listParts(ctx, rooms)
	return linkParts(parts), err
}

// findChain returns the recording that has a part with this ID, in the given rooms or, if rooms is nil,
// in any.
func (l *Library) findChain(ctx context.Context, rooms []string, id string) (chain, error) {
	var d catalog.Directory
	if len(rooms) != 1 {
		if err := l.view(ctx, func(tx *store.Tx) (err error) {
			d, err = catalog.GetDirectory(tx, id)
			return err
		}); err != nil && !errors.Is(err, admin.ErrNotFound) { // it may not be registered yet
			return nil, err
		}
	}
	if d.Room != "" && matchRooms(rooms)(d.Room) {
		rooms = []string{d.Room}
	}
	chains, err := l.listChains(ctx, rooms)
	if i := slices.IndexFunc(chains, func(c chain) bool { return c.has(id) }); i >= 0 {
		return chains[i], l.addEncryptedVideos(ctx, chains[i:i+1])
	}
	if isPartial(err) {
		return nil, newUnavailableError(fmt.Sprintf("not found, but there was %v", err))
	}
	if err == nil {
		err = admin.ErrNotFound
	}
	return nil, err
}

func (c chain) video() Video {
	last := c.last()
	video, known := last.Videos[len(c)]
	switch {
	case known:
		return video
	case last.Running:
		video.Reason = reasonRunning
	case !slices.ContainsFunc(c, func(p Part) bool { return p.Playable }):
		if video.Reason = reasonEmpty; c.isEncrypted() {
			video.Reason = reasonEncrypted
		}
	case last.NoFFmpeg:
		video.Reason = reasonNoFFmpeg
	default:
		return Video{State: videoNone}
	}
	video.State = videoUnavailable
	return video
}

func (c chain) isEncrypted() bool {
	return slices.ContainsFunc(c, func(p Part) bool { return p.Encrypted })
}

func (c chain) describe() admin.StoredRecording {
	first, last, video := c[0], c.last(), c.video()
	r := admin.StoredRecording{
		ID: first.ID, Room: first.Room, Started: first.Started, Running: last.Running, Encrypted: c.isEncrypted(),
		Seconds:    max(0, last.Started.Sub(first.Started)+last.Duration).Seconds(),
		Incomplete: first.Continues != "" || last.Moved,
		Video:      admin.RecordingVideoState(video), EncryptedVideo: first.encryptedVideo.EncryptedVideoState, Owner: first.owner,
	}
	for _, p := range c {
		part := admin.RecordingPart{ID: p.ID, Node: p.Node}
		if p.InBucket {
			part.Node, part.InBucket = "", true
		}
		r.Bytes, r.Lost, r.Parts = r.Bytes+p.Bytes, r.Lost+p.Lost, append(r.Parts, part)
	}
	if r.TracksDeleted = c.lacksTracks(); r.TracksDeleted && r.Encrypted {
		r.Bytes = first.encryptedVideo.bytes
	} else if r.TracksDeleted {
		r.Bytes = video.Bytes
	}
	return r
}

// ListRecordings implements admin.RecordingLibrary.
func (l *Library) ListRecordings(ctx context.Context, q admin.RecordingQuery) ([]admin.StoredRecording, error) {
	chains, err := l.selectChains(ctx, q)
	if !q.SizesOnly {
		if err := l.addEncryptedVideos(ctx, chains); err != nil {
			return nil, err
		}
	}
	list := make([]admin.StoredRecording, len(chains))
	for i, c := range chains {
		list[i] = c.describe()
	}
	if !q.SizesOnly {
		if err := cmp.Or(l.addTitles(ctx, list), l.explainKeptTracks(ctx, chains, list)); err != nil {
			return nil, err
		}
	}
	return list, err
}

func (l *Library) selectChains(ctx context.Context, q admin.RecordingQuery) (chains []chain, err error) {
	switch {
	case q.Room != "":
		chains, err = l.listChains(ctx, []string{q.Room})
	case q.Limit > 0:
		chains, err = l.listNewestChains(ctx, q.Limit)
	default:
		chains, err = l.listChains(ctx, nil)
	}
	if q.Limit > 0 && len(chains) > q.Limit {
		chains = chains[:q.Limit]
	}
	return chains, err
}

func (l *Library) addTitles(ctx context.Context, list []admin.StoredRecording) error {
	if len(list) == 0 {
		return nil
	}
	return l.view(ctx, func(tx *store.Tx) (err error) {
		for i, r := range list {
			if r.Owner != "" && r.EncryptedVideo.State == "" && err == nil { // the others have no plaintext title
				list[i].Title, err = catalog.FindKeylessTitle(tx, r.ID)
			}
		}
		return err
	})
}

// FindRecording implements admin.RecordingLibrary.
func (l *Library) FindRecording(ctx context.Context, id string) (admin.StoredRecording, error) {
	c, err := l.findChain(ctx, nil, id)
	if err != nil {
		return admin.StoredRecording{}, err
	}
	return c.describe(), nil
}

// PrepareVideo implements admin.RecordingLibrary.
func (l *Library) PrepareVideo(ctx context.Context, id string) (admin.StoredRecording, error) {
	c, err := l.findChain(ctx, nil, id)
	if err != nil {
		return admin.StoredRecording{}, err
	}
	return l.prepareVideo(ctx, c)
}

func (l *Library) prepareVideo(ctx context.Context, c chain) (admin.StoredRecording, error) {
	r := c.describe()
	if r.Video.State != videoNone && r.Video.State != videoFailed {
		return r, nil
	}
	c, err := assignBucketParts(ctx, &l.cfg, c)
	if err != nil {
		return r, err
	}
	r.Video = admin.RecordingVideoState{State: videoPreparing}
	if c.last().Node == l.cfg.Node {
		return r, l.exporter.enqueue(c)
	}
	return r, l.peers.requestExport(ctx, c)
}
