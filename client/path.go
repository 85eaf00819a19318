package client

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/pion/ice/v4"
	"github.com/pion/stun/v4"
	"github.com/pion/webrtc/v4"

	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	restartInterval = 5 * time.Second // between ICE restarts while media stays disconnected
	leaveTimeout    = time.Second     // for the leave request that precedes a rejoin
)

// pathMonitor reacts to changes of a session's media path: it has the WebSocket probed when the
// server's address changes, restarts ICE when the path is lost, and ends the session when it has failed.
type pathMonitor struct {
	session      *session
	disconnected chan struct{}
	failed       chan error

	mu     sync.Mutex
	server serverAddress // of the selected candidate pair
	needed bool          // the application has asked for media or data channels
	dead   bool          // the server has given up the transport, which no ICE restart undoes
}

type serverAddress struct {
	host string
	port uint16
}

func newPathMonitor(s *session) *pathMonitor {
	return &pathMonitor{session: s, disconnected: make(chan struct{}, 1), failed: make(chan error, 1)}
}

// selectPair takes the ICE agent's selected candidate pair.
func (p *pathMonitor) selectPair(pair *webrtc.ICECandidatePair) {
	if pair != nil && pair.Remote != nil {
		p.selectServer(serverAddress{pair.Remote.Address, pair.Remote.Port})
	}
}

func (p *pathMonitor) selectServer(now serverAddress) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.server != now && p.server != (serverAddress{}) {
		p.session.counters.pathChanges.Add(1)
		p.session.link.suspect(pathProbeTimeout)
	}
	p.server = now
}

// report takes the state of the media transport, as either side sees it. It does not block.
func (p *pathMonitor) report(state wire.MediaState) {
	switch state {
	case wire.MediaDisconnected:
		select {
		case p.disconnected <- struct{}{}:
		default:
		}
	case wire.MediaFailed:
		p.giveUp(errMediaFailed)
	}
}

// giveUp ends the session if the client will rejoin. It does not block.
func (p *pathMonitor) giveUp(reason error) {
	if p.session.cfg.Rejoin {
		p.endSession(reason)
	}
}

// noteRemoteFailure ends a session that needs its media transport. One that uses only signaling
// continues. It does not block.
func (p *pathMonitor) noteRemoteFailure() {
	if p.session.connector != nil { // it disconnects by itself, because a host does not replace one that left
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.dead = true; p.needed {
		p.endSession(errTransportLost)
	}
}

// requireTransport notes that the session needs its media transport. If that has already failed, it
// ends the session and returns the reason.
func (p *pathMonitor) requireTransport() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.needed = true; p.dead {
		p.endSession(errTransportLost)
		return errTransportLost
	}
	return nil
}

func (p *pathMonitor) endSession(reason error) {
	select {
	case p.failed <- reason:
	default:
	}
}

func (p *pathMonitor) run(ctx context.Context) {
	s := p.session
	var again <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case reason := <-p.failed:
			p.leave(ctx, reason)
			return
		case <-p.disconnected:
		case <-again:
			if again = nil; s.media.isConnected() {
				continue
			}
		}
		s.link.suspect(overdueProbeTimeout)
		timed, cancel := context.WithTimeout(ctx, restartInterval)
		if _, err := s.link.request(timed, &wire.Restart{}); err != nil {
			s.log.Debug("client: ICE restart request failed", slog.Any("error", err))
		}
		cancel()
		again = time.After(restartInterval)
	}
}

// leave ends the session at both ends, so that the roster does not show it beside the next one.
func (p *pathMonitor) leave(ctx context.Context, reason error) {
	l := p.session.link
	if p.session.room.self.Pass != "" && p.session.port != nil && p.session.cfg.Rejoin {
		l.abort(reason, true) // a telephone keeps its host's admission only by replacing its session
		return
	}
	l.abort(reason, false)
	ctx, cancel := context.WithTimeout(ctx, leaveTimeout)
	defer cancel()
	_, _ = l.once(ctx, &wire.Leave{Returning: true}) // without it, the session expires
	l.abort(reason, true)
}

// nominations follows the server's renominations (draft-thatcher-ice-renomination). pion answers a
// nomination of a pair that it has not checked yet, but then selects the pair only if its priority
// is higher, so the two sides would disagree. Only the ICE agent's goroutine uses it.
type nominations struct {
	username string // changes with an ICE restart
	highest  uint32
}

// follow reports whether an authenticated check supersedes an earlier nomination.
func (n *nominations) follow(m *stun.Message, _, _ ice.Candidate, _ *ice.CandidatePair) bool {
	var nomination ice.NominationAttribute
	var username stun.Username
	if nomination.GetFrom(m) != nil || username.GetFrom(m) != nil {
		return false
	}
	if n.username != username.String() {
		n.username, n.highest = username.String(), nomination.Value
	}
	supersedes := nomination.Value > n.highest
	n.highest = max(n.highest, nomination.Value)
	return supersedes
}
