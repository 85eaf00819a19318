package clienttest

import (
	"context"
	"errors"
	"testing"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/client/pcm"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/audiotest"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestBotHearsAndSpeaksPCM(t *testing.T) {
	m := newMeeting(t)
	speaker, listener := m.join("Speaker", with(encrypted, publish(microphone))), m.join("Listener", encrypted)
	awaitGroup(t, speaker, listener)
	ctx, stop := context.WithCancel(must.Context(t))
	voice, done := must.Get(pcm.NewWriter(speaker.Local(wire.Microphone)))(t), make(chan error)
	go func() { done <- voice.Write(ctx, audiotest.Tone(500, pcm.SampleRate, 0, 120*pcm.SampleRate)) }()
	ear := must.Get(pcm.NewReader(listener.stream(wire.Microphone)))(t)
	for heard := 0; heard < 25; {
		if samples := must.Get(ear.Read(ctx))(t); audiotest.MeasureTone(samples, 500, pcm.SampleRate) > 10*audiotest.MeasureTone(samples, 1500, pcm.SampleRate) {
			heard++
		}
	}
	if stop(); <-done == nil {
		t.Error("the speech was not interrupted")
	}
	must.Succeed(t, speaker.Close())
	if err := voice.Write(must.Context(t), make([]int16, pcm.SampleRate)); !errors.Is(err, client.ErrClosed) {
		t.Errorf("speaking after Close: %v", err)
	}
}
