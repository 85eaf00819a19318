package gateway

import (
	"cmp"
	"context"
	"errors"

	"github.com/sotto-edge/sotto/feature/sip/rtpleg"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/feature/sip/ua"
)

// pickup lets an INVITE with Replaces answer an outgoing call that is still ringing (RFC 3891 §3).
type pickup struct {
	callID string
	party  party
	cancel context.CancelCauseFunc // of the outgoing INVITE
	done   chan struct{}           // closed once that INVITE or the replacing one has an outcome
}

// pickedUp is the cause with which a pickup cancels the outgoing INVITE.
type pickedUp struct {
	in    *incoming
	party party
}

func (*pickedUp) Error() string { return "picked up" }
func (*pickedUp) Unwrap() error { return ua.ErrAnsweredElsewhere }

func (out *outgoing) dialOrAwaitPickup(ctx context.Context, options ua.DialOptions) (*ua.Call, error) {
	p := &pickup{callID: options.CallID, party: out.party, done: make(chan struct{})}
	ctx, p.cancel = context.WithCancelCause(ctx)
	defer p.cancel(nil)
	defer close(p.done)
	out.pair.pickup.Store(p)
	defer out.pair.pickup.Store(nil)
	dialog, err := out.g.agent.Dial(ctx, options)
	if picked, ok := errors.AsType[*pickedUp](context.Cause(ctx)); ok && err != nil {
		return picked.answerInvite(out.call)
	}
	return dialog, err
}

// serveInvite accepts the called trunk or address, the called account, or another account of its user.
func (p *pickup) serveInvite(in *incoming) {
	callee := p.party
	if callee.account == "" {
		if !in.authorizeReplacement(callee) {
			return
		}
	} else {
		username, ok := in.Authenticate(in.g.lookUpAccount)
		if !ok {
			return
		}
		account, _ := in.settings.Account(username)
		if username != callee.account && (account.User == "" || account.User != callee.user) {
			in.refuseUnrecorded(rejectionForeignCall)
			return
		}
		callee.account, callee.name, callee.srtp = username, cmp.Or(account.DisplayName, username), rtpleg.SRTPOptional
		if account.SRTP == store.SRTPRequired {
			callee.srtp = rtpleg.SRTPRequired
		}
	}
	// An unusable offer must leave the early dialog as it is.
	trial := in.g.newCall(store.CDR{})
	trial.party = callee
	err := in.prepareMedia(trial, true)
	if trial.closeMedia(); err != nil {
		in.refuseUnrecorded(rejectionOfMedia(err))
		return
	}
	p.cancel(&pickedUp{in, callee})
	<-p.done
	in.Reject(ua.Rejection{Status: 603, Text: "the replaced call is no longer ringing"}) // unless it has been answered
}

// answerInvite makes the replacing dialog that of the outgoing call.
func (p *pickedUp) answerInvite(c *call) (*ua.Call, error) {
	if p.party.account != c.party.account {
		p.party.followAccount(c)
	}
	c.party = p.party
	c.updateRecord(func(r *store.CDR) { r.CallID, r.Account = p.in.CallID, p.party.account })
	c.recordPeer(p.in.Peer)
	if err := p.in.prepareMedia(c, false); err != nil {
		return nil, err
	}
	p.in.Auth = c.party.findCredentials(store.Outbound)
	return p.in.Answer(c.media)
}
