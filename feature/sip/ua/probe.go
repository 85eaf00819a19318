package ua

import (
	"context"
	"errors"

	"github.com/sotto-edge/sotto/feature/sip/sipmsg"
)

// Probe reports whether the peer still has the call. It sends an UPDATE without an offer, or OPTIONS
// within the dialog if the peer does not allow UPDATE (RFC 3261 §11). A failure does not end the call.
// lost means that the peer is unreachable or does not know the call; other failures prove neither.
func (c *Call) Probe(ctx context.Context) (alive, lost bool) {
	var err error
	if c.State().AllowsUpdate {
		err = c.timer.sendUpdate(ctx)
	} else {
		_, err = c.dialog.send(ctx, "OPTIONS", func(*sipmsg.Message) {})
	}
	switch statusOf(err) {
	case 405, 422, 488, 491, 501: // these refuse the request, not the dialog (RFC 5057 §5.1)
		return true, false
	}
	return err == nil || errors.Is(err, errReplaced), isDialogGone(err)
}

// sendUpdate refreshes the session without an offer.
func (t *sessionTimer) sendUpdate(ctx context.Context) error {
	out, err := t.call.dialog.send(ctx, "UPDATE", func(req *sipmsg.Message) {
		req.Add("Supported", "timer")
		t.addToRequest(req)
	})
	if err == nil {
		t.call.dialog.update(func(s *DialogState) { s.refreshTarget(out.res) })
		t.restart(t.readResponse(out.res))
	}
	return err
}
