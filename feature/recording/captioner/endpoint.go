package captioner

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/feature/recording/speech"
	"github.com/sotto-edge/sotto/kms/servicesettings"
)

// How long a recognizer may be unused before it is tested with silence.
const (
	probeInterval        = 5 * time.Minute
	failingProbeInterval = 5 * time.Second
)

// endpoint is the recognizer of one version of the settings, and its health.
type endpoint struct {
	settings   servicesettings.Values
	languages  []string // not empty
	recognizer *speech.Recognizer
	counters   *counters
	log        *slog.Logger

	mu       sync.Mutex
	failure  error  // of the last request
	language string // likewise
	usedAt   time.Time
}

func newEndpoint(settings servicesettings.Values, counters *counters, log *slog.Logger) (*endpoint, error) {
	if err := Schema.Validate(settings); err != nil {
		return nil, err
	}
	trust, err := settings.TLSConfig("roots")
	if err != nil {
		return nil, err
	}
	recognizer, err := speech.NewRecognizer(speech.Config{URL: settings["url"], Model: settings["model"], APIKey: settings["api-key"], TLS: trust})
	if err != nil {
		return nil, err
	}
	languages := listLanguages(settings)
	return &endpoint{settings: settings, languages: languages, language: languages[0], recognizer: recognizer, counters: counters, log: log}, nil
}

func (e *endpoint) transcribe(ctx context.Context, pcm []int16, language string) (string, error) {
	text, err := e.recognizer.Transcribe(ctx, pcm, language)
	if ctx.Err() != nil {
		return "", ctx.Err()
	}
	e.counters.requests.Add(1)
	if err != nil {
		e.counters.failures.Add(1)
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if err != nil && e.failure == nil {
		e.log.Warn("recognizer failing", "err", err)
	} else if err == nil && e.failure != nil {
		e.log.Info("recognizer answering again")
	}
	e.failure, e.language, e.usedAt = err, language, time.Now()
	return text, err
}

func (e *endpoint) getFailure() error {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.failure
}

// probeIfIdle lets an operator learn of a failure, or of its end, before anyone speaks.
func (e *endpoint) probeIfIdle(ctx context.Context) {
	e.mu.Lock()
	idle, failing, language := time.Since(e.usedAt), e.failure != nil, e.language
	e.mu.Unlock()
	if idle > probeInterval || failing && idle > failingProbeInterval {
		_, _ = e.transcribe(ctx, nil, language) // it records the result
	}
}
