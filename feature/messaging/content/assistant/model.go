package assistant

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/internal/net/egress"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
	"github.com/sotto-edge/sotto/kms/servicesettings"
)

const (
	maxConcurrentRequests = 2
	maxResponseBytes      = 1 << 20
	busyRetryDelay        = 2 * time.Second
	maxBusyRetries        = 15
	probeInterval         = 15 * time.Second
)

// model is the client of an OpenAI-compatible chat completions API. It is safe for concurrent use.
type model struct {
	base          *url.URL
	name, apiKey  string
	contextTokens int
	timeout       time.Duration
	transport     *http.Transport // used without a client, so that no redirect is followed
	slots         *semaphore.Weighted
	log           *slog.Logger

	// The parameters that the server has refused, as those of reasoning models do.
	refusesMaxTokens, refusesTemperature atomic.Bool

	server *dependency.Tracker
}

func newModel(settings servicesettings.Values, dependencies *dependency.Set, log *slog.Logger) (*model, error) {
	trust, err := settings.TLSConfig("roots")
	if err != nil {
		return nil, err
	}
	base, err := url.Parse(settings["url"])
	if err != nil {
		return nil, err
	}
	if base.Path = strings.TrimRight(base.Path, "/"); base.Path == "" {
		base.Path = "/v1"
	}
	base.Path = strings.TrimSuffix(base.Path, "chat/completions")
	transport := egress.NewTransport(trust)
	transport.DisableKeepAlives = true // a POST is not repeated if the server has just closed an idle connection
	return &model{
		server: dependencies.Track(contentlink.DescribeServer(Name)),
		base:   base, name: settings["model"], apiKey: settings["api-key"], contextTokens: settings.Int("context-tokens"),
		timeout:   time.Duration(settings.Int("timeout-seconds")) * time.Second,
		transport: transport, slots: semaphore.NewWeighted(maxConcurrentRequests), log: log,
	}, nil
}

// completePrompt waits for its turn, and for a server that is busy or is loading its model.
func (m *model) completePrompt(ctx context.Context, prompt string, maxTokens int) (completion, error) {
	if err := m.slots.Acquire(ctx, 1); err != nil {
		return completion{}, err
	}
	defer m.slots.Release(1)
	for retries := 0; ; retries++ {
		answer, err := m.requestCompletion(ctx, prompt, maxTokens)
		if !errors.Is(err, errBusy) || retries == maxBusyRetries {
			return answer, err
		}
		run.Sleep(ctx, busyRetryDelay)
	}
}

// requestCompletion sends one user message, because some chat templates refuse a system message.
func (m *model) requestCompletion(ctx context.Context, prompt string, maxTokens int) (completion, error) {
	fields := map[string]any{"model": m.name, "messages": []map[string]string{{"role": "user", "content": prompt}}, "stream": false}
	if m.refusesMaxTokens.Load() {
		fields["max_completion_tokens"] = maxTokens
	} else {
		fields["max_tokens"] = maxTokens
	}
	if !m.refusesTemperature.Load() {
		fields["temperature"] = 0.2
	}
	request, err := json.Marshal(fields)
	if err != nil {
		return completion{}, err
	}
	status, body, err := m.sendRequest(ctx, http.MethodPost, "chat/completions", request)
	if err != nil {
		return completion{}, err
	}
	for name, refused := range map[string]*atomic.Bool{"max_tokens": &m.refusesMaxTokens, "temperature": &m.refusesTemperature} {
		if fields[name] != nil && refusesParameter(status, body, name) {
			refused.Store(true)
			return m.requestCompletion(ctx, prompt, maxTokens)
		}
	}
	return parseCompletion(status, body)
}

func (m *model) sendRequest(ctx context.Context, method, path string, body []byte) (status int, _ []byte, _ error) {
	ctx, cancel := context.WithTimeoutCause(ctx, m.timeout, errTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, method, m.base.JoinPath(path).String(), bytes.NewReader(body))
	if err != nil {
		return 0, nil, errUnreachable
	}
	request.Header.Set("Content-Type", "application/json")
	if m.apiKey != "" {
		request.Header.Set("Authorization", "Bearer "+m.apiKey)
	}
	response, err := m.transport.RoundTrip(request)
	if err == nil {
		defer response.Body.Close()
		if body, err = io.ReadAll(io.LimitReader(response.Body, maxResponseBytes)); err == nil {
			return response.StatusCode, body, nil
		}
	}
	if ctx.Err() != nil {
		return 0, nil, context.Cause(ctx)
	}
	if _, untrusted := errors.AsType[*tls.CertificateVerificationError](err); untrusted {
		return 0, nil, errCertificate
	}
	return 0, nil, errUnreachable // the cause can quote a malformed response
}

// monitorServer keeps the health finding current until the context ends. Only a completion tests the
// key and the model's name, but it also keeps the model loaded, so a healthy server gets none.
func (m *model) monitorServer(ctx context.Context) {
	for healthy := false; ; healthy = m.server.ReadStatus().Error == "" {
		if healthy {
			status, _, err := m.sendRequest(ctx, http.MethodGet, "models", nil)
			healthy = err == nil && status < http.StatusInternalServerError
		}
		if healthy {
			m.recordOutcome(ctx, nil)
		} else {
			_, err := m.requestCompletion(ctx, "Say OK.", 1)
			if errors.Is(err, errNoText) {
				err = nil
			}
			m.recordOutcome(ctx, err)
		}
		if !run.Sleep(ctx, probeInterval) {
			return
		}
	}
}

func (m *model) recordOutcome(ctx context.Context, err error) {
	if ctx.Err() != nil {
		return
	}
	before := m.server.ReadStatus().Error
	if m.server.Record(err); err != nil && m.server.ReadStatus().Error != before {
		m.log.Warn("language model request failed", "err", err)
	}
}
