package reachability

import (
	"net/netip"
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/sfu/transport"
)

const (
	// answerTimeout is how long checks may go unanswered before the other nodes are asked.
	answerTimeout = 900 * time.Millisecond
	// silenceTimeout is how long the owner must have heard nothing of a stranded client, or have waited
	// for it to connect. In all other cases checks must have failed for checkTimeout.
	silenceTimeout = 2 * time.Second
	checkTimeout   = 3 * time.Second
	// transitTime allows for packets that are under way.
	transitTime = 250 * time.Millisecond
	// presenceTimeout is how long an answer to another node shows that the client is there. An owner
	// checks every 4 to 6 s (RFC 7675 §5.1).
	presenceTimeout = 8 * time.Second
	// evidenceLifetime is how long a stranded client outweighs others. After that, its NAT may have
	// closed the path for good.
	evidenceLifetime = time.Minute
)

// session is the recent history of one client's checks.
type session struct {
	sfu.Contact
	seenAt      time.Time
	hasAnswered bool      // at some time, on this node
	failedAt    time.Time // since when checks are unanswered; zero if they are not
	silentAt    time.Time // when this node last owned the session and heard nothing of it

	// The first and the last time since failedAt that the client reached another node, and from where.
	firstElsewhere, lastElsewhere time.Time
	network                       netip.Prefix
	answersElsewhere              bool // otherwise it was only heard there
	confirmed                     bool // it still failed here after firstElsewhere
}

func (s *session) update(c sfu.Contact, now time.Time) {
	silent := !c.Standby && (c.Connecting || c.SinceHeard >= silenceTimeout)
	if silent {
		s.silentAt = now
	}
	switch {
	case c.Answering, !c.Expected && !s.hasAnswered:
		*s = session{hasAnswered: c.Answering}
	case s.failedAt.IsZero():
		s.failedAt = now
	case !s.firstElsewhere.IsZero():
		// A client whose own network has just returned reaches one node before the other.
		checkedAgain := c.SinceCheck >= transitTime && c.SinceCheck < now.Sub(s.firstElsewhere)
		// After a move, this node cannot check a client on ICE-TCP, because only clients open connections.
		recoveredByMove := c.Standby && c.SinceCheck == time.Duration(mono.Never) && s.firstElsewhere.Sub(s.silentAt) < checkTimeout
		s.confirmed = s.confirmed || silent || recoveredByMove || checkedAgain && now.Sub(s.failedAt) >= checkTimeout
	}
	s.Contact, s.seenAt = c, now
}

// compare takes another node's description of the session, which was requested at now.
func (s *session) compare(other transport.Contact, now time.Time) {
	at, failing := now, now.Sub(s.failedAt)
	switch {
	case other.SinceAnswer < failing-transitTime:
		at, s.answersElsewhere = now.Add(-other.SinceAnswer), true
	case s.Connecting && other.Connecting && failing >= silenceTimeout:
		// A standby only listens until the owner has connected. It has an address, so it has heard.
	default:
		return
	}
	if s.firstElsewhere.IsZero() {
		s.firstElsewhere = at
	}
	if at.After(s.lastElsewhere) {
		s.lastElsewhere, s.network = at, networkOf(other.Addr)
	}
}

func (s *session) isFailing(now time.Time) bool {
	return !s.failedAt.IsZero() && now.Sub(s.failedAt) >= answerTimeout
}

func (s *session) isStranded(now time.Time) bool {
	return s.confirmed && now.Sub(s.lastElsewhere) < presenceTimeout
}

// weighEvidence counts the stranded clients, and reports whether the fault is the node's: they are in
// over twice as many networks as those that reach it, or else in two at once while none reaches it.
func weighEvidence(failing []*session, reached int, now time.Time) (count int, unreachable bool) {
	var stranded []*session
	var lastFailure time.Time
	for _, s := range failing {
		if s.isStranded(now) && s.answersElsewhere {
			if stranded = append(stranded, s); s.failedAt.After(lastFailure) {
				lastFailure = s.failedAt
			}
		}
	}
	networks, concurrent := map[netip.Prefix]bool{}, map[netip.Prefix]bool{}
	for _, s := range stranded {
		if now.Sub(s.failedAt) < evidenceLifetime {
			networks[s.network] = true
		}
		if s.lastElsewhere.After(lastFailure) { // not the earlier session of a client that has rejoined
			concurrent[s.network] = true
		}
	}
	return len(stranded), len(networks) > max(1, 2*reached) || reached == 0 && len(concurrent) > 1
}

// networkOf returns the addresses that one subscriber is likely to control.
func networkOf(addr netip.Addr) netip.Prefix {
	addr = addr.Unmap()
	network, _ := addr.Prefix(min(addr.BitLen(), 48)) // zero for a zero address
	return network
}
