package content

import (
	"errors"
	"testing"

	"github.com/sotto-edge/sotto/internal/system/run"
)

func TestStateQuotesOnlyStartupErrors(t *testing.T) {
	r := serviceRunner{Definition: Definition{Name: "preview", New: func(Env) (Service, error) {
		return Service{}, errors.New("preview: install poppler-utils")
	}}}
	if got := r.describeFailure(r.startService(t.Context())); got != "failed: install poppler-utils" {
		t.Errorf("at the start: %q", got)
	}
	r.group = run.NewGroup(t.Context())
	if got := r.describeFailure(errors.New("plaintext")); got != "failed: see the log" {
		t.Errorf("after the start: %q", got)
	}
}
