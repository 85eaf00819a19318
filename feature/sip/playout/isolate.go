package playout

import (
	"slices"

	"github.com/sotto-edge/sotto/internal/media/codec"
)

// warmUpPackets is how many packets a new decoder needs to produce nearly the same audio as the old one.
const warmUpPackets = 10

// isolation is the state of a change of decoders. A decoder remembers audio for as long as the sender
// of the later packets chooses, so only a new one is free of it.
type isolation struct {
	newDecoder func() codec.Decoder
	pending    bool
	successor  codec.Decoder // nil until it has a packet
	packets    int           // that the successor has decoded
	residue    int           // samples to read until the old decoder's output is a frame in the past
}

// Isolate starts to replace the decoder, without a gap, by one that has seen only later packets.
func (b *Buffer) Isolate() {
	b.isolation = isolation{newDecoder: b.isolation.newDecoder, pending: true}
	for i := range b.queue {
		b.queue[i].isEarlier = true
	}
	b.replaceDecoder()
}

// IsIsolated reports whether the previous frame and all further ones are free of the audio that was
// pushed before the last call of Isolate.
func (b *Buffer) IsIsolated() bool { return !b.isolation.pending && b.isolation.residue == 0 }

// warmUp passes a packet to the successor, and overwrites scratch.
func (i *isolation) warmUp(p packet, scratch []int16) {
	if !i.pending || p.isEarlier {
		return
	}
	if i.successor == nil {
		i.successor = i.newDecoder()
	}
	_ = i.successor.Decode(scratch, p.payload) // the current decoder reports the error
	i.packets++
}

// replaceDecoder completes Isolate once the successor is ready or the stream is idle. Comfort noise
// needs no warm-up.
func (b *Buffer) replaceDecoder() {
	switch i := &b.isolation; {
	case !i.pending:
	case !b.isActive():
		b.decoder, i.successor, i.pending = i.newDecoder(), nil, false
	case (i.packets >= warmUpPackets || i.packets > 0 && b.inDTX) && !slices.ContainsFunc(b.queue, func(p packet) bool { return p.isEarlier }):
		b.decoder, i.successor, i.pending, i.residue = i.successor, nil, false, len(b.pcm)+int(b.frame)
	}
}
