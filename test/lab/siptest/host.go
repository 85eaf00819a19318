//go:build linux

package siptest

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/thesyncim/gopus"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/feature/sip/prompt"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// HostTone is the frequency of a host's microphone, in Hz.
const HostTone = 1000

const (
	hostRate  = 16000
	frameTime = 20 * time.Millisecond
)

// Host is a Go client with the host role. It sends HostTone and decodes all audio that it receives.
type Host struct {
	*client.Client

	mu     sync.Mutex
	heard  map[string][]int16 // by participant ID
	frames [][]byte
	calls  map[string][]wire.CallState
	causes map[string]string

	// Resumptions counts the telephones that replaced their previous session.
	Resumptions atomic.Int32
	// Speaker holds the participant ID of the active speaker.
	Speaker atomic.Value
}

// JoinAsHost joins a meeting, with end-to-end encryption unless the level is empty.
func (a *Appliance) JoinAsHost(t testing.TB, m Meeting, level client.E2EELevel) *Host {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), Timeout)
	defer cancel()
	c, err := client.Join(ctx, client.Config{
		URL: a.URL, TLS: appliancelab.InsecureTLS(), Room: m.Room, HostToken: m.HostToken, Name: "Host", E2EE: level, Plaintext: true,
		Publish: []client.Publication{{Source: wire.Microphone}}, AutoSubscribeAudio: true, Rejoin: true,
	})
	must.Succeed(t, err)
	h := &Host{Client: c, heard: map[string][]int16{}, calls: map[string][]wire.CallState{}, causes: map[string]string{}}
	var running sync.WaitGroup
	t.Cleanup(func() {
		_ = c.Close()
		running.Wait()
	})
	running.Go(func() { h.sendTone(t) })
	running.Go(h.collectEvents)
	running.Go(func() {
		for stream := range c.Streams() {
			running.Go(func() { h.decodeStream(t, stream) })
		}
	})
	return h
}

// AwaitTelephones waits until the roster has exactly that many telephones, and returns them.
func (h *Host) AwaitTelephones(t testing.TB, count int) (phones []wire.Participant) {
	t.Helper()
	must.WaitFor(t, "the number of telephones in the roster", func() bool {
		phones = slices.DeleteFunc(h.Roster(), func(p wire.Participant) bool { return !p.Telephone })
		return len(phones) == count
	})
	return phones
}

// AwaitParticipant waits until a participant's roster entry meets a condition.
func (h *Host) AwaitParticipant(t testing.TB, id, what string, condition func(wire.Participant) bool) {
	t.Helper()
	must.WaitFor(t, what, func() bool {
		return slices.ContainsFunc(h.Roster(), func(p wire.Participant) bool { return p.ID == id && condition(p) })
	})
}

// AwaitKnock waits for a caller in the waiting room.
func (h *Host) AwaitKnock(t testing.TB) (knocker wire.Knocker) {
	t.Helper()
	must.WaitFor(t, "a caller in the waiting room", func() bool {
		waiting := h.Waiting()
		if len(waiting) > 0 {
			knocker = waiting[0]
		}
		return len(waiting) > 0
	})
	return knocker
}

// Dial asks for a call to a number and returns its ID.
func (h *Host) Dial(t testing.TB, number string) string {
	t.Helper()
	call, err := client.DialOut(t.Context(), h.Client, number)
	must.Succeed(t, err)
	return call
}

// AwaitCall waits for the next state of an outgoing call.
func (h *Host) AwaitCall(t testing.TB, call string) (state wire.CallState) {
	t.Helper()
	must.WaitFor(t, "the state of an outgoing call", func() bool {
		h.mu.Lock()
		defer h.mu.Unlock()
		if len(h.calls[call]) > 0 {
			state, h.calls[call] = h.calls[call][0], h.calls[call][1:]
		}
		return state != ""
	})
	return state
}

// FindCause returns the cause of a call that has failed.
func (h *Host) FindCause(call string) string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.causes[call]
}

// Heard returns the audio received from a participant.
func (h *Host) Heard(participant string) Recording {
	return func() prompt.Audio {
		h.mu.Lock()
		defer h.mu.Unlock()
		return prompt.Audio{Rate: hostRate, Samples: slices.Clip(h.heard[participant])}
	}
}

// Frames returns the plaintext of all Opus frames sent and received.
func (h *Host) Frames() [][]byte {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Clip(h.frames)
}

func (h *Host) collectEvents() {
	for event := range h.Events() {
		if joined, ok := event.(*wire.Joined); ok && joined.Resumed {
			h.Resumptions.Add(1)
		}
		if speaker, ok := event.(*wire.Speaker); ok {
			h.Speaker.Store(speaker.Participant)
		}
		if changed, ok := event.(*wire.CallChanged); ok {
			h.mu.Lock()
			h.calls[changed.Call] = append(h.calls[changed.Call], changed.State)
			h.causes[changed.Call] = changed.Cause
			h.mu.Unlock()
		}
	}
}

func (h *Host) sendTone(t testing.TB) {
	encoder, err := gopus.NewEncoder(gopus.EncoderConfig{SampleRate: hostRate, Channels: 1, Application: gopus.ApplicationAudio})
	if err == nil {
		err = encoder.SetComplexity(0)
	}
	track, pcm, start := h.Local(wire.Microphone), make([]int16, hostRate/50), time.Now()
	for i := 0; err == nil; i++ {
		select {
		case <-h.Done():
			return
		case <-time.After(time.Until(start.Add(time.Duration(i) * frameTime))):
		}
		fillTone(pcm, HostTone, hostRate, i*len(pcm))
		packet := make([]byte, 1276)
		var size int
		if size, err = encoder.EncodeInt16(pcm, packet); err == nil {
			h.mu.Lock()
			h.frames = append(h.frames, packet[:size])
			h.mu.Unlock()
			_ = track.WriteFrame(packet[:size], frameTime) // fails only between sessions
		}
	}
	t.Errorf("encoding the host's tone: %v", err)
}

func (h *Host) decodeStream(t testing.TB, stream *client.Stream) {
	decoder, err := gopus.NewDecoder(gopus.DefaultDecoderConfig(hostRate, 1))
	if err != nil {
		t.Error(err)
		return
	}
	pcm := make([]int16, hostRate*120/1000)
	for {
		frame, err := stream.ReadFrame(context.Background())
		if err != nil {
			return
		}
		count, err := decoder.DecodeInt16(frame.Data, pcm)
		if err != nil {
			continue // ciphertext, around a change of the encryption mode
		}
		h.mu.Lock()
		h.heard[frame.Participant] = append(h.heard[frame.Participant], pcm[:count]...)
		h.frames = append(h.frames, slices.Clone(frame.Data))
		h.mu.Unlock()
	}
}
