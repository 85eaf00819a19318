package member

import (
	"context"
	"errors"
	"io"
	"net/http"

	"github.com/sotto-edge/sotto/feature/cluster/gossip"
	"github.com/sotto-edge/sotto/feature/cluster/node"
)

// errPeerFailed ends a request to a node that gossip has reported as failed.
var errPeerFailed = errors.New("the node has failed")

// onPeerFailure calls f once gossip reports that a running node has failed, unless stop is called
// first. A frozen node acknowledges packets, so no TCP timeout ends the connections to it.
func onPeerFailure(members *gossip.Members, peer node.ID, f func()) (stop func()) {
	ctx, stop := context.WithCancel(context.Background())
	go func() {
		defer members.KeepProbing()()
		for wasRunning := false; ctx.Err() == nil; {
			changed := members.Changed()
			n, _ := members.Get(peer)
			if wasRunning && n.State == node.Failed {
				f()
				return
			}
			wasRunning = wasRunning || n.Reachable()
			select {
			case <-changed:
			case <-ctx.Done():
			}
		}
	}()
	return stop
}

// NewPeerTransport returns a transport to a node whose requests, response bodies and WebSockets end
// when that node fails.
func NewPeerTransport(m *Member, peer node.ID) http.RoundTripper { return peerTransport{m, peer} }

type peerTransport struct {
	member *Member
	peer   node.ID
}

// RoundTrip implements http.RoundTripper.
func (t peerTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	ctx, cancel := context.WithCancelCause(r.Context())
	failed, fail := context.WithCancel(context.Background())
	stop := onPeerFailure(t.member.Members, t.peer, func() { cancel(errPeerFailed); fail() })
	release := func() { stop(); cancel(nil); fail() }
	response, err := t.member.Links.Transport(t.peer).RoundTrip(r.WithContext(ctx))
	if err != nil {
		release()
		return nil, err
	}
	socket, upgraded := response.Body.(io.ReadWriteCloser)
	if response.Body = (cancelingBody{response.Body, release}); upgraded { // it outlives the request's context
		context.AfterFunc(failed, func() { _ = socket.Close() })
		response.Body = struct {
			io.ReadCloser
			io.Writer
		}{response.Body, socket}
	}
	return response, nil
}
