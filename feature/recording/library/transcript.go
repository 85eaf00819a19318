package library

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"net/http"
	"strconv"

	"github.com/sotto-edge/sotto/feature/recording/catalog"
	"github.com/sotto-edge/sotto/internal/format/transcript"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// transcriptAPI serves the transcript of a recording to those who may play it.
type transcriptAPI struct{ accountAPI }

type transcriptView struct {
	Lines []transcript.Line `json:"lines"` // with times from the start of the video
	// Incomplete says that the recording is running, or that a part cannot be read now.
	Incomplete bool `json:"incomplete,omitempty"`
	// Posted says that the recording is posted in the message that the request names.
	Posted bool `json:"posted,omitempty"`
}

func (a transcriptAPI) readTranscript(c call, in postRequest) (any, error) {
	parts, err := a.findParts(c)
	if err == nil {
		err = assignJournaledParts(c.Context(), &a.cfg, parts)
	}
	if err != nil {
		return nil, err
	}
	r := parts.describe()
	v := transcriptView{Lines: []transcript.Line{}, Incomplete: r.Running || r.Incomplete}
	for _, p := range parts {
		lines, err := readPartTranscript(c.Context(), a.Library, p)
		if err != nil {
			a.cfg.Log.Warn("transcript unreadable", "recording", p.ID, "err", err)
			v.Incomplete = true
		}
		for _, line := range lines {
			line.Start, line.End = line.Start-r.Started.UnixMilli(), line.End-r.Started.UnixMilli()
			line.Escrow, line.EscrowKey = nil, ""
			v.Lines = append(v.Lines, line)
		}
	}
	if len(v.Lines) > 0 {
		a.cfg.Audit(Event{Name: "recording.downloaded", Room: r.Room, Recording: r.ID, Detail: "transcript", Actor: c.account, Remote: c.RemoteAddr})
	}
	err = a.view(c.Context(), func(tx *store.Tx) error {
		post, _, err := catalog.FindRecordingPost(tx, r.ID)
		v.Posted = post.Space != "" && post == catalog.Post(in)
		return err
	})
	return v, err
}

func (a transcriptAPI) findParts(c call) (chain, error) {
	if c.isKeyless() {
		return keylessAPI(a).findPlayable(c)
	}
	e, err := a.findEntry(c, a.getPlayable)
	if err != nil {
		return nil, err
	}
	return a.findChain(c.Context(), []string{e.Room}, e.Recording)
}

// readPartTranscript returns no lines for a part without captions.
func readPartTranscript(ctx context.Context, l *Library, p Part) (lines []transcript.Line, err error) {
	visit := func(name string, _ int64, content io.Reader) (err error) {
		if name == transcript.File {
			lines, err = transcript.Read(content)
		}
		return err
	}
	switch {
	case p.Node != l.cfg.Node:
		return l.peers.fetchTranscript(ctx, p)
	case p.InBucket && p.Journaled: // a journal can only be replayed whole
		if err = l.journals.transcripts.Acquire(ctx, 1); err == nil {
			defer l.journals.transcripts.Release(1)
			err = l.readFiles(ctx, p, visit)
		}
	default:
		if err = l.storage.visitFile(ctx, p.ID, transcript.File, visit); errors.Is(err, fs.ErrNotExist) {
			return nil, nil
		}
	}
	return lines, err
}

func (pc peerClient) fetchTranscript(ctx context.Context, p Part) (lines []transcript.Line, _ error) {
	body, err := pc.newRPCClient(p).Open(ctx, http.MethodGet, formatPeerURL(p, "transcript?journal="+strconv.FormatBool(p.InBucket && p.Journaled)), nil)
	if err != nil {
		return nil, err
	}
	defer body.Close()
	err = json.NewDecoder(io.LimitReader(body, 2*transcript.MaxBytes)).Decode(&lines)
	return lines, err
}

var errPosted = errors.New("the recording is posted in a space")

// updateWithoutCopy runs a transaction that must not leave the copy of a transcript behind. If the
// recording is posted, requireNoCopy aborts it, and it runs again once the copy has been deleted.
func updateWithoutCopy(ctx context.Context, l *Library, f func(tx *store.Tx, requireNoCopy func(recording string) error) error) error {
	var post catalog.Post
	var id string
	err := l.update(ctx, func(tx *store.Tx) error {
		return f(tx, func(recording string) (err error) {
			if post, id, err = catalog.FindRecordingPost(tx, recording); err == nil && post.Space != "" && l.cfg.DeleteTranscriptCopy != nil {
				return errPosted
			}
			return err
		})
	})
	if !errors.Is(err, errPosted) {
		return err
	}
	if err := l.cfg.DeleteTranscriptCopy(ctx, post.Space, id); err != nil {
		return err
	}
	return l.update(ctx, func(tx *store.Tx) error { return f(tx, func(string) error { return nil }) })
}
