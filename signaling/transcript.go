package signaling

import (
	"context"
	"time"

	"github.com/sotto-edge/sotto/internal/format/transcript"
	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	maxCaptionAgeMs = 120_000
	// maxQueuedCaptions keeps captions from displacing or delaying the commits in a connector's queue.
	maxQueuedCaptions = connectorQueue / 4
)

// Transcripts keeps the transcripts of recordings.
type Transcripts interface {
	// AppendTranscript adds a line to the transcript of a running recording, and reports its own failures.
	AppendTranscript(ctx context.Context, conference string, line transcript.Line)
	// ReportLostCaption notes a caption that a transcript lacks.
	ReportLostCaption(cause error)
}

// recordedCaption is a caption in the connector's queue, where it follows the commit of its epoch.
type recordedCaption struct {
	wire.CaptionLine
	line transcript.Line
}

// recordCaption adds a final caption to the transcript, if the meeting is being recorded. It takes
// the room's lock.
func recordCaption(ctx context.Context, op *roomgate.Operation, sess *Session, caption wire.CaptionLine, ageMs int) {
	transcripts := sess.svc.cfg.Transcripts
	if transcripts == nil {
		return
	}
	r, now := sess.room, time.Now().UnixMilli()
	line := transcript.Line{Start: now - int64(min(max(ageMs, 0), maxCaptionAgeMs)), End: now}
	cue := transcript.Cue{Language: caption.Language, Text: caption.Text}
	r.mu.Lock()
	speaker, c := r.find(caption.Speaker), r.encryption.connector
	if speaker != nil {
		cue.Name, line.User = speaker.name, speaker.principal.Account
	}
	if speaker != sess && sess.describe().Connector != transcript.CaptionsConnector {
		cue.Via = sess.name
	}
	switch {
	case !r.recording.Active || line.Start < r.recording.Since: // speech from before the recording stays out of it
	case c == nil && caption.Sealed == "":
		line.Cue = &cue
	case c == nil || caption.Sealed == "" || len(c.events) >= maxQueuedCaptions:
		transcripts.ReportLostCaption(transcript.ErrNoConnector)
	default:
		c.enqueueEvent(&recordedCaption{caption, line})
	}
	r.mu.Unlock()
	if line.Cue != nil {
		op.Yield(func() { transcripts.AppendTranscript(ctx, r.id, line) })
	}
}

// transcribe runs on the connector's goroutine. The recording continues even if it fails.
func (c *roomConnector) transcribe(e *recordedCaption) {
	err := transcript.ErrNoConnector
	if c.session != nil {
		err = c.call(func(ctx context.Context) error { return c.session.AppendCaption(ctx, e.line, e.CaptionLine) })
	}
	if err != nil {
		c.room.svc.cfg.Transcripts.ReportLostCaption(err)
	}
}
