// Package video forwards video between a SIP endpoint and a meeting, without transcoding.
//
// Call [Start] once the caller is in the meeting, and pass the client's events to the [Relay].
//
// Guarantees:
//   - No video passes before Start or after Close.
//   - The endpoint gets one RTP stream, which changes its source only at key frames.
//   - No frame exceeds the size that the endpoint has declared.
package video

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/client/audioport"
	"github.com/sotto-edge/sotto/feature/sip/rtpleg"
	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	updateInterval = 250 * time.Millisecond
	retryDelay     = 2 * time.Second
	// keyFrameInterval is the least time between two requests for a key frame.
	keyFrameInterval = time.Second
	// problemDelay gives browsers time to adapt before a problem is reported.
	problemDelay = 8 * time.Second
	// cameraTimeout is the time without packets after which the camera is listed as off. A still
	// presentation may have few frames.
	cameraTimeout = 15 * time.Second
	maxSpeakers   = 16
)

// Problems of a call that has video. Those of a call without are the refusals of package rtpleg.
const (
	ProblemSenderCodec = "sender-codec" // a participant sends a codec that the endpoint lacks
	ProblemSenderLimit = "sender-limit" // a participant's video exceeds the endpoint's size or bit rate
	ProblemCameraLimit = "camera-limit" // the endpoint's video exceeds the gateway's
)

// Dialog exchanges requests for key frames by SIP INFO (RFC 5168).
type Dialog interface {
	KeyFrameRequests() <-chan struct{}
	RequestKeyFrame(context.Context) error
}

// Config connects a call with its participant session.
type Config struct {
	Leg    *rtpleg.Leg
	Dialog Dialog
	Client *client.Client
	// Port is the client's. Unless it has a PeerConnection, the relay only reports why there is no video.
	Port      *audioport.Port
	CameraOff bool
	// OnProblem is called on the relay's goroutine, once for each kind of problem.
	OnProblem func(problem string)
	Log       *slog.Logger
}

// Relay is the video of one call in a meeting. It is safe for concurrent use.
type Relay struct {
	cfg       Config
	cancel    context.CancelFunc
	running   sync.WaitGroup
	wake      chan struct{}
	cameraOff atomic.Bool
	// rosterChanged and sessionChanged are set by events and cleared by run.
	rosterChanged, sessionChanged atomic.Bool

	mu       sync.Mutex
	speakers []string        // the latest last
	poor     map[string]bool // the tracks with that grade, by ID

	// These belong to run.
	camera    *camera  // nil without a PeerConnection
	display   *display // likewise
	roster    []wire.Participant
	reported  wire.CallerVideo
	healthyAt time.Time
	announced []string
	retryAt   time.Time
}

// Start begins to forward video.
func Start(ctx context.Context, cfg Config) *Relay {
	r := &Relay{cfg: cfg, wake: make(chan struct{}, 1), roster: cfg.Client.Roster(), healthyAt: time.Now(), poor: map[string]bool{}}
	r.cameraOff.Store(cfg.CameraOff)
	ctx, r.cancel = context.WithCancel(ctx)
	r.running.Go(func() { r.run(ctx) })
	return r
}

// HandleEvent follows the roster, the active speaker and the reception quality. It does not block.
func (r *Relay) HandleEvent(event client.Event) {
	switch event := event.(type) {
	case *wire.Speaker:
		r.mu.Lock()
		others := slices.DeleteFunc(r.speakers, func(id string) bool { return id == event.Participant })
		r.speakers = append(others[max(0, len(others)-maxSpeakers):], event.Participant)
		r.mu.Unlock()
	case *wire.Quality:
		r.recordGrades(event.Tracks)
	case *wire.Moved, *client.Rejoined, *client.Resumed:
		if _, isNew := event.(*client.Rejoined); isNew {
			r.mu.Lock()
			clear(r.poor)
			r.mu.Unlock()
		}
		r.rosterChanged.Store(true)
		r.sessionChanged.Store(true)
	case *wire.Joined, *wire.Left, *wire.Updated, *wire.TrackAdded, *wire.TrackRemoved, *wire.TrackMuted, *wire.TrackLive:
		r.rosterChanged.Store(true)
	default:
		return
	}
	notify(r.wake)
}

func (r *Relay) recordGrades(tracks []wire.TrackQuality) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, t := range tracks {
		if delete(r.poor, t.Track); t.Grade == wire.GradePoor {
			r.poor[t.Track] = true
		}
	}
}

// SetCameraOff stops or restarts the endpoint's video in the meeting.
func (r *Relay) SetCameraOff(off bool) {
	r.cameraOff.Store(off)
	notify(r.wake)
}

// Close stops the video and waits for the relay's goroutines.
func (r *Relay) Close() {
	r.cancel()
	r.running.Wait()
}

