package ua

import (
	"context"
	"errors"
	"slices"

	"github.com/sotto-edge/sotto/feature/sip/sipmsg"
)

// cseqMargin exceeds the number of requests that an agent may have sent after it saved a state.
const cseqMargin = 100

// Resume takes over a call from another agent by re-INVITE. A failure sends no BYE; see Terminate.
func (a *Agent) Resume(ctx context.Context, state DialogState, auth Credentials, media MediaFunc) (*Call, error) {
	state.LocalCSeq += cseqMargin
	c, err := restoreCall(ctx, a, state, auth)
	if err != nil {
		return nil, err
	}
	negotiator, err := media(c.Peer())
	if err != nil {
		c.dialog.close()
		return nil, err
	}
	c.offers.setMedia(negotiator)
	c.start()
	if err := c.Reinvite(ctx); err != nil {
		c.Abandon()
		return nil, err
	}
	return c, nil
}

// Terminate sends BYE for a call of another agent, also after Resume has failed. It waits as Hangup
// does, and does nothing if the peer is unreachable.
func (a *Agent) Terminate(ctx context.Context, state DialogState, auth Credentials, cause int, text string) {
	state.LocalCSeq += 2 * cseqMargin
	c, err := restoreCall(ctx, a, state, auth)
	if err != nil {
		return
	}
	c.finish(End{Cause: cause, Text: text}, true)
	c.start()
	c.Hangup(ctx, cause, text)
}

// restoreCall connects to the peer of a saved dialog and returns a call that has not been started.
func restoreCall(ctx context.Context, a *Agent, state DialogState, auth Credentials) (*Call, error) {
	if _, err := sipmsg.ParseURI(state.RemoteTarget); err != nil || state.CallID == "" || tagOf(state.Local) == "" ||
		!state.Peer.IsValid() || !slices.Contains([]Transport{UDP, TCP, TLS}, state.Transport) || state.Secure && state.Transport != TLS {
		return nil, errors.New("ua: resume call: invalid dialog state")
	}
	var f flow
	var err error
	var to destination
	for _, to = range a.findDestinations(ctx, &state, flow{}) {
		if f, err = a.transports.connect(ctx, to); err == nil {
			break
		}
	}
	if err != nil {
		return nil, newLocalError(503, err)
	}
	c := newCall(a, state, auth)
	c.dialog.setFlow(f)
	c.dialog.update(func(s *DialogState) { s.Dialed, s.ServerName = true, to.serverName })
	return c, nil
}
