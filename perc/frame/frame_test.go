package frame

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"errors"
	"os"
	"slices"
	"sync"
	"testing"

	"github.com/sotto-edge/sotto/perc/sframe"
)

type hexBytes []byte

func (h *hexBytes) UnmarshalText(text []byte) (err error) {
	*h, err = hex.DecodeString(string(text))
	return err
}

// goldenFile is shared with web/src/lib/e2ee/sframe/golden.test.ts.
type goldenFile struct {
	Epoch   uint64
	BaseKey hexBytes
	Leaf    uint32
	Streams []struct {
		Name, Codec, Source string
		Frames              []struct {
			RTPTimestamp     uint32
			Plain, Encrypted hexBytes
		}
	}
}

var (
	codecsByName  = map[string]Codec{"opus": Opus, "red": RED, "vp8": VP8, "vp9": VP9, "h264": H264, "av1": AV1}
	sourcesByName = map[string]Source{"microphone": Microphone, "camera": Camera, "screen": Screen, "screen-audio": ScreenAudio}
)

func readGolden(t testing.TB) (g goldenFile) {
	t.Helper()
	data, err := os.ReadFile("testdata/golden.json")
	if err == nil {
		err = json.Unmarshal(data, &g)
	}
	if err != nil {
		t.Fatal(err)
	}
	return g
}

func (g goldenFile) newRing(t testing.TB) *KeyRing {
	t.Helper()
	r := new(KeyRing)
	if err := r.AddEpoch(Epoch{g.Epoch, g.BaseKey, g.Leaf, map[uint32]string{g.Leaf: "ann"}}); err != nil {
		t.Fatal(err)
	}
	return r
}

// newRing returns the ring of a member of a group in which ann has leaf 0 and bob leaf 1.
func newRing(t testing.TB, leaf uint32, epochs ...uint64) *KeyRing {
	t.Helper()
	r := new(KeyRing)
	for _, n := range epochs {
		addEpoch(t, r, leaf, n)
	}
	return r
}

func addEpoch(t testing.TB, r *KeyRing, leaf uint32, n uint64) {
	t.Helper()
	if err := r.AddEpoch(Epoch{n, bytes.Repeat([]byte{byte(n % 251)}, 16), leaf, map[uint32]string{0: "ann", 1: "bob"}}); err != nil {
		t.Fatal(err)
	}
}

