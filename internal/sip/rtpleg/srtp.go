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
		s.inbound, s.ssrcs = previous.inbound, previous.ssrcs
		return s, nil
	}
	if s.inbound, err = newSRTPContext(remote); err != nil {
		return nil, err
	}
	return s, nil
}

func newSRTPContext(k masterKey) (*srtp.Context, error) {
	c, err := srtp.CreateContext([]byte(k.material[:k.suite.keyBytes]), []byte(k.material[k.suite.keyBytes:]), k.suite.profile,
		srtp.SRTPReplayProtection(replayWindow), srtp.SRTCPReplayProtection(replayWindow), srtp.MasterKeyIndicator([]byte(k.mki)))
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
		plain, err = s.inbound.DecryptRTP(packet, packet, &s.header)
	}
	if err == nil && !known {
		s.ssrcs = append(s.ssrcs, ssrc)
	}
	return plain, err
}
