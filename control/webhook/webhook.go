// Package webhook signs events for external services according to Standard Webhooks 1.0.0
// (https://www.standardwebhooks.com), so that its libraries can verify them.
//
// Read a secret with [ParseSecret], and call [Secret.Sign] for each request. A receiver calls
// [Secret.Verify].
package webhook

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/id"
	"github.com/sotto-edge/sotto/internal/net/egress"
	"github.com/sotto-edge/sotto/internal/redact"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// Config configures a Sender. Zero fields get the default in brackets.
//
// Deprecated: only [Sender] uses it.
type Config struct {
	URLs   []string
	Secret Secret

	Client   *http.Client  // [one that follows no redirect and waits 10 s]
	Patience time.Duration // with a receiver that does not take an event [1 h]
	Waiting  int           // most events that one receiver keeps waiting [1000]
	Farewell time.Duration // for what waits when the Sender is closed [2 s]
}

// Secret signs what is sent. It cannot be printed or marshalled.
type Secret struct {
	redact.Guard
	key *[]byte
}

const secretPrefix = "whsec_"

// NewSecret writes a key down as receivers need it.
func NewSecret(key [32]byte) string { return secretPrefix + base64.StdEncoding.EncodeToString(key[:]) }

// ParseSecret reads what NewSecret has written, or somebody else: 24 to 64 bytes.
func ParseSecret(text string) (Secret, error) {
	encoded, ok := strings.CutPrefix(strings.TrimSpace(text), secretPrefix)
	key, err := base64.StdEncoding.DecodeString(encoded)
	if !ok || err != nil || len(key) < 24 || len(key) > 64 {
		return Secret{}, errors.New("webhook: invalid secret: want whsec_ followed by 24 to 64 bytes in base64")
	}
	return Secret{key: &key}, nil
}

// sign returns the signature of a message (Standard Webhooks, Signature scheme).
func (s Secret) sign(id, timestamp string, body []byte) string {
	mac := hmac.New(sha256.New, *s.key)
	_, _ = fmt.Fprintf(mac, "%s.%s.%s", id, timestamp, body) // a hash takes everything
	return "v1," + base64.StdEncoding.EncodeToString(mac.Sum(nil))
}

// Sign returns one entry of the Webhook-Signature header for a message that is sent at a time.
func (s Secret) Sign(id string, at time.Time, body []byte) string {
	return s.sign(id, strconv.FormatInt(at.Unix(), 10), body)
}

// Verify checks the signature of a received request, and that its timestamp is within five minutes
// of the present. The body must be the bytes as they arrived.
func (s Secret) Verify(header http.Header, body []byte) error {
	if s.key == nil {
		return errors.New("webhook: the secret is not set")
	}
	timestamp := header.Get("Webhook-Timestamp")
	seconds, err := strconv.ParseInt(timestamp, 10, 64)
	if err != nil || time.Since(time.Unix(seconds, 0)).Abs() > 5*time.Minute {
		return errors.New("webhook: the timestamp is missing, or over five minutes from this machine's clock")
	}
	want := []byte(s.sign(header.Get("Webhook-Id"), timestamp, body))
	for signature := range strings.FieldsSeq(header.Get("Webhook-Signature")) {
		if hmac.Equal([]byte(signature), want) {
			return nil
		}
	}
	return errors.New("webhook: no signature matches the secret and the body")
}

// Stats are figures for operators, from the start on.
type Stats struct {
	Delivered int64 `metric:"delivered_total" help:"Webhook events delivered, counted once per receiver."`
	Failures  int64 `metric:"failures_total" help:"Failed webhook delivery attempts."`
	Refused   int64 `metric:"refused_total" help:"Webhook events that a receiver rejected with a status that is not retried."`
	GivenUp   int64 `metric:"given_up_total" help:"Webhook events dropped because a receiver was too slow or unreachable for too long."`
}

// Sender delivers events as signed POST requests. It is safe for concurrent use.
//
// Send never blocks. Each receiver gets the events in order, one at a time and at least once, provided
// that it responds within Config.Patience and no more than Config.Waiting events are queued. Dropped
// events are counted. At Close, pending events have Config.Farewell to be delivered.
//
// Deprecated: its queue is in memory, so a restart loses events, and the server does not use it.
// Queue events in durable storage, and sign them with [Secret.Sign].
type Sender struct {
	cfg       Config
	log       *slog.Logger
	receivers []*receiver
	ctx       context.Context // ends when Farewell is over
	cancel    context.CancelFunc
	work      sync.WaitGroup
	closing   sync.Once

	delivered, failures, refused, givenUp atomic.Int64
}

