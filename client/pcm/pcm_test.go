package pcm

import (
	"context"
	"errors"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/internal/media/codec"
	"github.com/sotto-edge/sotto/test/lab/audiotest"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// A second of a tone, a pause of two, and another second pass a link that loses, repeats and corrupts packets.
func TestAudioKeepsItsTiming(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		link, timestamp, sent := make(chan client.Frame, 100), uint32(1<<32-5000), 0
		w := &Writer{encoder: must.Get(codec.NewEncoder(codec.Opus, SampleRate))(t), writeFrame: func(f client.AudioFrame) error {
			frame := client.Frame{Data: f.Data, Timestamp: timestamp + uint32(48*f.Gap.Milliseconds())}
			switch timestamp, sent = frame.Timestamp+960, sent+1; sent % 20 {
			case 5:
			case 10:
				link <- client.Frame{Timestamp: frame.Timestamp}
			case 15:
				link <- frame
				fallthrough
			default:
				link <- frame
			}
			return nil
		}}
		r := &Reader{decoder: must.Get(codec.NewDecoder(codec.Opus, SampleRate))(t), readFrame: func(ctx context.Context) (client.Frame, error) {
			select {
			case f, open := <-link:
				if !open {
					return f, io.EOF
				}
				return f, nil
			case <-ctx.Done():
				return client.Frame{}, ctx.Err()
			}
		}}
		go func() {
			defer close(link)
			tone := audiotest.Tone(440, SampleRate, 0, SampleRate)
			_ = errors.Join(w.Write(t.Context(), tone[:1000]), w.Write(t.Context(), tone[1000:]))
			time.Sleep(2*time.Second + codec.FrameDuration)
			_ = w.Write(t.Context(), tone)
		}()
		var heard []int16
		for start := time.Now(); ; {
			samples, err := r.Read(t.Context())
			if err != nil {
				break
			}
			heard = append(heard, samples...)
			if lag := time.Since(start) - time.Duration(len(heard))*time.Second/SampleRate; lag > maxJitter || lag < -2*codec.FrameDuration {
				t.Fatalf("after %v, the audio lags by %v", time.Since(start), lag)
			}
		}
		if len(heard) != 4*SampleRate {
			t.Fatalf("%d samples, want four seconds", len(heard))
		}
		for second, isLoud := range []bool{true, false, false, true} {
			if level := codec.MeasureLevel(heard[second*SampleRate:][:SampleRate]); (level < maxVoiceLevel) != isLoud {
				t.Errorf("second %d has the level %d", second, level)
			}
		}
	})
}
