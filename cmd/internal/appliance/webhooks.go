package appliance

import (
	"log/slog"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/datadir"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/webhook"
	"github.com/sotto-edge/sotto/internal/obs"
	"github.com/sotto-edge/sotto/internal/token"
	"github.com/sotto-edge/sotto/signaling"
)

// newWebhooks returns the webhook sender, or nil if no URL is configured. The signing secret is
// kept in a file, from which the operator copies it to the receivers.
func newWebhooks(cfg config.Webhooks, dir string, successor bool, log *slog.Logger, metrics *obs.Metrics) (*webhook.Sender, error) {
	if len(cfg.URLs) == 0 {
		return nil, nil
	}
	text, err := token.LoadLine(datadir.WebhookSecret(dir), func() string { return webhook.NewSecret(token.NewSeed().Key()) })
	if err != nil {
		return nil, err
	}
	secret, err := webhook.ParseSecret(text)
	if err != nil {
		return nil, err
	}
	s, err := webhook.New(webhook.Config{URLs: cfg.URLs, Secret: secret}, log)
	if err != nil {
		return nil, err
	}
	// A crash ends all meetings without an event; receivers learn of it from the next start. An upgrade
	// ends none.
	if !successor {
		if err := s.Send("server.started", time.Now(), struct{}{}); err != nil {
			return nil, err
		}
	}
	obs.Expose(metrics, "sotto_webhooks", func() (webhook.Stats, error) { return s.Stats(), nil })
	return s, nil
}

// webhookListener turns meeting events into webhooks.
type webhookListener struct {
	sender *webhook.Sender
	log    *slog.Logger
}

// eventNames are the event types of webhooks and of the activity log.
var eventNames = map[signaling.LifeEventType]string{
	signaling.MeetingStarted: "meeting.started", signaling.MeetingEnded: "meeting.ended",
	signaling.ParticipantJoined: "participant.joined", signaling.ParticipantLeft: "participant.left",
	signaling.RecordingStarted: "recording.started", signaling.RecordingEnded: "recording.ended",
}

type webhookData struct {
	Room        string              `json:"room"`
	Participant *webhookParticipant `json:"participant,omitempty"`
	Reason      string              `json:"reason,omitempty"`
	Seconds     int                 `json:"seconds,omitempty"`
}

type webhookParticipant struct {
	ID       string `json:"id"`
	Name     string `json:"name"`
	Role     string `json:"role"`
	Domain   string `json:"domain,omitempty"`
	Metadata string `json:"metadata,omitempty"`
}

// Witness implements signaling.Witness.
func (w webhookListener) Witness(e signaling.LifeEvent) {
	kind, ok := eventNames[e.Type]
	if !ok {
		return
	}
	data := webhookData{Room: e.Room, Reason: e.Why, Seconds: int(e.For.Seconds())}
	if p := e.Who; p.ID != "" {
		data.Participant = &webhookParticipant{ID: p.ID, Name: p.Name, Role: string(p.Role), Domain: p.Domain, Metadata: p.Metadata}
	}
	if err := w.sender.Send(kind, e.At, data); err != nil {
		w.log.Error("webhook not sent", "err", err)
	}
}
