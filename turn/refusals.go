package turn

import (
	"log/slog"
	"net/netip"
	"strings"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/sotto-edge/sotto/internal/net/ratelimit"
)

// Reasons in the log of refusals, in addition to the reason phrases of error responses.
const (
	reasonIncomplete    = "incomplete credentials"
	reasonUnknownUser   = "unknown user"
	reasonExpired       = "expired credentials"
	reasonWrongPassword = "wrong password or shared secret"
	reasonSourceDenied  = "client is in deny_sources"
	reasonDraining      = "the server is draining"
	reasonUserQuota     = "user has reached user_allocations; raise it if clients share a user name"
	reasonRequestRate   = "too many requests"
	reasonConnections   = "too many connections"
	reasonHandshake     = "handshake failed"
	reasonPeerDenied    = "peer is in deny_peers or is not unicast"
	reasonPeerClosed    = "peer is private or local, and is not in allow_peers"
	reasonPortClosed    = "peer's port is not in allow_peers, or deny_peers overrides it"
	reasonNotMedia      = "a meeting's credentials reach only media ports"
	reasonBandwidth     = "bandwidth limit exceeded"
)

// Limits of the log. Each reason has its own, because browsers routinely ask for private peers, and
// those lines must not displace others.
const (
	reasonInterval, reasonBurst = 10 * time.Second, 20
	sourceInterval, sourceBurst = time.Minute, 5
	maxLoggedSources            = 256 // more than a reason's limit lets be active
	maxLoggedText               = 96  // bytes
)

// refusal is one line of the log. Only the reason is required, and it never contains a client's text.
type refusal struct {
	reason string
	realm  string
	user   string
	peer   netip.AddrPort // the port is 0 for a permission
	err    error
}

// refusalLog logs refusals at a limited rate.
type refusalLog struct {
	log *slog.Logger

	mu     sync.Mutex
	limits map[string]*refusalLimit // by reason
}

type refusalLimit struct {
	total      *rate.Limiter
	sources    *ratelimit.Keyed[netip.Prefix, rate.Limiter]
	suppressed uint64 // since the last line
}

// record logs a refusal. It does not allocate for one that is over the limit.
func (l *refusalLog) record(from *source, r refusal) {
	suppressed, ok := l.admitLine(r.reason, from.client.Addr())
	if !ok {
		return
	}
	attrs := []any{"reason", r.reason, "client", from.client, "over", string(from.transport)}
	if r.realm != "" {
		attrs = append(attrs, "realm", r.realm)
	}
	if r.user != "" {
		attrs = append(attrs, "user", truncateText(r.user))
	}
	if r.peer.Port() != 0 {
		attrs = append(attrs, "peer", r.peer)
	} else if r.peer.IsValid() {
		attrs = append(attrs, "peer", r.peer.Addr())
	}
	if r.err != nil {
		attrs = append(attrs, "err", truncateText(r.err.Error()))
	}
	if suppressed > 0 {
		attrs = append(attrs, "suppressed", suppressed)
	}
	l.log.Info("TURN request refused", attrs...)
}

func (l *refusalLog) admitLine(reason string, client netip.Addr) (suppressed uint64, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	limit, now := l.limits[reason], time.Now()
	if limit == nil {
		limit = &refusalLimit{
			total:   rate.NewLimiter(rate.Every(reasonInterval), reasonBurst),
			sources: ratelimit.NewBuckets[netip.Prefix](maxLoggedSources, rate.Every(sourceInterval), sourceBurst),
		}
		l.limits[reason] = limit
	}
	if limit.total.TokensAt(now) >= 1 {
		if bucket := limit.sources.Get(ratelimit.SourceOfAddr(client), now); bucket != nil && bucket.AllowN(now, 1) {
			suppressed, limit.suppressed = limit.suppressed, 0
			return suppressed, limit.total.AllowN(now, 1)
		}
	}
	limit.suppressed++
	return 0, false
}

// truncateText bounds text that a client has chosen. The log's handler quotes and escapes it.
func truncateText(text string) string {
	if len(text) <= maxLoggedText {
		return text
	}
	return strings.ToValidUTF8(text[:maxLoggedText], "") + "..."
}

// logErrorResponse logs the error response to an authenticated request.
func (s *Server) logErrorResponse(r *request, code int) {
	if code == codeForbidden && len(r.peers) > 0 {
		return // checkPeers has logged the peer
	}
	line := refusal{reason: strings.ToLower(reasons[code]), realm: r.realm.name, user: r.user}
	switch {
	case code == codeQuotaReached && s.table.isUserFull(r.realm, r.user):
		line.reason = reasonUserQuota
	case code == codeInsufficient && r.method == methodAllocate && s.IsDraining():
		line.reason = reasonDraining
	case code == codeInsufficient && r.method == methodAllocate:
		line.reason = "no relay port is available"
	case line.reason == "" && r.method == methodConnect:
		line.reason = "connection to the peer failed"
	case line.reason == "":
		line.reason = "request failed"
	}
	if len(r.peers) > 0 {
		line.peer = r.peers[0]
	}
	s.refusals.record(&r.source, line)
}

// logForbiddenPeer logs a peer that the policy refuses.
func (a *allocation) logForbiddenPeer(peer netip.AddrPort) {
	reason := reasonPeerClosed
	switch {
	case a.rel.mediaOnly && !a.user.realm.getPeers().Denied(peer.Addr()):
		reason = reasonNotMedia
	case a.server.network.permitsAddress(a.user.realm, peer.Addr()):
		reason = reasonPortClosed
	case a.user.realm.getPeers().Denied(peer.Addr()):
		reason = reasonPeerDenied
	}
	a.server.refusals.record(a.at(), refusal{reason: reason, realm: a.user.realm.name, user: a.user.name, peer: peer})
}
