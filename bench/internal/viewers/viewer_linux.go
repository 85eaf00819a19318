package viewers

import (
	"context"
	"errors"
	"net/http"
	"net/netip"
	"sync/atomic"
	"time"

	"github.com/pion/dtls/v3"
	"github.com/pion/rtp/codecs"

	"github.com/sotto-edge/sotto/bench/internal/sink"
	"github.com/sotto-edge/sotto/bench/internal/target"
	"github.com/sotto-edge/sotto/client/viewerkeys"
	"github.com/sotto-edge/sotto/perc/frame"
)

const (
	opusPayloadType = 111
	keyWait         = 2 * time.Second // for which the viewer page holds a frame back
)

// A viewer has an HTTPS connection, a WHEP session and keys of its own. It counts every packet, and
// decrypts the audio frames among those that its sink samples.
type viewer struct {
	keys  *viewerkeys.Viewer
	media *target.Viewer
	end   func(context.Context) error

	decrypted, late, undecryptable atomic.Int64
}

func (r *run) addViewer() (err error) {
	v := &viewer{}
	transport := &http.Transport{TLSClientConfig: r.server.TLS.Clone(), ForceAttemptHTTP2: true}
	if v.keys, err = viewerkeys.Open(&http.Client{Transport: transport}, r.link); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(r.ctx, stepTimeout)
	defer cancel()
	if err := v.keys.Fetch(ctx); err != nil {
		return err
	}
	r.spawn(func() error {
		defer transport.CloseIdleConnections()
		for {
			if err := v.keys.Fetch(r.ctx); err != nil {
				return err
			}
		}
	})
	var socket *sink.Sink
	v.media, err = target.Watch(ctx, target.SeatConfig{
		Profile: dtls.SRTP_AEAD_AES_128_GCM,
		Open: func() (_ *sink.Sink, err error) {
			socket, err = r.pool.Open(netip.AddrFrom4([4]byte{127, 0, 0, 1}), 1)
			return socket, err
		},
		Opened: func(p target.Packet) { v.readPacket(socket, p) },
	}, func(offer string) (answer string, err error) {
		answer, v.end, err = v.keys.Offer(ctx, offer)
		return answer, err
	})
	if err != nil {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.viewers = append(r.viewers, v)
	return nil
}

func (v *viewer) readPacket(socket *sink.Sink, p target.Packet) {
	socket.Opened(p.SSRC, p.SequenceNumber, p.Repaired, p.Arrived.UnixNano())
	if p.PayloadType == opusPayloadType {
		v.decryptAudio(p.Payload)
		return
	}
	var vp8 codecs.VP8Packet
	if data, err := vp8.Unmarshal(p.Payload); err == nil && vp8.S == 1 && len(data) > 0 {
		socket.Began(p.SSRC, data[0]&1 == 0, p.Arrived.UnixNano()) // the first byte is not encrypted
	}
}

func (v *viewer) decryptAudio(ciphertext []byte) {
	_, _, err := v.keys.Ring.Decrypt(frame.Opus, ciphertext)
	isLate := errors.Is(err, frame.ErrUnknownKey)
	for deadline := time.Now().Add(keyWait); errors.Is(err, frame.ErrUnknownKey) && time.Now().Before(deadline); {
		time.Sleep(pollInterval)
		_, _, err = v.keys.Ring.Decrypt(frame.Opus, ciphertext)
	}
	if err != nil {
		v.undecryptable.Add(1)
		return
	}
	if v.decrypted.Add(1); isLate {
		v.late.Add(1)
	}
}

func (v *viewer) isPlaying() bool {
	return v.decrypted.Load() > 0 && v.media.Receiving().State().Picture > 0
}
