package transport

import (
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
)

// Encoders that are written for ICE-lite servers, such as ffmpeg, send checks but stop answering them
// once DTLS has begun. A session that only publishes therefore continues without consent (RFC 7675)
// while authenticated checks or SRTP arrive from its path. Such an address may be forged, so it is
// never sent RTP, at most maxUnconsentedDTLS datagrams of DTLS, and fewer bytes of RTCP than the SRTP
// that came from it.
const (
	// answerPatience is how long a path may leave the nomination unanswered before it is selected anyway.
	answerPatience     = time.Second
	maxUnconsentedDTLS = 64
	maxRTCPCredit      = 16 << 10 // bytes
)

// publisher is the state of a session that receives no media.
type publisher struct {
	publishOnly bool
	unconfirmed bool  // the selected path has not answered a nomination
	dtlsSent    uint8 // datagrams to paths without consent
}

// SetPublishOnly declares that the peer of s receives no media. The session then refuses to send RTP,
// and does not require the peer to answer checks. Call it before the first check can arrive.
func SetPublishOnly(s *Session) { s.role.publishOnly = true }

// aliveAt returns the time from which the expiry of the selected path p is counted.
func aliveAt(s *Session, p *path) mono.Time {
	if s.role.publishOnly {
		return max(p.consent, p.heard)
	}
	return p.consent
}

// findUnansweredPath returns the path that a publisher without a working selected path was last heard
// on, and the time from which it may be selected. The index is -1 if there is none.
func findUnansweredPath(s *Session, now mono.Time) (index int, at mono.Time) {
	if !s.role.publishOnly {
		return -1, mono.Never
	}
	index = -1
	for i := range s.paths {
		p := &s.paths[i]
		if p.used && !p.inherited && i != s.selected && p.generation == s.current.number && now.Sub(p.heard) < disconnectAfter &&
			(index < 0 || p.heard > s.paths[index].heard) {
			index = i
		}
	}
	if index < 0 {
		return -1, mono.Never
	}
	at = s.paths[index].made.Add(answerPatience)
	if Settled(s) {
		at = max(at, s.paths[s.selected].heard.Add(disconnectAfter))
	}
	return index, at
}

// selectUnansweredPath selects a publisher's path that has not answered in time.
func selectUnansweredPath(s *Session, now mono.Time) {
	if i, at := findUnansweredPath(s, now); i >= 0 && now >= at {
		s.mux.counters.UnansweredPaths++
		s.selectPath(i, now)
		s.role.unconfirmed = true
	}
}

// allowRTCP reports whether n bytes of RTCP may be sent on the selected path, and charges them to
// its credit if it has no consent.
func allowRTCP(s *Session, n int) bool {
	p := &s.paths[s.selected]
	if !s.role.publishOnly || p.valid {
		return true
	}
	if p.credit = min(p.credit, maxRTCPCredit); p.credit < int64(n) {
		s.mux.counters.UnconsentedDropped++
		return false
	}
	p.credit -= int64(n)
	return true
}

// allowDTLS reports whether one more DTLS datagram may be sent to the peer of s, which may be nil.
func allowDTLS(s *Session) bool {
	if s == nil || !s.role.publishOnly || s.selected >= 0 && s.paths[s.selected].valid {
		return true
	}
	if s.role.dtlsSent == maxUnconsentedDTLS {
		s.mux.counters.UnconsentedDropped++
		return false
	}
	s.role.dtlsSent++
	return true
}
