package meetings

import (
	"context"
	"log/slog"
	"path/filepath"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/sotto-edge/sotto/internal/format/transcript"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
	"github.com/sotto-edge/sotto/signaling"
)

// transcriber implements signaling.Transcripts. It stores the captions of unencrypted recordings.
type transcriber struct {
	media     *signaling.NodeMedia
	directory string
	log       *slog.Logger
	warnings  rate.Sometimes
	lost      atomic.Int64
}

type transcriptStats struct {
	Lost int64 `metric:"lost_captions_total" help:"Final captions of recorded meetings that could not be added to a transcript."`
}

func newTranscriber(cfg Config, media *signaling.NodeMedia) *transcriber {
	t := &transcriber{
		media: media, directory: datadir.Recordings(cfg.DataDir, cfg.Settings.Recording.Directory),
		log: cfg.Log, warnings: rate.Sometimes{Interval: time.Minute},
	}
	obs.Expose(cfg.Metrics, "sotto_transcripts", func() (transcriptStats, error) { return transcriptStats{t.lost.Load()}, nil })
	return t
}

// AppendTranscript adds a line to the transcript of a conference's running recording.
func (t *transcriber) AppendTranscript(ctx context.Context, conference string, line transcript.Line) {
	recording, err := t.media.Node.Conference(conference).Recording(ctx)
	if err == nil {
		err = transcript.Append(filepath.Join(t.directory, recording.ID), line)
	}
	if err != nil {
		t.ReportLostCaption(err)
	}
}

// ReportLostCaption counts a caption that a transcript lacks.
func (t *transcriber) ReportLostCaption(cause error) {
	t.lost.Add(1)
	t.warnings.Do(func() { t.log.Warn("caption not added to the transcript", slog.Any("err", cause)) })
}
