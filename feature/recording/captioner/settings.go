package captioner

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/client/connectorauth"
	"github.com/sotto-edge/sotto/client/kms"
	"github.com/sotto-edge/sotto/feature/recording/speech"
	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/servicesettings"
)

const (
	pollInterval = 3 * time.Second
	fetchTimeout = 3 * time.Second
	// consentLifetime is how long the connector works without an answer of the KMS. It bounds the time for
	// which the appliance, which relays the channel, can hide a withdrawal.
	consentLifetime = 5 * time.Minute
)

var languageTag = lazyregexp.New(`^[a-z]{2,3}(-[a-z0-9]{1,8}){0,3}$`)

// Schema describes the settings that officers approve.
var Schema = servicesettings.Schema{
	Service: "captions", Type: keyring.Captions,
	Fields: []servicesettings.Field{
		{Name: "url", Kind: servicesettings.URL, Required: true},
		{Name: "model", Kind: servicesettings.Text, Default: "whisper-1"},
		{Name: "languages", Kind: servicesettings.Text, Default: "en"},
		{Name: "api-key", Kind: servicesettings.Secret},
		{Name: "max-meetings", Kind: servicesettings.Number, Default: "4", Min: 1, Max: 1000},
		{Name: "roots", Kind: servicesettings.Roots},
		{Name: servicesettings.AllowHTTP, Kind: servicesettings.Flag},
	},
	Validate: func(v servicesettings.Values) error {
		if tags := listLanguages(v); len(tags) == 0 || slices.ContainsFunc(tags, func(tag string) bool { return !languageTag().MatchString(tag) }) {
			return errors.New("languages must be tags such as en,ja, or auto")
		}
		return nil
	},
}

func listLanguages(v servicesettings.Values) (tags []string) {
	for tag := range strings.FieldsSeq(strings.ToLower(strings.ReplaceAll(v["languages"], ",", " "))) {
		if tag == "auto" {
			tag = speech.Undetermined
		}
		if !slices.Contains(tags, tag) {
			tags = append(tags, tag)
		}
	}
	return tags
}

// approval is the last answer of the KMS.
type approval struct {
	askedAt  time.Time
	endpoint *endpoint // nil without consent or without settings
	problem  string    // why there is none despite consent
}

// settingsWatcher follows the consent and the approved settings.
type settingsWatcher struct {
	account  *connectorauth.Account
	counters *counters
	log      *slog.Logger
	requests chan chan struct{} // each is closed after a refresh
	last     atomic.Pointer[approval]

	kms *kms.Client // owned by run; nil while disconnected
}

func (w *settingsWatcher) getApproval() approval {
	switch a := w.last.Load(); {
	case a == nil:
		return approval{}
	case a.endpoint != nil && time.Since(a.askedAt) > consentLifetime:
		return approval{problem: "the KMS does not confirm the consent to captions"}
	default:
		return *a
	}
}

// getEndpoint returns where audio may be sent, or nil.
func (w *settingsWatcher) getEndpoint() *endpoint { return w.getApproval().endpoint }

// awaitRefresh asks the KMS now, and waits at most for a timeout.
func (w *settingsWatcher) awaitRefresh(ctx context.Context, timeout time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for done, requests := make(chan struct{}), w.requests; ; requests = nil {
		select {
		case requests <- done:
		case <-done:
			return
		case <-ctx.Done():
			return
		}
	}
}

// run polls only for an approved account, because the KMS audits each refusal.
func (w *settingsWatcher) run(ctx context.Context) {
	defer w.disconnect()
	for poll := time.Tick(pollInterval); ; {
		select {
		case <-poll:
			w.refreshApproval(ctx)
		case done := <-w.requests:
			if w.account.LastCertificate() == nil {
				_, _ = w.account.Certify(ctx) // the account logs why not
			}
			w.refreshApproval(ctx)
			close(done)
		case <-ctx.Done():
			return
		}
	}
}

func (w *settingsWatcher) refreshApproval(ctx context.Context) {
	if w.account.LastCertificate() == nil {
		w.last.Store(nil)
		w.disconnect()
		return
	}
	next := approval{askedAt: time.Now(), endpoint: w.getEndpoint()}
	switch values, err := w.fetchSettings(ctx); {
	case err != nil:
		if w.disconnect(); errors.Is(err, servicesettings.ErrNoConsent) {
			w.last.Store(nil)
		}
		if _, err := w.account.Certify(ctx); err != nil { // which tells a refusal from an outage
			w.last.Store(nil)
		}
		return
	case values == nil:
		next.endpoint, next.problem = nil, "no recognizer has been approved"
	case next.endpoint == nil || !maps.Equal(values, next.endpoint.settings):
		if next.endpoint, err = newEndpoint(values, w.counters, w.log); err != nil {
			next.problem = err.Error()
		}
	}
	w.last.Store(&next)
}

func (w *settingsWatcher) fetchSettings(ctx context.Context) (_ servicesettings.Values, err error) {
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	if w.kms == nil {
		if w.kms, err = w.account.OpenClient(ctx); err != nil {
			return nil, err
		}
	}
	return servicesettings.Fetch(ctx, w.kms)
}

func (w *settingsWatcher) disconnect() {
	if w.kms != nil {
		_ = w.kms.Close() // nothing is pending
		w.kms = nil
	}
}
