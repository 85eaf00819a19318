package earlymedia

import (
	"crypto/ecdh"
	"crypto/rand"
	"encoding/base64"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/internal/media/codec"
	"github.com/sotto-edge/sotto/test/lab/audiotest"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// The local tone plays while the call rings, except during the carrier's audio and its pauses.
func TestRelay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		key, chunks := must.Get(ecdh.P256().GenerateKey(rand.Reader))(t), make(chan []byte, 100)
		r := must.Get(Start(base64.StdEncoding.EncodeToString(key.PublicKey().Bytes()), "en", func(chunk []byte) { chunks <- chunk }))(t)
		// listen returns what the host gets while the carrier sends a frequency, or silence for 0.
		listen := func(frames int, hertz float64) (heard []int16) {
			for i := range frames {
				r.ProcessFrame(audiotest.Tone(hertz, codec.Wideband, i*320, 320), nil)
				<-time.After(codec.FrameDuration)
				synctest.Wait()
			}
			for len(chunks) > 0 {
				chunk := <-chunks
				for _, code := range must.Get(must.Get(newCipher(key, chunk[:65]))(t).Open(nil, nil, chunk[65:], nil))(t) {
					heard = append(heard, codec.DecodePCMU(code))
				}
			}
			return heard
		}
		expect := func(step string, heard []int16, local, carrier bool) {
			t.Helper()
			l, c := audiotest.MeasureTone(heard, 480, codec.Narrowband), audiotest.MeasureTone(heard, 950, codec.Narrowband)
			if (l > 0.03) != local || (c > 0.03) != carrier {
				t.Errorf("%s: the local tone has the amplitude %.2f, and the carrier's %.2f", step, l, c)
			}
		}
		expect("before ringing", listen(50, 0), false, false)
		r.NoteRinging(false)
		expect("ringing", listen(20, 0), true, false)
		expect("announcement", listen(50, 950), false, true)
		expect("pause", listen(250, 0), false, false)
		expect("silence", listen(100, 0), true, false)
		if r.Stop(true); len(chunks) != 1 || len(listen(0, 0)) != 0 {
			t.Error("no empty chunk marks the answer")
		}
	})
	for _, key := range []string{"!", base64.StdEncoding.EncodeToString(make([]byte, 65))} {
		if _, err := Start(key, "en", nil); err == nil {
			t.Errorf("the key %q is accepted", key)
		}
	}
}