// receiver is one address with what it has not got yet.
type receiver struct {
	url  string
	next chan message
}

type message struct {
	id   string
	at   time.Time
	body []byte
}

// New returns a Sender, which the caller must close.
//
// Deprecated: see [Sender].
func New(cfg Config, log *slog.Logger) (*Sender, error) {
	if cfg.Secret.key == nil {
		return nil, errors.New("webhook: no secret configured")
	}
	if cfg.Client == nil {
		cfg.Client = &http.Client{
			Transport:     egress.NewTransport(nil),
			Timeout:       10 * time.Second,
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		}
	}
	if cfg.Patience == 0 {
		cfg.Patience = time.Hour
	}
	if cfg.Waiting == 0 {
		cfg.Waiting = 1000
	}
	if cfg.Farewell == 0 {
		cfg.Farewell = 2 * time.Second
	}
	s := &Sender{cfg: cfg, log: log}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	for _, u := range cfg.URLs {
		r := &receiver{url: u, next: make(chan message, cfg.Waiting)}
		s.receivers = append(s.receivers, r)
		s.work.Go(func() { s.serve(r) })
	}
	return s, nil
}

// Send tells every receiver of an event by and by. Data is what its type makes of it in JSON. It must not be called after Close.
func (s *Sender) Send(kind string, at time.Time, data any) error {
	body, err := json.Marshal(struct {
		Type      string    `json:"type"`
		Timestamp time.Time `json:"timestamp"`
		Data      any       `json:"data"`
	}{kind, at.UTC(), data})
	if err != nil {
		return fmt.Errorf("webhook: %w", err)
	}
	m := message{id: id.New("msg_"), at: at, body: body}
	for _, r := range s.receivers {
		select {
		case r.next <- m:
		default:
			s.givenUp.Add(1)
		}
	}
	return nil
}

// Close sends what waits, for as long as Farewell, and returns when nothing runs any more. It may be called twice.
func (s *Sender) Close() {
	s.closing.Do(func() {
		for _, r := range s.receivers {
			close(r.next)
		}
		last := time.AfterFunc(s.cfg.Farewell, s.cancel)
		s.work.Wait()
		last.Stop()
		s.cancel()
	})
}

// Stats returns the figures of now.
func (s *Sender) Stats() Stats {
	return Stats{Delivered: s.delivered.Load(), Failures: s.failures.Load(), Refused: s.refused.Load(), GivenUp: s.givenUp.Load()}
}

// serve sends one receiver its events.
func (s *Sender) serve(r *receiver) {
	well := true
	for m := range r.next {
		err := s.deliver(r, m)
		if (err == nil) != well { // one line for each trouble, not for each event
			well = err == nil
			if well {
				s.log.Info("webhook: delivery resumed", slog.String("url", r.url))
			} else {
				s.log.Warn("webhook: delivery failed", slog.String("url", r.url), slog.Any("error", err))
			}
		}
	}
}

// deliver sends an event until the receiver has it, does not want it, or has had its time.
func (s *Sender) deliver(r *receiver, m message) error {
	again := run.Backoff{Shortest: time.Second, Longest: 5 * time.Minute, Steady: time.Hour}
	for {
		status, err := s.post(r, m)
		switch {
		case err == nil && status >= 200 && status < 300:
			s.delivered.Add(1)
			return nil
		case err == nil:
			err = fmt.Errorf("webhook: status %d", status)
		}
		s.failures.Add(1)
		if status >= 400 && status < 500 && status != http.StatusRequestTimeout && status != http.StatusTooManyRequests {
			s.refused.Add(1)
			return err
		}
		if time.Since(m.at) > s.cfg.Patience || !again.Wait(s.ctx, 0) {
			s.givenUp.Add(1)
			return err
		}
	}
}

func (s *Sender) post(r *receiver, m message) (int, error) {
	q, err := http.NewRequestWithContext(s.ctx, http.MethodPost, r.url, bytes.NewReader(m.body))
	if err != nil {
		return 0, err
	}
	now := strconv.FormatInt(time.Now().Unix(), 10)
	q.Header.Set("Content-Type", "application/json")
	q.Header.Set("User-Agent", "Sotto")
	q.Header.Set("Webhook-Id", m.id)
	q.Header.Set("Webhook-Timestamp", now)
	q.Header.Set("Webhook-Signature", s.cfg.Secret.sign(m.id, now, m.body))
	answer, err := s.cfg.Client.Do(q)
	if err != nil {
		return 0, err
	}
	defer func() { _ = answer.Body.Close() }()
	_, _ = io.Copy(io.Discard, io.LimitReader(answer.Body, 4<<10)) // so that the connection can be used again
	return answer.StatusCode, nil
}