func mustEncrypt(t testing.TB, s *Sender, epoch uint64, codec Codec, timestamp uint32, frame []byte) []byte {
	t.Helper()
	out, err := s.Encrypt(epoch, codec, timestamp, frame)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func expectDecrypt(t *testing.T, r *KeyRing, codec Codec, frame, want []byte, wantErr error) {
	t.Helper()
	if got, _, err := r.Decrypt(codec, frame); !bytes.Equal(got, want) || !errors.Is(err, wantErr) {
		t.Errorf("decrypted %x, %v; want %x, %v", got, err, want, wantErr)
	}
}

func TestGoldenFrames(t *testing.T) {
	g := readGolden(t)
	covered := map[Codec]bool{}
	for _, stream := range g.Streams {
		codec, source := codecsByName[stream.Codec], sourcesByName[stream.Source]
		covered[codec] = true
		sender := NewSender(g.newRing(t), source)
		for i, f := range stream.Frames {
			if got := mustEncrypt(t, sender, g.Epoch, codec, f.RTPTimestamp, f.Plain); !bytes.Equal(got, f.Encrypted) {
				t.Errorf("%s, frame %d: encrypted %x, want %x", stream.Name, i, got, f.Encrypted)
			}
			receiver := g.newRing(t)
			if got, origin, err := receiver.Decrypt(codec, f.Encrypted); !bytes.Equal(got, f.Plain) || origin != (Origin{"ann", source}) {
				t.Errorf("%s, frame %d: decrypted %x from %v: %v", stream.Name, i, got, origin, err)
			}
			expectDecrypt(t, receiver, codec, f.Encrypted, nil, ErrRepeated)
		}
	}
	if len(covered) != len(codecsByName) {
		t.Errorf("the golden file covers only %v", covered)
	}
}

// An altered frame is rejected or, if only discarded bytes changed, yields the original.
func TestAlterationsNeverReachTheDecoder(t *testing.T) {
	g := readGolden(t)
	for _, stream := range g.Streams {
		codec, f := codecsByName[stream.Codec], stream.Frames[0]
		for i := range f.Encrypted {
			flipped := bytes.Clone(f.Encrypted)
			flipped[i] ^= 1 << (i % 8)
			for _, altered := range [][]byte{flipped, f.Encrypted[:i]} {
				if got, _, err := g.newRing(t).Decrypt(codec, altered); err == nil && !bytes.Equal(got, f.Plain) {
					t.Errorf("%s, altered at byte %d: decrypted %x", stream.Name, i, got)
				}
			}
		}
		for other := range RED + 2 {
			if _, _, err := g.newRing(t).Decrypt(other, f.Plain); err == nil {
				t.Errorf("%s: plaintext was accepted as codec %d", stream.Name, other)
			}
			if _, _, err := g.newRing(t).Decrypt(other, f.Encrypted); err == nil && other != codec {
				t.Errorf("%s was accepted as codec %d", stream.Name, other)
			}
		}
	}
}

func TestEncryptRejectsMalformedFrames(t *testing.T) {
	sender := NewSender(newRing(t, 0, 1), Camera)
	for codec, frame := range map[Codec][]byte{
		0:    {1},
		Opus: {},
		RED:  {0, 1, 2},                      // another payload type
		VP8:  {0, 1, 2},                      // a truncated key frame
		H264: {0, 0, 0, 1, 0x67, 0x42, 0xc0}, // no slice
		AV1:  {0x32, 5, 1},                   // a truncated OBU
	} {
		if _, err := sender.Encrypt(1, codec, 0, frame); !errors.Is(err, ErrMalformed) {
			t.Errorf("codec %d: %v", codec, err)
		}
	}
}

func TestEpochs(t *testing.T) {
	ann, bob := newRing(t, 0, 1, 2), newRing(t, 1, 1, 2)
	sender, frame := NewSender(ann, Microphone), []byte("audio")
	first, second := mustEncrypt(t, sender, 1, Opus, 0, frame), mustEncrypt(t, sender, 1, Opus, 0, frame)
	expectDecrypt(t, bob, Opus, first, frame, nil)
	if err := bob.AddEpoch(Epoch{Number: 2, BaseKey: make([]byte, 16)}); err == nil {
		t.Error("an epoch was added twice")
	}
	if err := bob.AddEpoch(Epoch{Number: 3}); err == nil {
		t.Error("an epoch without a key was added")
	}
	baseKey := bob.epochs[1].BaseKey
	bob.EraseBefore(2)
	if !bytes.Equal(baseKey, make([]byte, 16)) {
		t.Error("the erased base key is still in memory")
	}
	expectDecrypt(t, bob, Opus, second, nil, ErrUnknownKey)
	expectDecrypt(t, bob, Opus, mustEncrypt(t, sender, 2, Opus, 0, frame), frame, nil)
	for _, kid := range []uint64{2<<8 | 2, 4<<20 | 2} { // a blank leaf, an unknown source
		expectDecrypt(t, bob, Opus, append(sframe.Header{KID: kid}.Append(nil), make([]byte, 20)...), nil, ErrUnknownKey)
	}

	addEpoch(t, ann, 0, 257)
	for _, epoch := range []uint64{1, 3} {
		if _, err := sender.Encrypt(epoch, Opus, 0, frame); !errors.Is(err, ErrUnknownKey) {
			t.Errorf("sending under epoch %d: %v", epoch, err)
		}
	}
	if h, _, _ := sframe.ParseHeader(mustEncrypt(t, sender, 257, Opus, 0, frame)); h != (sframe.Header{KID: 1, Counter: 2}) {
		t.Errorf("header after the KID recurred: %+v", h)
	}
}

func TestSendersShareCounters(t *testing.T) {
	ann, bob := newRing(t, 0, 1), newRing(t, 1, 1)
	var wg sync.WaitGroup
	for range 3 {
		wg.Go(func() {
			sender := NewSender(ann, Camera)
			for range 100 {
				encrypted, err := sender.Encrypt(1, VP9, 0, []byte("video"))
				if err != nil {
					t.Error(err)
				}
				expectDecrypt(t, bob, VP9, encrypted, []byte("video"), nil)
			}
		})
	}
	wg.Wait()
}

func TestReplayWindow(t *testing.T) {
	var w replayWindow
	for _, step := range []struct {
		counter uint64
		want    bool
	}{
		{0, true},
		{0, false},
		{5, true},
		{3, true},
		{3, false},
		{windowSize + 4, true},
		{4, false},
		{5, false},
		{6, true},
		{windowSize + 3, true},
		{1<<64 - 1, true},
		{1<<64 - 1, false},
		{1<<64 - windowSize + 3, true},
		{7, false},
	} {
		if got := w.accept(step.counter); got != step.want {
			t.Errorf("accept(%d) = %v", step.counter, got)
		}
	}
}

func TestRED(t *testing.T) {
	sender, bob := NewSender(newRing(t, 0, 1), Microphone), newRing(t, 1, 1)
	blocks := [][]byte{[]byte("never sent"), []byte("one"), []byte("two"), []byte("three"), make([]byte, 1010), []byte("five")}
	var plain, sent [][]byte
	for i, block := range blocks[1:] {
		plain = append(plain, encodeRED([]redundantBlock{{960, blocks[i]}}, block))
		sent = append(sent, mustEncrypt(t, sender, 1, RED, uint32(i-1)*960, plain[i])) // the timestamp wraps
	}
	expectDecrypt(t, bob, RED, sent[0], encodeRED(nil, blocks[1]), nil)
	expectDecrypt(t, bob, RED, sent[2], plain[2], nil) // fills the gap
	expectDecrypt(t, bob, RED, sent[1], nil, ErrRepeated)
	_, unpacked, _ := parseRED(sent[3])
	expectDecrypt(t, bob, Opus, unpacked, blocks[4], nil)
	if redundant, _, ok := parseRED(sent[4]); !ok || len(redundant) != 0 {
		t.Error("a block that no longer fits was not left out")
	}

	foreign := mustEncrypt(t, NewSender(newRing(t, 1, 1), Microphone), 1, Opus, 0, []byte("bob"))
	_, primary, _ := parseRED(sent[4])
	expectDecrypt(t, bob, RED, encodeRED([]redundantBlock{{960, foreign}}, primary), encodeRED(nil, blocks[5]), nil)
}

// A pause of Opus DTX can exceed the 14 bits of a RED timestamp offset (RFC 2198 §3).
func TestREDAcrossDTX(t *testing.T) {
	const maxOffset = 1<<14 - 1
	dtx, speech := []byte{0x78}, []byte("speech")
	for pause, recovered := range map[uint32][]redundantBlock{17 * 960: {{17 * 960, dtx}}, 20 * 960: nil} {
		ann, bob := NewSender(newRing(t, 0, 1), Microphone), newRing(t, 1, 1)
		mustEncrypt(t, ann, 1, RED, 0, encodeRED(nil, dtx)) // lost
		sent := mustEncrypt(t, ann, 1, RED, pause, encodeRED([]redundantBlock{{pause & maxOffset, dtx}}, speech))
		expectDecrypt(t, bob, RED, sent, encodeRED(recovered, speech), nil)
	}
}

func TestJoinedAV1Layers(t *testing.T) {
	low, high := []byte{0x36, 0x00, 1, 0xaa}, []byte{0x36, 0x08, 1, 0xbb}
	ann, bob := NewSender(newRing(t, 0, 1), Camera), NewSender(newRing(t, 1, 1), Camera)
	base := mustEncrypt(t, ann, 1, AV1, 0, low)
	expectDecrypt(t, newRing(t, 1, 1), AV1, slices.Concat(base, mustEncrypt(t, ann, 1, AV1, 0, high)), slices.Concat(low, high), nil)
	expectDecrypt(t, newRing(t, 1, 1), AV1, slices.Concat(base, mustEncrypt(t, bob, 1, AV1, 0, high)), nil, ErrForged)
}

func FuzzLayouts(f *testing.F) {
	for _, stream := range readGolden(f).Streams {
		last := stream.Frames[len(stream.Frames)-1]
		f.Add(uint8(codecsByName[stream.Codec]), []byte(last.Plain))
		f.Add(uint8(codecsByName[stream.Codec]), []byte(last.Encrypted))
	}
	f.Fuzz(func(t *testing.T, c uint8, frame []byte) {
		codec, ring := Codec(c), newRing(t, 0, 1)
		if _, _, err := ring.Decrypt(codec, frame); err == nil {
			t.Fatalf("accepted %x", frame)
		}
		encrypted, err := NewSender(ring, Camera).Encrypt(1, codec, 0, frame)
		if err != nil {
			return
		}
		if codec == RED {
			_, primary, _ := parseRED(frame)
			frame = encodeRED(nil, primary)
		}
		expectDecrypt(t, ring, codec, encrypted, frame, nil)
	})
}
