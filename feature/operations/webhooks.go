package operations

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/outbox"
	"github.com/sotto-edge/sotto/control/webhook"
	"github.com/sotto-edge/sotto/feature/cluster/lifecycle"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// listWebhookEndpoints returns the receivers of both forms. The secret of webhooks.urls is kept in a
// file, from which the operator copies it to the receivers.
func listWebhookEndpoints(cfg config.Webhooks, dir string) (endpoints []outbox.Endpoint, err error) {
	configured := slices.Clone(cfg.Endpoints)
	for _, url := range slices.Compact(slices.Sorted(slices.Values(cfg.URLs))) {
		secret, err := token.LoadLine(datadir.WebhookSecret(dir), func() string { return webhook.NewSecret(token.NewSeed().Key()) })
		if err != nil {
			return nil, err
		}
		configured = append(configured, config.WebhookEndpoint{URL: url, Secrets: []string{secret}})
	}
	for _, c := range configured {
		e := outbox.Endpoint{Name: c.Name, URL: c.URL, Events: c.Events, Secrets: make([]webhook.Secret, len(c.Secrets))}
		for i, text := range c.Secrets {
			if e.Secrets[i], err = webhook.ParseSecret(text); err != nil {
				return nil, err
			}
		}
		endpoints = append(endpoints, e)
	}
	return endpoints, nil
}

// newWebhooks returns the webhook queue.
func newWebhooks(cfg EventsConfig, announceStart bool) (*outbox.Outbox, error) {
	endpoints, err := listWebhookEndpoints(cfg.Settings.Webhooks, cfg.DataDir)
	if err != nil {
		return nil, err
	}
	s := outbox.New(outbox.Config{Store: cfg.Store, Endpoints: endpoints, Subscribers: cfg.Applications, Log: cfg.Log})
	if s.HasEndpoints() {
		cfg.Dependencies.AddSource(s.ListDependencies)
		obs.Expose(cfg.Metrics, "sotto_webhooks", func() (webhook.Stats, error) { return s.Stats(), nil })
	}
	if announceStart {
		err = s.SendTo(outbox.AllSubscribers, "", outbox.ServerStarted, time.Now(), struct{}{}, nil)
	}
	return s, err
}

// webhookAdmin implements admin.Webhooks.
type webhookAdmin struct{ outbox *outbox.Outbox }

func (w webhookAdmin) ListWebhooks(ctx context.Context) (list []admin.Webhook, err error) {
	endpoints, err := w.outbox.List(ctx)
	for _, e := range endpoints {
		list = append(list, admin.Webhook{Name: e.ID, Host: e.Host, Disabled: e.Disabled, Queued: e.Queued, LastError: e.LastError})
	}
	return list, err
}

func (w webhookAdmin) EnableWebhook(ctx context.Context, name string) error {
	err := w.outbox.Enable(ctx, name)
	if errors.Is(err, outbox.ErrNoEndpoint) {
		return admin.ErrNotFound
	}
	return err
}

// webhookListener turns meeting events into webhooks.
type webhookListener struct {
	sender  *outbox.Outbox
	cluster *lifecycle.Reporter // nil on a single node
	log     *slog.Logger
}

// eventNames are the event types of webhooks and of the activity log.
var eventNames = map[signaling.LifeEventType]string{
	signaling.MeetingStarted: "meeting.started", signaling.MeetingEnded: "meeting.ended",
	signaling.ParticipantJoined: "participant.joined", signaling.ParticipantLeft: "participant.left", signaling.ParticipantWaiting: "participant.waiting",
	signaling.RecordingStarted: "recording.started", signaling.RecordingEnded: "recording.ended",
	signaling.CallRinging: "call.ringing", signaling.CallAnswered: "call.answered", signaling.CallEnded: "call.ended",
}

type webhookData struct {
	Room        string                `json:"room"`
	Participant *webhookParticipant   `json:"participant,omitempty"`
	Reason      string                `json:"reason,omitempty"`
	Seconds     int                   `json:"seconds,omitempty"`
	Call        *wire.ApplicationCall `json:"call,omitempty"`
}

type webhookParticipant struct {
	ID       string `json:"id"`
	Name     string `json:"name"`
	Role     string `json:"role"`
	Domain   string `json:"domain,omitempty"`
	Metadata string `json:"metadata,omitempty"`
	Subject  string `json:"subject,omitempty"`
}

// Witness implements signaling.Witness.
func (w webhookListener) Witness(e signaling.LifeEvent) {
	kind, ok := eventNames[e.Type]
	if !ok {
		return
	}
	switch {
	case w.cluster != nil && e.Type == signaling.MeetingStarted:
		w.cluster.ReportMeetingStart(e.Room, e.Application, e.At)
		return
	case w.cluster != nil && e.Type == signaling.MeetingEnded:
		w.cluster.ReportMeetingEnd(e.Room, e.Application, e.At)
		return
	}
	data := webhookData{Room: e.Room, Reason: e.Why, Seconds: int(e.For.Seconds()), Call: e.Call}
	if p := e.Who; p.ID != "" {
		data.Participant = &webhookParticipant{ID: p.ID, Name: p.Name, Role: string(p.Role), Domain: p.Domain, Metadata: p.Metadata, Subject: p.Subject}
	}
	if err := w.sender.SendTo(e.Application, e.Room, kind, e.At, data, nil); err != nil {
		w.log.Error("webhook not sent", "err", err)
	}
}
