package rtpleg

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/pion/rtp"
	"github.com/pion/srtp/v3"
)

const (
	replayWindow = 128
	// maxSSRCs bounds the replay state that a peer can create under one key.
	maxSSRCs = 64
)

var errTooManySSRCs = errors.New("rtpleg: too many SSRCs under one SRTP key")

// srtpSession protects both directions of a channel. Its methods work in place.
type srtpSession struct {
	localKey, remoteKey masterKey
	outbound, inbound   *srtp.Context
	ssrcs               []uint32
	header              rtp.Header // scratch

	lastSSRC uint32 // of an authentic RTP packet
	// inherited is the peer's stream at another leg or under the previous key, until an RTP packet has been authenticated.
	inherited *Rollover
	guesses   int
}

// newSRTPSession keeps the inbound state of previous, which may be nil, if the remote key is the
// same. The outbound state is always new, so the caller must change its SSRC (RFC 3711 §9.1).
func newSRTPSession(local, remote masterKey, previous *srtpSession) (*srtpSession, error) {
	s := &srtpSession{localKey: local, remoteKey: remote}
	var err error
	if s.outbound, err = newSRTPContext(local); err != nil {
		return nil, err
	}
	if previous != nil && previous.remoteKey == remote {
		s.inbound, s.ssrcs, s.lastSSRC, s.inherited = previous.inbound, previous.ssrcs, previous.lastSSRC, previous.inherited
		return s, nil
	}
	if s.inbound, err = newSRTPContext(remote); err != nil {
		return nil, err
	}
	if previous != nil { // a new key does not reset the rollover counter (RFC 3711 §3.3.1)
		s.inherited = new(previous.exportRollover())
	}
	return s, nil
}

func newSRTPContext(k masterKey) (*srtp.Context, error) {
	rtcpEncryption := srtp.SRTCPEncryption()
	if k.plainRTCP {
		rtcpEncryption = srtp.SRTCPNoEncryption()
	}
	c, err := srtp.CreateContext([]byte(k.material[:k.suite.keyBytes]), []byte(k.material[k.suite.keyBytes:]), k.suite.profile,
		srtp.SRTPReplayProtection(replayWindow), srtp.SRTCPReplayProtection(replayWindow), srtp.MasterKeyIndicator([]byte(k.mki)), rtcpEncryption)
	if err != nil {
		return nil, fmt.Errorf("rtpleg: create SRTP context: %w", err)
	}
	return c, nil
}

func (s *srtpSession) protect(packet []byte, isRTCP bool) ([]byte, error) {
	if isRTCP {
		return s.outbound.EncryptRTCP(packet, packet, nil)
	}
	return s.outbound.EncryptRTP(packet, packet, &s.header)
}

// guessRollover tries another counter for each packet of an inherited stream: it may be unchanged,
// have advanced since it was saved, or have restarted with a new key.
func (s *srtpSession) guessRollover(ssrc uint32) {
	if r := s.inherited; r != nil && r.SSRC == ssrc {
		candidates := [...]uint32{r.Counter, 0, r.Counter + 1}
		s.inbound.SetROC(ssrc, candidates[s.guesses%len(candidates)])
		s.guesses++
	}
}

func (s *srtpSession) exportRollover() Rollover {
	if s.inherited != nil {
		return *s.inherited
	}
	counter, _ := s.inbound.ROC(s.lastSSRC) // 0 before the first packet
	return Rollover{s.lastSSRC, counter}
}

// unprotect takes a packet of at least 12 bytes.
func (s *srtpSession) unprotect(packet []byte, isRTCP bool) (plain []byte, err error) {
	ssrc := binary.BigEndian.Uint32(packet[8:])
	if isRTCP {
		ssrc = binary.BigEndian.Uint32(packet[4:])
	}
	known := slices.Contains(s.ssrcs, ssrc)
	switch {
	case !known && len(s.ssrcs) == maxSSRCs:
		return nil, errTooManySSRCs
	case isRTCP:
		plain, err = s.inbound.DecryptRTCP(packet, packet, nil)
	default:
		s.guessRollover(ssrc)
		if plain, err = s.inbound.DecryptRTP(packet, packet, &s.header); err == nil {
			s.lastSSRC, s.inherited = ssrc, nil
		}
	}
	if err == nil && !known {
		s.ssrcs = append(s.ssrcs, ssrc)
	}
	return plain, err
}
