package captioner

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/client/connectorauth"
	"github.com/sotto-edge/sotto/feature/recording/captionlink"
	"github.com/sotto-edge/sotto/feature/recording/speech"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	joinTimeout  = 15 * time.Second
	leaveTimeout = time.Second
	sendTimeout  = 15 * time.Second // outlasts a takeover
	// silenceTimeout ends a segment when packets stop. It exceeds the 400 ms between those of Opus DTX.
	silenceTimeout = 500 * time.Millisecond
	// slowDelay is the time from speech to text at which participants are told, and slowHold for how long.
	slowDelay = 5 * time.Second
	slowHold  = 10 * time.Second
	// reportInterval is the least time between two reports, and repeatInterval the longest while there is
	// a problem, which a node that takes the meeting over does not know of.
	reportInterval = time.Second
	repeatInterval = 10 * time.Second
)

// job captions one meeting in one session. A host's consent is for one session, so it never rejoins.
type job struct {
	captionlink.Start
	owner   *Captioner
	server  string // the recognizer's host name, as in the credential
	cancel  context.CancelCauseFunc
	backlog backlog
	// slowUntil is when the last delay or loss is forgotten, in Unix milliseconds.
	slowUntil atomic.Int64

	client  *client.Client
	session connectorauth.CaptionSession
}

// run returns why the job has ended.
func (j *job) run(ctx context.Context) error {
	if err := j.joinMeeting(ctx); err != nil {
		return fmt.Errorf("join the meeting: %w", err)
	}
	j.backlog.ready, j.backlog.drop = make(chan struct{}, 1), func() {
		j.owner.counters.dropped.Add(1)
		j.noteSlow()
	}
	var tasks sync.WaitGroup
	tasks.Go(func() { j.transcribeBacklog(ctx) })
	tasks.Go(func() { j.reportRecognizer(ctx) })
	tasks.Go(func() { j.cancel(j.watchSession()) })
	tasks.Go(func() {
		for stream := range j.client.Streams() {
			tasks.Go(func() { j.readStream(ctx, stream) })
		}
	})
	<-ctx.Done()
	leaving, cancel := context.WithTimeout(context.Background(), leaveTimeout)
	defer cancel()
	_ = j.client.Leave(leaving) // it closes the client in any case, and the session then expires
	tasks.Wait()
	return context.Cause(ctx)
}

func (j *job) joinMeeting(ctx context.Context) (err error) {
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	member := connectorauth.NewMember(j.owner.cfg.Account)
	member.Destination = j.server
	cfg := client.Config{Name: "Captions", AutoSubscribeAudio: true, Logger: j.owner.cfg.Log}
	cfg.Connector = member
	if j.Encrypted {
		cfg.E2EE = client.E2EEPreferred
	}
	j.client, err = j.owner.cfg.Link.Join(ctx, j.Ticket, cfg)
	j.session = member.Captions
	return err
}

// watchSession returns when the session can make no more captions.
func (j *job) watchSession() error {
	for event := range j.client.Events() {
		switch e := event.(type) {
		case *wire.Media:
			if e.State == wire.MediaFailed {
				return errors.New("the media connection has failed")
			}
		case *client.EncryptionStatus:
			if e.Restarts > 0 {
				return errors.New("the MLS group has restarted")
			}
		}
	}
	return j.client.Err()
}

// readStream queues the speech of one slot, under the participant whose key has encrypted it.
func (j *job) readStream(ctx context.Context, stream *client.Stream) {
	var from origin
	var heardAt time.Time
	track, err := speech.NewTrack(func(s speech.Segment) {
		if !j.captionsItself(from.speaker) {
			j.backlog.addPassage(passage{origin: from, pcm: s.PCM, beganAt: heardAt.Add(-s.Age), queuedAt: time.Now()})
		}
	})
	if err != nil {
		j.cancel(err)
		return
	}
	defer track.Flush()
	for {
		waiting, cancel := context.WithTimeout(ctx, silenceTimeout)
		frame, err := stream.ReadFrame(waiting)
		cancel()
		switch next := (origin{frame.Participant, frame.Encrypted}); {
		case errors.Is(err, context.DeadlineExceeded):
			track.Flush()
		case err != nil:
			return
		case frame.Source == wire.Microphone:
			if next != from {
				track.Reset()
			}
			if from, heardAt = next, time.Now(); track.AddPacket(frame.Timestamp, frame.Data) != nil {
				j.owner.counters.undecodable.Add(1)
			}
		}
	}
}

