package inbound

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/sotto-edge/sotto/client/messaging/envelope"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/slackformat"
	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/internal/net/ratelimit"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
)

const (
	requestTimeout = 30 * time.Second
	// The web client translates this exact text (web/src/pages/messages/incoming/notices.ts).
	refusalNotice = "⚠️ This webhook has exceeded its rate limit. Some of its messages may be late or missing."
)

var pathSyntax = lazyregexp.New(`^/hooks/([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})/([A-Za-z0-9_-]{26,64})/?$`)

// handler answers the requests of webhooks.
type handler struct {
	poster   poster
	limits   *limits
	outcomes *obs.Counters
	log      *slog.Logger
	warnings rate.Sometimes
}

func newHandler(p poster, cfg Config) *handler {
	outcomes := cfg.Metrics.Counters("sotto_inbound_requests_total", "Requests to incoming webhooks, by the body of the response.",
		"outcome", slices.Sorted(maps.Keys(statusOfOutcome))...)
	return &handler{poster: p, limits: newLimits(), outcomes: outcomes, log: cfg.Log, warnings: rate.Sometimes{Interval: 10 * time.Second}}
}

// ServeHTTP implements http.Handler.
func (h *handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	outcome := outcomeOK
	if r.URL.Path != "/readyz" {
		r.Body = http.MaxBytesReader(w, r.Body, slackformat.MaxBodyBytes)
		outcome = h.receiveWebhook(r)
		h.outcomes.Inc(outcome)
	} else if h.poster.account.checkReady() != nil {
		outcome = outcomeUnavailable
	}
	status := statusOfOutcome[outcome]
	switch outcome {
	case outcomeWrongMethod:
		w.Header().Set("Allow", http.MethodPost)
	case outcomeRateLimited:
		w.Header().Set("Retry-After", "1")
		if strings.HasPrefix(r.UserAgent(), "Alertmanager/") { // it repeats a request only after a 5xx
			status = http.StatusServiceUnavailable
		}
	case outcomeUnavailable:
		w.Header().Set("Retry-After", "5")
	}
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.WriteHeader(status)
	_, _ = io.WriteString(w, outcome) // the sender may have disconnected
}

func (h *handler) receiveWebhook(r *http.Request) (outcome string) {
	parts := pathSyntax().FindStringSubmatch(r.URL.Path)
	if parts == nil {
		return outcomeNoService
	} else if r.Method != http.MethodPost {
		return outcomeWrongMethod
	}
	c := credential{secret: parts[2]}
	c.space, _ = kmswire.ParseID(parts[1]) // it has matched
	url := hashCredential(c)
	ctx, cancel := context.WithTimeout(r.Context(), requestTimeout)
	defer cancel()
	if !h.limits.allowRequest(url, ratelimit.SourceOf(r.RemoteAddr), time.Now()) {
		h.reportRefusal(ctx, c, url)
		return outcomeRateLimited
	}
	var m slackformat.Message
	err := h.poster.postMessage(ctx, c, wire.SourceMessage{ID: rand.Text()}, sync.OnceValues(func() (_ envelope.Message, err error) {
		h.limits.markAccepted(url)
		budget.Release(ctx)
		m, err = parseBody(r)
		return envelope.Message{Text: m.Text, Username: m.Username}, err
	}))
	for i := 0; i < len(m.Continued) && err == nil; i++ {
		h.limits.chargeMessage(url, time.Now())
		err = h.postText(ctx, c, m.Continued[i], m.Username)
	}
	if outcome = classifyResult(err); outcome != outcomeOK && outcome != outcomeNoService {
		h.warnings.Do(func() { h.log.Warn("webhook not posted", "space", parts[1], "outcome", outcome, "err", err) })
	}
	return outcome
}

// reportRefusal tells the space that a request was refused, because its sender may not repeat it.
func (h *handler) reportRefusal(ctx context.Context, c credential, url urlDigest) {
	if h.limits.claimNotice(url, time.Now()) && h.postText(ctx, c, refusalNotice, "") == nil {
		h.limits.postponeNotice(url, time.Now())
	}
}

func (h *handler) postText(ctx context.Context, c credential, text, username string) error {
	return h.poster.postMessage(ctx, c, wire.SourceMessage{ID: rand.Text()}, func() (envelope.Message, error) {
		return envelope.Message{Text: text, Username: username}, nil
	})
}

func parseBody(r *http.Request) (slackformat.Message, error) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return slackformat.Message{}, errors.Join(slackformat.ErrInvalidPayload, err)
	}
	return slackformat.Parse(r.Header.Get("Content-Type"), body)
}
