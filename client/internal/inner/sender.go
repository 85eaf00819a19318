package inner

import (
	"crypto/rand"
	"errors"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/perc/double"
	"github.com/sotto-edge/sotto/perc/ekt"
	"github.com/sotto-edge/sotto/perc/srtp"
)

// The timing of RFC 8870 §4.3.1 and RFC 8870 §4.6.
const (
	keyOverlap       = 250 * time.Millisecond // a new key is announced for this long before its use
	announcements    = 3                      // consecutive full tags for a new key
	announceInterval = 100 * time.Millisecond
)

// MaxOverhead is the most that the inner tag, the OHB and the EKT tag add to a packet.
const MaxOverhead = 16 + 4 + 47

// ErrKeyExpired reports that the current EKT key may not be used for sending.
var ErrKeyExpired = errors.New("perc: the KMS has not confirmed the meeting's key, so sending is paused")

// sendKey is the inner key of one SSRC under one EKT key.
type sendKey struct {
	set       *parameterSet
	masterKey []byte
	sender    *double.Sender
}

func newSendKey(set *parameterSet) (*sendKey, error) {
	k := &sendKey{set: set, masterKey: make([]byte, profile.KeyLen())}
	_, _ = rand.Read(k.masterKey) // never fails
	keys, err := set.innerKeys(k.masterKey)
	if err != nil {
		return nil, err
	}
	defer keys.Zero()
	k.sender, err = double.NewSender(keys)
	return k, err
}

func (k *sendKey) erase() {
	if k != nil {
		k.sender.Zero()
		clear(k.masterKey)
	}
}

// Sender protects the packets of one SSRC. It is safe for concurrent use.
type Sender struct {
	ring  *KeyRing
	video bool

	mu          sync.Mutex
	active      *sendKey // encrypts; nil before the first packet
	announced   *sendKey // in full tags; differs from active during keyOverlap
	highest     int64    // SRTP index
	timestamp   uint32   // of the previous packet
	fullTagsDue int
	announcedAt time.Time
}

// NewSender returns a Sender. For video, every frame starts with a full tag,
// so that each key frame carries the key that decrypts it.
func NewSender(ring *KeyRing, video bool) *Sender {
	return &Sender{ring: ring, video: video}
}

// Protect returns the RTP packet with the inner layer applied and an EKT tag appended. It
// overwrites pkt.
func (s *Sender) Protect(pkt []byte, now time.Time) ([]byte, error) {
	var h rtp.Header
	if !h.Parse(pkt) {
		return nil, double.ErrMalformed
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.active == nil {
		s.highest = int64(h.SequenceNumber)
	}
	if err := s.updateKeys(now); err != nil {
		return nil, err
	}
	index := rtp.Extend(s.highest, h.SequenceNumber)
	if index < 0 {
		return nil, srtp.ErrIndexReused
	}
	roc := uint32(index >> 16)
	pkt, err := s.active.sender.Seal(pkt[:0], pkt, roc)
	if err != nil {
		return nil, err
	}
	frameStart := s.video && h.Timestamp != s.timestamp
	s.highest, s.timestamp = max(s.highest, index), h.Timestamp
	if s.fullTagsDue == 0 && !frameStart && now.Sub(s.announcedAt) < announceInterval {
		return ekt.AppendShort(pkt), nil
	}
	s.fullTagsDue, s.announcedAt = max(s.fullTagsDue-1, 0), now
	return s.announced.set.key.AppendFull(pkt, 0, ekt.Plaintext{MasterKey: s.announced.masterKey, SSRC: h.SSRC, ROC: roc})
}

// updateKeys creates an inner key for a new EKT key, and starts using it when it is due.
func (s *Sender) updateKeys(now time.Time) error {
	set := s.ring.sendingSet(now)
	if set == nil {
		return ErrKeyExpired
	}
	if s.announced == nil || s.announced.set != set {
		next, err := newSendKey(set)
		if err != nil {
			return err
		}
		if s.announced != s.active { // a second change within keyOverlap does not prolong the first
			s.active.erase()
			s.active = s.announced
		}
		s.announced, s.fullTagsDue = next, announcements
	}
	overlap := s.active != nil && s.active.set.generation == set.generation-1 && now.Sub(set.installedAt) < keyOverlap
	if s.active != s.announced && !overlap {
		s.active.erase()
		s.active = s.announced
	}
	return nil
}

// Erase discards the inner keys.
func (s *Sender) Erase() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.active.erase()
	s.announced.erase()
}
