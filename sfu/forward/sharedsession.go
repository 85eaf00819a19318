package forward

import (
	"slices"

	"github.com/sotto-edge/sotto/sfu/transport"
)

// ShareSession lets a session have several peers. Call it before the first NewPeer. A packet then
// belongs to the peer whose track declares its SSRC, and the peers are sent no RTCP.
func ShareSession(s *transport.Session) {
	s.User = &sharedSession{told: map[*Peer]transport.State{}, senders: map[uint32]*Peer{}}
}

// sharedSession is the User of a session with several peers.
type sharedSession struct {
	peers   []*Peer
	told    map[*Peer]transport.State
	senders map[uint32]*Peer // a cache, by SSRC
}

// FindPeer returns the peer of a session, or the oldest one of a shared session, or nil.
func FindPeer(s *transport.Session) *Peer {
	if x, ok := s.User.(*sharedSession); ok && len(x.peers) > 0 {
		return x.peers[0]
	}
	p, _ := s.User.(*Peer)
	return p
}

func (x *sharedSession) removePeer(p *Peer) {
	x.peers = slices.DeleteFunc(x.peers, func(other *Peer) bool { return other == p })
	delete(x.told, p)
	clear(x.senders)
}

// findSender returns the peer of a shared session that sends an SSRC, or nil.
func findSender(user any, ssrc uint32) *Peer {
	x, ok := user.(*sharedSession)
	if !ok {
		return nil
	}
	if p := x.senders[ssrc]; p != nil {
		return p
	}
	for _, p := range x.peers {
		for _, t := range p.tracks {
			if slices.Contains(t.up.ssrcs, ssrc) {
				x.senders[ssrc] = p
				return p
			}
		}
	}
	return nil
}

// listUninformedPeers returns the peers of a session that have yet to learn of its state.
func listUninformedPeers(user any, state transport.State) (peers []*Peer) {
	switch x := user.(type) {
	case *Peer:
		return []*Peer{x}
	case *sharedSession:
		for _, p := range x.peers {
			if x.told[p] != state {
				x.told[p], peers = state, append(peers, p)
			}
		}
	}
	return peers
}
