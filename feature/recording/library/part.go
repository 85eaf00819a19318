package library

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/feature/recording/catalog"
	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
	"github.com/sotto-edge/sotto/sfu/record"
)

// validID matches the directory names that package record creates, and nothing that leaves a directory.
var validID = lazyregexp.New(`^[0-9]{8}T[0-9]{6}Z-[a-z2-7]{16}$`)

// validVideoID matches the directory of an encrypted video: the ID of its recording, and a suffix.
var validVideoID = lazyregexp.New(`^([0-9]{8}T[0-9]{6}Z-[a-z2-7]{16})\.video-[A-Z2-7]{26}$`)

// Part is one directory of a recording. A takeover or an upgrade begins a new one. Nodes exchange
// parts as JSON.
type Part struct {
	ID, Room, Node string
	Continues      string // ID of the previous part
	Started        time.Time
	Duration       time.Duration
	Running, Moved bool
	Playable       bool // it has a file of the main room that ffmpeg can decode
	Encrypted      bool
	Bytes          int64
	Lost           uint64 `json:",omitempty"` // packets
	NoFFmpeg       bool   // on its node
	InBucket       bool   // Node reads it from the bucket
	Journaled      bool   `json:",omitempty"` // in the catalog: its journal is current; with InBucket: it is read from that
	TracksDeleted  bool   `json:",omitempty"`
	EscrowsFileKey bool   `json:",omitempty"`
	HasBreakouts   bool   `json:",omitempty"` // it has media of breakout rooms, which no video contains
	SavedOwner     string `json:",omitempty"` // from ownerFile
	// Videos are those of the recording that ends with this part, by their number of parts, which
	// grows when an unreachable node returns.
	Videos map[int]Video

	startedBy string // participant ID, from the manifest
	owner     string // account ID, from the catalog or else SavedOwner
	recording string // ID, from the catalog

	encryptedVideo encryptedVideo // set in the first part by addEncryptedVideos; zero without an entry in the catalog
}

// encryptedVideo is the video that a connector makes for a recording's owner.
type encryptedVideo struct {
	admin.EncryptedVideoState
	bytes int64
}

// Video is the state of a recording's MP4 file.
type Video struct {
	State, Reason string
	Bytes         int64
}

// States of a video.
const (
	videoNone        = "none"
	videoPreparing   = "preparing"
	videoReady       = "ready"
	videoFailed      = "failed" // it may be requested again
	videoUnavailable = "unavailable"
)

// Reasons why there is no video.
const (
	reasonRunning   = "running"
	reasonEncrypted = "encrypted"
	reasonEmpty     = "empty"
	reasonNoFFmpeg  = "no_ffmpeg"
	reasonNoSpace   = "no_space"
	reasonError     = "error"

	// Only an entry of the catalog has these.
	reasonKey             = "key"                         // failed: the keys do not decrypt the recording
	reasonWaiting         = "waiting"                     // preparing: the connector is unreachable, or reading a part has failed
	reasonPartUnreachable = catalog.ReasonPartUnreachable // preparing: a part is only on an unreachable node
	reasonNoConnectorKey  = "no_connector_key"            // preparing, or ready without a part: no connector has the file key
	reasonVideoMissing    = "video_missing"               // failed: the video is gone, and can be made again
	reasonFilesMissing    = "files_missing"               // failed: the video and all parts are gone
)

const videoPattern = "meeting-%d.mp4"

func formatVideoName(parts int) string { return fmt.Sprintf(videoPattern, parts) }

func parseVideoName(name string) (parts int, ok bool) {
	_, err := fmt.Sscanf(name, videoPattern, &parts)
	return parts, err == nil && name == formatVideoName(parts)
}

func readPart(dir string) (Part, error) {
	m, err := record.ReadManifest(dir)
	if err != nil {
		return Part{}, err
	}
	p := Part{
		ID: m.ID, Room: m.Conference, Started: m.StartedAt.UTC(), Duration: m.Duration(), Encrypted: m.Encrypted,
		Running: m.State == record.StateRecording, Moved: m.Reason == record.Moved, startedBy: m.By, SavedOwner: readOwner(dir),
	}
	if m.Continues != nil {
		p.Continues = m.Continues.ID
	}
	for _, t := range m.Tracks {
		if t == nil {
			continue
		}
		p.Lost += t.Lost + t.Overflow + t.NotWritten
		for _, f := range t.Files {
			if f != nil {
				p.Bytes, p.Playable = p.Bytes+f.Bytes, p.Playable || !f.Opaque && t.Breakout == ""
				p.HasBreakouts = p.HasBreakouts || t.Breakout != ""
			}
		}
	}
	if p.TracksDeleted, p.EscrowsFileKey = hasFile(dir, tracksMarker), hasFile(dir, FileKeyEscrow); p.TracksDeleted {
		p.Bytes = 0
	}
	return p, nil
}

// MeasureParts returns the duration of a recording, given the directories of its parts.
func MeasureParts(dirs []string) time.Duration {
	first, _ := readPart(dirs[0]) // FindParts has read them
	last, _ := readPart(dirs[len(dirs)-1])
	return last.Started.Sub(first.Started) + last.Duration
}

// chain is a recording: its parts in order.
type chain []Part

func (c chain) last() Part { return c[len(c)-1] }

func (c chain) has(id string) bool {
	return slices.ContainsFunc(c, func(p Part) bool { return p.ID == id })
}

// linkParts returns the recordings, newest first. Of parts with one ID, the first counts. If a
// partition has left two successors of a part, the later one begins another recording.
func linkParts(parts []Part) (chains []chain) {
	byID, next := map[string]Part{}, map[string]Part{}
	parts = slices.DeleteFunc(slices.Clone(parts), func(p Part) bool {
		_, repeated := byID[p.ID]
		if !repeated {
			byID[p.ID] = p
		}
		return repeated
	})
	slices.SortFunc(parts, func(a, b Part) int { return cmp.Or(b.Started.Compare(a.Started), cmp.Compare(b.ID, a.ID)) })
	for _, p := range parts {
		if previous, ok := byID[p.Continues]; ok && previous.Room == p.Room {
			next[previous.ID] = p
		}
	}
	for _, p := range parts {
		if successor, ok := next[p.Continues]; ok && successor.ID == p.ID {
			continue
		}
		var c chain
		for ok := true; ok; p, ok = next[p.ID] {
			c = append(c, p)
		}
		chains = append(chains, c)
	}
	return chains
}

// FindParts returns the directories of the recording that dir is a part of, in order. It looks for
// the other parts beside dir.
func FindParts(dir string) ([]string, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	own, err := readPart(dir)
	if err != nil {
		return nil, err
	}
	siblings, _ := (&index{dir: filepath.Dir(dir)}).list(nil) // the parent may be unreadable
	for _, c := range linkParts(append([]Part{own}, siblings...)) {
		if !c.has(own.ID) {
			continue
		}
		dirs := make([]string, len(c))
		for i, p := range c {
			if dirs[i] = filepath.Join(filepath.Dir(dir), p.ID); p.ID == own.ID {
				dirs[i] = dir
			}
		}
		return dirs, nil
	}
	return []string{dir}, nil
}