func notify(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

func (r *Relay) run(ctx context.Context) {
	var byRTCP, byINFO <-chan struct{}
	var streams <-chan *client.Stream
	if stream, _ := r.cfg.Leg.Video(); stream != nil && r.cfg.Port.PeerConnection {
		r.camera, r.display = newCamera(&r.cfg, stream, &r.cameraOff), newDisplay(r.cfg.Client, stream)
		byRTCP, byINFO, streams = stream.KeyFrameRequests(), r.cfg.Dialog.KeyFrameRequests(), r.cfg.Client.Streams()
		defer r.display.stopReading()
		stream.SetReceiver(r.camera.packets)
		defer stream.SetReceiver(nil)
		r.running.Go(func() { r.camera.forwardPackets(ctx) })
		r.running.Go(func() { r.camera.sendInfoRequests(ctx) })
	}
	ticker := time.NewTicker(updateInterval)
	defer ticker.Stop()
	for {
		r.updateState(ctx, time.Now())
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		case <-r.wake:
		case <-byRTCP:
			r.display.out.keyFrameWanted.Store(true)
		case <-byINFO:
			r.display.out.keyFrameWanted.Store(true)
		case s, open := <-streams:
			if !open {
				return
			}
			r.display.readStream(ctx, s)
		}
	}
}

// updateState brings the publication, the subscription and the roster entry in line with the call. Its
// requests end only with the session, since a timeout would leave their outcome unknown.
func (r *Relay) updateState(ctx context.Context, now time.Time) {
	if state := r.cfg.Port.Load(); state == nil || !state.Signaling || !state.Started {
		if state == nil && r.display != nil {
			r.display.clearScreen(now)
		}
		r.healthyAt = now
		return
	}
	renewed := r.sessionChanged.Swap(false)
	if r.rosterChanged.Swap(false) {
		r.roster = r.cfg.Client.Roster()
	}
	if renewed {
		r.reported, r.healthyAt = wire.CallerVideo{}, now // browsers need time to adapt again
	}
	_, terms := r.cfg.Leg.Video()
	var problem string
	var err error
	if r.display != nil {
		r.mu.Lock()
		tracks := rankTracks(r.roster, r.cfg.Client.Participant(), r.speakers)
		r.display.poor = r.poor[r.display.track.ID]
		r.mu.Unlock()
		r.display.out.applyTerms(terms)
		r.display.subscribed = r.display.subscribed && !renewed
		problem, err = r.display.showBestTrack(ctx, tracks, terms, now)
		if r.camera.exceedsLimits(now) {
			problem = ProblemCameraLimit
		}
	}
	if problem == "" {
		r.healthyAt = now
	} else if now.Sub(r.healthyAt) < problemDelay {
		problem = ""
	}
	if now.Before(r.retryAt) {
		return
	}
	if err = errors.Join(err, r.reportVideo(ctx, terms, cmp.Or(terms.Refusal, problem))); r.camera != nil {
		err = errors.Join(err, r.camera.updatePublication(ctx, terms.Receive, now))
	}
	if err != nil {
		r.retryAt = now.Add(retryDelay)
		r.cfg.Log.Debug("sip: video request failed", "error", err)
	}
}

// reportVideo tells the other participants what the endpoint can receive.
func (r *Relay) reportVideo(ctx context.Context, terms rtpleg.VideoTerms, problem string) error {
	if problem != "" && !slices.Contains(r.announced, problem) {
		r.announced = append(r.announced, problem)
		r.cfg.OnProblem(problem)
	}
	report := wire.CallerVideo{Codecs: ListCodecs(terms), MaxBitrate: terms.Bitrate, Problem: problem}
	if len(terms.Formats) > 0 {
		report.MaxPixels = terms.Formats[0].Macroblocks * macroblockPixels
	}
	if reflect.DeepEqual(report, r.reported) {
		return nil
	}
	err := audioport.ReportVideo(ctx, r.cfg.Port, report)
	if err == nil || errors.Is(err, &wire.Error{Code: wire.BadRequest}) { // the same report would be refused again
		r.reported = report
	}
	return err
}

// ListCodecs returns the negotiated codecs by their names in the roster.
func ListCodecs(terms rtpleg.VideoTerms) (names []string) {
	for _, f := range terms.Formats {
		names = append(names, strings.ToLower(f.Codec.String()))
	}
	return names
}

func findFormat(terms rtpleg.VideoTerms, codec rtp.Codec) (rtpleg.VideoFormat, bool) {
	i := slices.IndexFunc(terms.Formats, func(f rtpleg.VideoFormat) bool { return f.Codec == codec })
	if i < 0 {
		return rtpleg.VideoFormat{}, false
	}
	return terms.Formats[i], true
}