// captionsItself reports whether a participant recognizes its own speech on its device.
func (j *job) captionsItself(participant string) bool {
	return slices.ContainsFunc(j.client.Roster(), func(p wire.Participant) bool {
		return p.ID == participant && p.Role != wire.RoleCaptioner && len(p.Captions) > 0
	})
}

// transcribeBacklog makes one request at a time, which keeps the captions in order.
func (j *job) transcribeBacklog(ctx context.Context) {
	for number := 1; ctx.Err() == nil; number++ {
		if p, ok := j.backlog.takePassage(); ok {
			j.captionPassage(ctx, p, strconv.Itoa(number))
			continue
		}
		select {
		case <-j.backlog.ready:
		case <-ctx.Done():
		}
	}
}

func (j *job) captionPassage(ctx context.Context, p passage, id string) {
	endpoint := j.owner.settings.getEndpoint()
	if j.checkEndpoint(endpoint); ctx.Err() != nil {
		return
	}
	overdue := time.AfterFunc(slowDelay-time.Since(p.queuedAt), func() { j.slowUntil.Store(time.Now().Add(maxWait).UnixMilli()) })
	text, err := endpoint.transcribe(ctx, p.pcm, j.Language)
	if !overdue.Stop() {
		j.noteSlow()
	}
	if err == nil && text != "" {
		caption := wire.Caption{Speaker: p.speaker, Language: j.Language, Passage: id, Text: text, Final: true, AgeMs: int(time.Since(p.beganAt).Milliseconds())}
		err = j.sendCaption(ctx, caption, p.encrypted)
	}
	if err != nil && ctx.Err() == nil {
		j.owner.counters.dropped.Add(1)
		j.owner.cfg.Log.Debug("speech not captioned", "room", j.Ticket.Room, "err", err)
	}
}

func (j *job) sendCaption(ctx context.Context, caption wire.Caption, encrypted bool) error {
	ctx, cancel := context.WithTimeout(ctx, sendTimeout)
	defer cancel()
	err := j.session.SendCaption(ctx, caption, encrypted)
	if refusal, ok := errors.AsType[*wire.Error](err); ok && refusal.Code == wire.NotFound { // the speaker has left
		caption.Speaker = ""
		err = j.session.SendCaption(ctx, caption, encrypted)
	}
	if err == nil {
		j.owner.counters.captions.Add(1)
	}
	return err
}

// checkEndpoint ends the job unless the audio may still go where its credential says.
func (j *job) checkEndpoint(e *endpoint) {
	if e == nil {
		j.cancel(errWithdrawn)
	} else if e.recognizer.Hostname() != j.server {
		j.cancel(errors.New("the recognizer has changed"))
	}
}

func (j *job) noteSlow() { j.slowUntil.Store(time.Now().Add(slowHold).UnixMilli()) }

func (j *job) isSlow() bool { return time.Now().UnixMilli() < j.slowUntil.Load() }

// reportRecognizer keeps the participants informed of a recognizer that is slow or fails.
func (j *job) reportRecognizer(ctx context.Context) {
	var reported string
	var reportedAt time.Time
	for run.Sleep(ctx, reportInterval) {
		state, endpoint := "", j.owner.settings.getEndpoint()
		if j.checkEndpoint(endpoint); endpoint == nil || endpoint.getFailure() != nil {
			state = wire.RecognizerUnavailable
		} else if j.isSlow() {
			state = wire.RecognizerSlow
		}
		if (state != reported || state != "" && time.Since(reportedAt) > repeatInterval) && j.session.ReportRecognizer(ctx, state) == nil {
			reported, reportedAt = state, time.Now()
		}
	}
}
