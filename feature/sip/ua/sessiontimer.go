package ua

import (
	"cmp"
	"strings"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/sipmsg"
)

// sessionTerms is the result of a session timer negotiation (RFC 4028).
type sessionTerms struct {
	interval      time.Duration
	peerRefreshes bool
	peerSupports  bool
}

// negotiateSession applies RFC 4028 §9 to an INVITE or UPDATE. It responds with 422 and reports
// false if the interval is too short.
func negotiateSession(tx *serverTx) (sessionTerms, bool) {
	m, cfg := tx.req, &tx.agent.cfg
	terms := sessionTerms{
		interval:     max(cfg.SessionExpires, parseSeconds(m.Get("Min-SE"))),
		peerSupports: m.Contains("Supported", "timer") || m.Contains("Require", "timer"),
	}
	value, params := sipmsg.CutParams(m.Get("Session-Expires"))
	if requested := parseSeconds(value); requested > 0 {
		if requested < cfg.MinSessionExpires && terms.peerSupports {
			tx.refuse(422, "session interval too small", newField("Min-SE", formatSeconds(cfg.MinSessionExpires)))
			return terms, false
		}
		terms.interval = min(terms.interval, max(requested, cfg.MinSessionExpires))
		// A peer that asked for no timer is not relied on to refresh.
		terms.peerRefreshes = terms.peerSupports && !strings.EqualFold(params.Get("refresher"), "uas")
	}
	return terms, true
}

func (t sessionTerms) addToResponse(res *sipmsg.Message) {
	refresher := "uas"
	if t.peerRefreshes {
		refresher = "uac"
	}
	res.Add("Session-Expires", formatSeconds(t.interval)+";refresher="+refresher)
	if t.peerSupports {
		res.Add("Require", "timer")
	}
}

// sessionTimer refreshes a call, or ends it when the peer's refresh is overdue (RFC 4028 §10). The
// agent refreshes calls with peers that do not support the extension, to notice when they vanish.
type sessionTimer struct {
	call *Call

	mu      sync.Mutex
	terms   sessionTerms
	minimum time.Duration // the largest Min-SE of a 422 response
	timer   *time.Timer
}

func (t *sessionTimer) restart(terms sessionTerms) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.timer != nil {
		t.timer.Stop()
	}
	t.terms = terms
	switch c := t.call; {
	case c.ctx.Err() != nil:
	case terms.peerRefreshes:
		t.timer = time.AfterFunc(terms.interval-min(32*time.Second, terms.interval/3), func() {
			c.finish(End{Cause: causeTimerExpired, Text: "session expired"}, true)
		})
	default:
		t.timer = time.AfterFunc(terms.interval/2, func() { c.agent.spawn(t.refresh) })
	}
}

func (t *sessionTimer) stop() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.timer != nil {
		t.timer.Stop()
	}
}

// requestedInterval returns the Session-Expires of the next request. The caller holds mu.
func (t *sessionTimer) requestedInterval() time.Duration {
	return max(cmp.Or(t.terms.interval, t.call.agent.cfg.SessionExpires), t.minimum)
}

func (t *sessionTimer) addToRequest(req *sipmsg.Message) {
	t.mu.Lock()
	defer t.mu.Unlock()
	value := formatSeconds(t.requestedInterval())
	if t.terms.peerRefreshes {
		value += ";refresher=uas"
	} else if t.terms.interval > 0 {
		value += ";refresher=uac"
	}
	req.Add("Session-Expires", value)
	req.Add("Min-SE", formatSeconds(max(t.minimum, t.call.agent.cfg.MinSessionExpires)))
}

// readResponse applies RFC 4028 §7.2 to a 2xx response.
func (t *sessionTimer) readResponse(res *sipmsg.Message) sessionTerms {
	t.mu.Lock()
	defer t.mu.Unlock()
	value, params := sipmsg.CutParams(res.Get("Session-Expires"))
	if granted := parseSeconds(value); granted > 0 {
		return sessionTerms{
			interval:      max(granted, t.call.agent.cfg.MinSessionExpires),
			peerRefreshes: strings.EqualFold(params.Get("refresher"), "uas"),
		}
	}
	return sessionTerms{interval: t.requestedInterval()}
}

// raiseInterval reports whether err is a 422 response that a longer interval satisfies.
func (t *sessionTimer) raiseInterval(err error) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	minimum := responseSeconds(err, "Min-SE")
	if statusOf(err) != 422 || minimum <= t.requestedInterval() {
		return false
	}
	t.minimum = minimum
	return true
}

// refresh prefers UPDATE, which needs no offer, and falls back to re-INVITE.
func (t *sessionTimer) refresh() {
	c := t.call
	if c.State().AllowsUpdate {
		err := t.sendUpdate(c.ctx)
		if err == nil {
			return
		}
		c.endIfGone(err)
	}
	if c.offers.sendReinvite() != nil {
		// Unless the call has ended, the peer refused the offer but still has the dialog.
		t.mu.Lock()
		terms := t.terms
		t.mu.Unlock()
		t.restart(terms)
	}
}
