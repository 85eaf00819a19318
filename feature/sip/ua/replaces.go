package ua

import (
	"errors"
	"fmt"
	"net/url"
	"strings"

	"github.com/sotto-edge/sotto/feature/sip/sipmsg"
)

// errReplaced is the outcome of a request whose dialog was replaced before the response.
var errReplaced = errors.New("ua: the dialog has been replaced")

// replacement asks a call's goroutine to continue the call in the dialog of an INVITE.
type replacement struct {
	invite *Invite
	result chan error
}

// findReplaced returns the call that the Replaces header of an INVITE names, if there is such a header.
// It refuses the request and reports false as RFC 3891 §3 prescribes.
func findReplaced(tx *serverTx) (replaced *Call, ok bool) {
	values := tx.req.Values("Replaces")
	if len(values) == 0 {
		return nil, true
	}
	callID, params := sipmsg.CutParams(values[0])
	if len(values) > 1 || params.Get("to-tag") == "" || params.Get("from-tag") == "" {
		tx.refuse(400, "repeated or invalid Replaces")
		return nil, false
	}
	_, earlyOnly := params.Lookup("early-only")
	c, _ := tx.agent.dialogs.findKey(dialogKey{callID, params.Get("to-tag")}).(*Call)
	switch {
	case c == nil || !c.hasRemoteTag(params.Get("from-tag")):
		tx.refuse(481, "Replaces matches no call")
	case c.ctx.Err() != nil:
		tx.refuse(603, "the replaced call has ended")
	case earlyOnly && c.established.Load():
		tx.refuse(486, "the replaced call is answered")
	case c.State().Secure && tx.flow.Transport != TLS:
		refuseDowngrade(tx)
	default:
		return c, true
	}
	return nil, false
}

// DialogID names a dialog, early or confirmed, as this agent sees it.
type DialogID struct {
	CallID    string `json:"callId"`
	LocalTag  string `json:"localTag"`
	RemoteTag string `json:"remoteTag"`
}

// ExistsIn reports whether an agent has the dialog.
func (id DialogID) ExistsIn(a *Agent) bool {
	switch user := a.dialogs.findKey(dialogKey{id.CallID, id.LocalTag}).(type) {
	case *Call:
		return user.hasRemoteTag(id.RemoteTag)
	case *Invite:
		return matchesTag(id.RemoteTag, user.tx.req.From.Tag())
	}
	return false
}

// parseEmbeddedReplaces returns the dialog in the headers of a Refer-To URI, or nil if they name none.
func parseEmbeddedReplaces(headers string) (id *DialogID, ok bool) {
	for header := range strings.SplitSeq(strings.TrimPrefix(headers, "?"), "&") {
		name, escaped, _ := strings.Cut(header, "=")
		if !strings.EqualFold(name, "Replaces") {
			continue
		}
		value, err := url.PathUnescape(escaped)
		callID, params := sipmsg.CutParams(value)
		if id != nil || err != nil || callID == "" || params.Get("to-tag") == "" || params.Get("from-tag") == "" {
			return nil, false
		}
		id = &DialogID{CallID: callID, LocalTag: params.Get("to-tag"), RemoteTag: params.Get("from-tag")}
	}
	return id, true
}

func (c *Call) hasRemoteTag(tag string) bool {
	return c.forks.hasEarly(tag) || matchesTag(tag, tagOf(c.State().Remote))
}

// matchesTag lets 0 stand for the absent tag of an RFC 2543 peer (RFC 3891 §6.1).
func matchesTag(named, tag string) bool { return named == tag || named == "0" && tag == "" }

// Replace answers the INVITE as the new dialog of inv.Replaces, and releases the old dialog with BYE.
// The call keeps its Negotiator, which sees a new offer. The handler must have authorized the sender
// (RFC 3891 §8). After an error the INVITE has been refused.
func (inv *Invite) Replace() error {
	r := replacement{inv, make(chan error, 1)}
	select {
	case inv.Replaces.replacements <- r:
		return <-r.result
	case <-inv.Replaces.Done():
		inv.tx.refuse(603, "the replaced call has ended")
		return ErrEnded
	}
}

// apply runs on the call's goroutine.
func (r replacement) apply() error {
	inv, c, tx := r.invite, r.invite.Replaces, r.invite.tx
	if tx.finalStatus() != 0 {
		return ErrCanceled
	}
	if _, ok := findReplaced(tx); !ok { // another INVITE may have come first
		return ErrEnded
	}
	// The ACK of the call's last INVITE may have been queued at the same moment.
	for c.unacknowledged.isPending() && len(c.inbox) > 0 {
		c.serveRequest(<-c.inbox)
	}
	if c.ctx.Err() != nil || c.unacknowledged.isPending() || !c.offers.tryBegin() {
		tx.refuse(491, "the replaced call has a request in progress")
		return errors.New("ua: the replaced call has a request in progress")
	}
	sdp, err := c.offers.describeForPeer(inv.Offer)
	if err != nil || inv.Offer != nil {
		defer c.offers.complete()
	}
	if err != nil {
		tx.refuse(488, limitText(err.Error()))
		return fmt.Errorf("ua: negotiate media: %w", err)
	}
	res, state := inv.prepareAnswer(sdp)
	old := &dialog{agent: c.agent, auth: c.dialog.auth}
	_, old.flow = c.dialog.snapshot()
	release := c.agent.retainPeer(old.flow)
	c.dialog.update(func(s *DialogState) {
		state.TrunkHost = s.TrunkHost
		old.state, *s = *s, state
	})
	c.dialog.setFlow(tx.flow)
	c.agent.dialogs.remove(c.key, c)
	c.key = dialogKey{state.CallID, tx.tag}
	c.agent.dialogs.add(c.key, c)
	c.timer.restart(inv.session)
	if tx.send(res) {
		c.unacknowledged.start(tx, res, inv.Offer == nil)
	} else { // a CANCEL has crossed the answer, and the media has moved already
		c.finish(End{Remote: true, Cause: causeNormalClearing}, false)
		err = ErrCanceled
	}
	c.agent.spawn(func() {
		defer release()
		_, _ = old.send(c.agent.ctx, "BYE", func(*sipmsg.Message) {})
	})
	return err
}
