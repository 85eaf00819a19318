package calls

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/internal/media/codec"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// meeting is one meeting of the benchmark. Its host admits the callers, and speaks or listens.
type meeting struct {
	code      string
	host      *client.Client
	encrypted bool
	speaker   *phone       // nil if the host speaks
	markerAt  atomic.Int64 // when the speaker sent its last marker, in Unix nanoseconds
	joined    atomic.Int64 // callers
	heard     atomic.Int64 // frames of speech that the host has received
}

// openMeeting creates a meeting and joins it as the host, until the context ends.
func (r *run) openMeeting(ctx context.Context, tasks *sync.WaitGroup) (*meeting, error) {
	room, code, err := r.site.createMeeting(ctx)
	if err != nil {
		return nil, err
	}
	m := &meeting{code: code, encrypted: !r.Unencrypted}
	cfg := client.Config{URL: r.site.server.URL, TLS: r.site.server.TLS, Room: room.Room, HostToken: room.HostToken, Name: "Host", NoFeedback: true}
	if m.encrypted {
		cfg.E2EE = client.E2EEPreferred
	}
	if cfg.AutoSubscribeAudio = r.Speaker != speakerHost; r.Speaker == speakerHost {
		cfg.Publish = []client.Publication{{Source: wire.Microphone}}
	}
	cfg.Plaintext = true
	if m.host, err = client.Join(ctx, cfg); err != nil {
		return nil, err
	}
	tasks.Go(func() { m.serveHost(ctx, tasks, &r.joins) })
	if m.encrypted {
		encryption := client.EncryptionOf(m.host)
		err = errors.Join(encryption.SetPolicy(ctx, wire.EncryptionRequired, false), encryption.Wait(ctx))
	}
	return m, errors.Join(err, m.host.Connected(ctx))
}

func (m *meeting) serveHost(ctx context.Context, tasks *sync.WaitGroup, joins *joinTimes) {
	defer m.host.Close()
	for {
		select {
		case <-ctx.Done():
			return
		case event := <-m.host.Events():
			if count := int64(m.countCallers()); count > m.joined.Load() {
				joins.noteJoin()
				m.joined.Store(count)
			}
			if knocked, ok := event.(*wire.Knocked); ok {
				tasks.Go(func() { _ = client.AdmitTelephones(ctx, m.host, knocked.Knocker.Knock) }) // a failure shows as a timeout
			}
		case stream, open := <-m.host.Streams():
			if !open {
				return
			}
			tasks.Go(func() { m.countSpeech(ctx, stream) })
		}
	}
}

func (m *meeting) countSpeech(ctx context.Context, stream *client.Stream) {
	const silentFrameBytes = 3
	for {
		frame, err := stream.ReadFrame(ctx)
		if err != nil {
			return
		}
		if len(frame.Data) > silentFrameBytes && frame.Encrypted == m.encrypted {
			m.heard.Add(1)
		}
	}
}

// countCallers returns the number of callers that have joined and, with encryption, have been sent the keys.
func (m *meeting) countCallers() int {
	if m.encrypted {
		return len(client.EncryptionOf(m.host).Status().Members) - 1
	}
	return len(m.host.Roster()) - 1
}

// selectSpeech returns the speaker's payload for a frame, which is about to be sent.
func (m *meeting) selectSpeech(speech [][]byte, frame int) []byte {
	if frame%loopFrames == 0 {
		m.markerAt.Store(time.Now().UnixNano())
	}
	return speech[frame%loopFrames]
}

func (m *meeting) sendHostFrame(payload []byte) {
	frame := client.AudioFrame{Data: payload, Duration: codec.FrameDuration, Level: speechLevel, Voice: true}
	_ = client.WriteAudioFrame(m.host.Local(wire.Microphone), frame) // a failure shows as loss
}
