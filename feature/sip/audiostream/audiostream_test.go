package audiostream

import (
	"bytes"
	"crypto/ecdh"
	"crypto/rand"
	"encoding/base64"
	"io"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
)

func FuzzReadMessage(f *testing.F) {
	for _, seed := range [][]byte{nil, {kindAudio, 1}, make([]byte, 321), []byte("\x01{}"), {2}} {
		f.Add(seed)
	}
	key := must.Get(ecdh.P256().GenerateKey(rand.Reader))(f).PublicKey().Bytes()
	f.Fuzz(func(t *testing.T, text []byte) {
		text = text[:min(len(text), 1000)]
		var in bytes.Buffer
		s := must.Get(Accept(key, &in, io.Discard))(t)
		line := base64.StdEncoding.EncodeToString(s.aead.Seal(nil, takeNonce(fromClient, new(uint64)), text, nil)) + "\n"
		in.WriteString(line + line + string(text))
		valid := len(text) == 321 && text[0] == kindAudio || len(text) > 0 && text[0] == kindControl
		if _, err := s.ReadMessage(); (err == nil) != valid {
			t.Errorf("%x: %v", text, err)
		}
		for _, kind := range []string{"repeated", "unencrypted"} {
			if _, err := s.ReadMessage(); err == nil {
				t.Errorf("a message that is %s was accepted", kind)
			}
		}
	})
}

func TestBufferBoundsDelay(t *testing.T) {
	var b Buffer
	if b.AddFrame(Frame{1}); b.TakeFrame()[0] != 0 {
		t.Error("playback started without a reserve")
	}
	for i := range int16(100) {
		b.AddFrame(Frame{i})
	}
	if first := b.TakeFrame()[0]; first < 100-maxFrames || b.TakeFrame()[0] != first+1 {
		t.Errorf("after a burst, playback continues at frame %d", first)
	}
}
