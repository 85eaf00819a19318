package ua

import (
	"fmt"
	"net/netip"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/sipmsg"
)

const (
	challengeTimeout  = 5 * time.Second
	maxOpenChallenges = 1024
)

// challengeLog reports challenges that get no answer. That is the only sign of a phone that has no
// password or does not know the algorithm, and of a carrier that calls from an unlisted address.
type challengeLog struct {
	log *sampledLog

	mu   sync.Mutex
	open map[challengeKey]*time.Timer
}

type challengeKey struct {
	source netip.Addr
	user   string
}

func newChallengeKey(tx *serverTx) challengeKey {
	return challengeKey{tx.flow.Addr.Addr(), fmt.Sprintf("%.64s", sipmsg.Printable(tx.req.From.URI.User()))}
}

// observeResponse takes each final response to a request outside a dialog.
func (l *challengeLog) observeResponse(tx *serverTx, res *sipmsg.Message) {
	key := newChallengeKey(tx)
	l.mu.Lock()
	defer l.mu.Unlock()
	timer := l.open[key]
	switch {
	case res.Status != 401 && timer != nil:
		timer.Stop()
		delete(l.open, key)
	case res.Status == 401 && timer == nil && len(l.open) < maxOpenChallenges:
		challenge, _ := sipmsg.ParseDigest(res.Get("WWW-Authenticate"))
		reason := "the peer has no password for this realm, or is a trunk at an unlisted address"
		if Algorithm(challenge.Get("algorithm")) == SHA256 {
			reason = "the peer supports only MD5 (set allowMd5), has no password for this realm, or is a trunk at an unlisted address"
		}
		ctx, args := tx.agent.ctx, []any{
			"source", tx.flow.Addr, "method", res.Method, "user", key.user, "algorithm", challenge.Get("algorithm"),
			"call_id", limitText(tx.req.CallID), "reason", reason,
		}
		l.open[key] = time.AfterFunc(challengeTimeout, func() {
			l.mu.Lock()
			delete(l.open, key)
			l.mu.Unlock()
			if ctx.Err() == nil {
				l.log.write(logLevel, "SIP challenge not answered", args...)
			}
		})
	}
}
