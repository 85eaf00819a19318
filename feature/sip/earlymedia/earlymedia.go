// Package earlymedia lets a host hear an outgoing call until it is answered: the carrier's tones and
// announcements, or else a local ringback tone (RFC 3960 §3.2).
//
// Call [Start], and make the [Relay] the processor of the call's RTP leg. The audio is encrypted to a key
// of the host's client, so the appliance that forwards it cannot listen. The callee gets silence.
// docs/reference/signaling.md specifies the chunks.
package earlymedia

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/ecdh"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/relay"
	"github.com/sotto-edge/sotto/internal/media/codec"
)

const (
	keyLabel = "sotto early media"

	chunkDuration = 200 * time.Millisecond
	chunkSamples  = int(codec.Narrowband * chunkDuration / time.Second)

	// audibleLevel is the lowest level of a carrier's tone or announcement, in -dBov.
	audibleLevel = 50
	// The local tone starts if the carrier, after announcing early media, is silent for firstAudioWait, or
	// later for longer than the pauses of any ringback tone.
	firstAudioWait = time.Second
	longestPause   = 6 * time.Second
)

// Relay sends the audio of one call. It is safe for concurrent use, and a nil Relay does nothing.
type Relay struct {
	aead      cipher.AEAD
	publicKey []byte
	send      func(chunk []byte)
	japanese  bool
	stop      chan struct{}
	running   sync.WaitGroup

	mu          sync.Mutex
	encoder     codec.Encoder
	frameSize   int       // of encoder
	pending     []byte    // PCMU
	toneAt      time.Time // when the local tone takes over; zero until the call rings
	toneSamples int
}

// Start returns a relay to the holder of a P-256 key, which is an uncompressed point in base64. The
// language selects the local tone. send must not block.
func Start(listenerKey, language string, send func(chunk []byte)) (*Relay, error) {
	r := &Relay{send: send, japanese: language == "ja", stop: make(chan struct{})}
	if err := r.deriveKey(listenerKey); err != nil {
		return nil, fmt.Errorf("earlymedia: use the listener's key: %w", err)
	}
	r.running.Go(func() {
		for ticks := time.Tick(chunkDuration); ; {
			select {
			case <-r.stop:
				return
			case <-ticks:
				if audio := r.takeAudio(); len(audio) > 0 {
					r.sendChunk(audio)
				}
			}
		}
	})
	return r, nil
}

// NoteRinging takes a provisional response, and whether the call has an SDP answer.
func (r *Relay) NoteRinging(earlyMedia bool) {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.toneAt.IsZero() {
		if r.toneAt = time.Now(); earlyMedia {
			r.toneAt = r.toneAt.Add(firstAudioWait)
		}
	}
}

// ProcessFrame implements rtpleg.Processor.
func (r *Relay) ProcessFrame(in, _ []int16) {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if codec.MeasureLevel(in) <= audibleLevel {
		r.toneAt = time.Now().Add(longestPause)
	}
	if len(in) != r.frameSize { // each trunk that is tried has its own leg
		r.frameSize = len(in)
		r.encoder, _ = codec.NewEncoder(codec.PCMU, len(in)*codec.FramesPerSecond) // a leg has a supported rate
	}
	if len(r.pending) < 2*chunkSamples {
		r.pending, _ = r.encoder.Encode(r.pending, in) // G.711 cannot fail
	}
}

// Stop ends the audio. An empty chunk tells the listener that the call has been answered.
func (r *Relay) Stop(answered bool) {
	if r == nil {
		return
	}
	close(r.stop)
	r.running.Wait()
	if answered {
		r.sendChunk(nil)
	} else if audio := r.takeAudio(); len(audio) > 0 {
		r.sendChunk(audio)
	}
}

func (r *Relay) takeAudio() (audio []byte) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if audio, r.pending = r.pending, nil; r.toneAt.IsZero() || time.Now().Before(r.toneAt) {
		return audio
	}
	tone := make([]int16, chunkSamples)
	for i := range tone {
		tone[i] = int16(2500 * relay.SampleRingback(float64(r.toneSamples+i)/codec.Narrowband, r.japanese))
	}
	encoder, _ := codec.NewEncoder(codec.PCMU, codec.Narrowband)
	audio, _ = encoder.Encode(nil, tone)
	r.toneSamples += chunkSamples
	return audio
}

// sendChunk repeats the public key in each chunk, because any of them may be dropped.
func (r *Relay) sendChunk(audio []byte) {
	r.send(r.aead.Seal(slices.Clone(r.publicKey), nil, audio, nil))
}

func (r *Relay) deriveKey(listenerKey string) error {
	point, err := base64.StdEncoding.DecodeString(listenerKey)
	if err != nil {
		return err
	}
	private, err := ecdh.P256().GenerateKey(rand.Reader)
	if err != nil {
		return err
	}
	r.publicKey = private.PublicKey().Bytes()
	r.aead, err = newCipher(private, point)
	return err
}

func newCipher(private *ecdh.PrivateKey, peerPoint []byte) (cipher.AEAD, error) {
	peer, err := ecdh.P256().NewPublicKey(peerPoint)
	if err != nil {
		return nil, err
	}
	secret, err := private.ECDH(peer)
	if err != nil {
		return nil, err
	}
	key, err := hkdf.Key(sha256.New, secret, nil, keyLabel, 32)
	if err != nil {
		return nil, err
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}
