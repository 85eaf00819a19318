package history

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"net/url"
	"time"

	"github.com/sotto-edge/sotto/control/activity"
	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/outbox"
	"github.com/sotto-edge/sotto/control/webhook"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
)

// sharedSession is everything that a partner learns of a participant. The console and
// docs/administer/meeting-history.md list its fields.
type sharedSession struct {
	Meeting   string `json:"meeting"`
	Session   string `json:"session"` // differs for each join
	Transport string `json:"transport,omitempty"`
	adminops.SessionQuality
}

// partner delivers quality data as webhooks. Its queue is named after the URL, so that data for one
// partner never reaches the next.
type partner struct {
	cfg   Config
	queue *outbox.Dispatcher
	// chosen is the name of the queue in use, or empty. Only discardWithdrawn uses it.
	chosen string
}

func newPartner(cfg Config) *partner {
	p := &partner{cfg: cfg}
	p.queue = outbox.NewDispatcher(outbox.DispatcherConfig{
		Prefix: "partner:", Store: cfg.Store, Transport: cfg.Egress.NewTransport(), Resolve: p.resolveEndpoint, Log: cfg.Log,
	})
	obs.Expose(cfg.Metrics, "sotto_history_partner", func() (webhook.Stats, error) { return p.queue.Stats(), nil })
	return p
}

func (p *partner) resolveEndpoint(_ context.Context, name string) (outbox.Endpoint, error) {
	settings := p.cfg.Settings()
	if !settings.ShareQuality || name != hashText(settings.PartnerURL) {
		return outbox.Endpoint{}, outbox.ErrNoEndpoint
	}
	secret, err := webhook.ParseSecret(settings.PartnerSecret)
	return outbox.Endpoint{URL: settings.PartnerURL, Secrets: []webhook.Secret{secret}}, err
}

// discardWithdrawn deletes the queue of a partner that is no longer chosen, and its failure state.
func (p *partner) discardWithdrawn(ctx context.Context) error {
	current := ""
	if settings := p.cfg.Settings(); settings.ShareQuality {
		current = hashText(settings.PartnerURL)
	}
	if p.chosen != "" && p.chosen != current {
		if err := p.cfg.Database.Update(ctx, func(tx *store.Tx) error { return p.queue.Remove(tx, p.chosen) }); err != nil {
			return err
		}
	}
	p.chosen = current
	return nil
}

func hashText(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:10])
}

func parseHost(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return ""
	}
	return u.Host
}

// export collects the participants that leave in one transaction into one webhook.
type export struct {
	partner  *partner
	settings config.History
	at       time.Time
	sessions []sharedSession
}

func (p *partner) beginExport(now time.Time) *export {
	return &export{partner: p, settings: p.cfg.Settings(), at: now}
}

// addParticipant skips the meetings of other organizations, which have not made the choice.
func (e *export) addParticipant(tx *store.Tx, organization, meeting, participant string) error {
	if !e.settings.ShareQuality || organization != "" && organization != e.partner.cfg.Organization {
		return nil
	}
	found, err := readParticipants(tx, listSegmentsOf, meeting, participant)
	for _, p := range found {
		session := sharedSession{Meeting: meeting, Session: hashText(meeting + p.ID), SessionQuality: p.SessionQuality}
		if len(p.Paths) > 0 {
			session.Transport = p.Paths[len(p.Paths)-1].Transport
		}
		e.sessions = append(e.sessions, session)
	}
	return err
}

func (e *export) enqueue(tx *store.Tx) error {
	if len(e.sessions) == 0 {
		return nil
	}
	return e.partner.queue.Enqueue(tx, hashText(e.settings.PartnerURL), "", "quality.reported", e.at, map[string]any{"sessions": e.sessions})
}

// announce audits the export and starts its delivery. Call it after the commit.
func (e *export) announce() {
	if len(e.sessions) > 0 {
		e.partner.cfg.Activity.Often(activity.Entry{Kind: activity.Admin, Event: "quality.shared", Object: parseHost(e.settings.PartnerURL)}, time.Hour)
		e.partner.queue.Wake()
	}
}

// GetSharing implements adminops.History.
func (h *History) GetSharing(ctx context.Context) (sharing adminops.QualitySharing, err error) {
	settings := h.cfg.Settings()
	if !settings.ShareQuality {
		return sharing, nil
	}
	err = h.cfg.Database.View(ctx, func(tx *store.Tx) error {
		status, err := h.partner.queue.ReadStatus(tx, hashText(settings.PartnerURL))
		sharing = adminops.QualitySharing{Enabled: true, Host: parseHost(settings.PartnerURL), Queued: status.Queued, LastError: status.LastError}
		return err
	})
	if refusal := h.cfg.Egress.CheckURL(settings.PartnerURL); refusal != nil {
		sharing.LastError = refusal.Error()
	}
	return sharing, err
}

// ListDependencies is the dependency.Source of the partner.
func (h *History) ListDependencies(ctx context.Context) ([]dependency.Status, error) {
	settings := h.cfg.Settings()
	if !settings.ShareQuality {
		return nil, nil
	}
	var status outbox.Status
	err := h.cfg.Database.View(ctx, func(tx *store.Tx) (err error) {
		status, err = h.partner.queue.ReadStatus(tx, hashText(settings.PartnerURL))
		return err
	})
	return []dependency.Status{status.Describe(dependency.Service{
		Name: "history.partner_url", Finding: dependency.Warning, Remedy: "notify the partner, or stop sharing quality data",
	})}, err
}
