package inner

import (
	"crypto/subtle"
	"errors"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/perc/double"
	"github.com/sotto-edge/sotto/perc/ekt"
	"github.com/sotto-edge/sotto/perc/srtp"
)

// The reasons for which Unprotect drops a packet.
var (
	ErrNoKey  = errors.New("perc: the sender's key is not known")
	ErrAuth   = errors.New("perc: packet is malformed or fails authentication")
	ErrReplay = errors.New("perc: packet is replayed or too old")
)

// receiveKey is the inner key of one remote SSRC under one EKT key, with its replay window.
type receiveKey struct {
	masterKey []byte
	receiver  *double.Receiver
}

// source is the state of a remote SSRC across its keys.
type source struct {
	highest    int64 // the sender's SRTP index
	decrypted  bool  // a packet was authentic; until then, highest comes from EKT tags
	unknownSPI bool  // the last full tag names an EKT key that is not installed
}

// Unprotect removes the EKT tag and the inner layer from pkt, in place. It returns the packet as
// its sender formed it, without header extensions, or ErrNoKey, ErrAuth or ErrReplay.
func (r *KeyRing) Unprotect(pkt []byte, now time.Time) ([]byte, error) {
	var h rtp.Header
	if !h.Parse(pkt) {
		return nil, ErrAuth
	}
	protected, tag, _ := ekt.Split(pkt[h.HeaderLen:])
	_, ohb, ok := double.ParseOHB(protected)
	if !ok {
		return nil, ErrAuth
	}
	pkt = pkt[:h.HeaderLen+len(protected)]
	seq := ohb.Original(double.Fields{SequenceNumber: h.SequenceNumber}).SequenceNumber

	r.mu.Lock()
	defer r.mu.Unlock()
	r.expireSets(now)
	src := r.sources[h.SSRC]
	if src == nil {
		src = &source{}
		r.sources[h.SSRC] = src
	}
	index := max(rtp.Extend(src.highest, seq), int64(seq))
	if tag.Full {
		roc, err := r.learnKey(tag, h.SSRC)
		src.unknownSPI = errors.Is(err, ErrNoKey)
		switch {
		case err == nil:
			index = int64(roc)<<16 | int64(seq)
			if !src.decrypted {
				src.highest = index
			}
		case !src.unknownSPI:
			return nil, err
		} // With an unknown SPI, the packet itself may still be under the previous key.
	}

	for _, set := range slices.Backward(r.sets) {
		key := set.received[h.SSRC]
		if key == nil {
			continue
		}
		plain, err := key.receiver.Open(pkt[:0], pkt, uint32(index>>16))
		if err == nil {
			src.highest, src.decrypted = max(src.highest, index), true
			return plain, nil
		}
		if errors.Is(err, srtp.ErrReplay) {
			return nil, ErrReplay
		}
	}
	if src.unknownSPI || !src.decrypted {
		return nil, ErrNoKey
	}
	return nil, ErrAuth
}

// learnKey stores the inner key of a full tag, and returns the tag's rollover counter.
//
// An SSRC has one inner key per EKT key, and the tag's epoch is ignored. The epoch is not
// authenticated, so a node could raise it in an old tag to reset the replay window.
func (r *KeyRing) learnKey(tag ekt.Tag, ssrc uint32) (roc uint32, err error) {
	err = ErrNoKey
	for _, set := range r.sets {
		if set.key.SPI() != tag.SPI {
			continue
		}
		p, openErr := set.key.Open(tag)
		if openErr != nil {
			err = ErrAuth // unless another set has the same SPI
			continue
		}
		defer clear(p.MasterKey)
		if p.SSRC != ssrc || !set.addReceiveKey(ssrc, p.MasterKey) {
			return 0, ErrAuth
		}
		return p.ROC, nil
	}
	if errors.Is(err, ErrNoKey) {
		select {
		case r.unknownSPI <- struct{}{}:
		default:
		}
	}
	return 0, err
}

// addReceiveKey reports whether masterKey is valid and is the only key of the SSRC in this set.
func (s *parameterSet) addReceiveKey(ssrc uint32, masterKey []byte) bool {
	if known := s.received[ssrc]; known != nil {
		return subtle.ConstantTimeCompare(known.masterKey, masterKey) == 1
	}
	keys, err := s.innerKeys(masterKey)
	if err != nil {
		return false
	}
	defer keys.Zero()
	receiver, err := double.NewReceiver(keys)
	if err != nil {
		return false
	}
	s.received[ssrc] = &receiveKey{masterKey: slices.Clone(masterKey), receiver: receiver}
	return true
}
