// Package appwebhook stores the webhook that an application registers for its rooms, and delivers to it.
//
// Create a [Registry] with [New], pass it to the outbox, and call [Registry.Attach] before serving.
//
// Guarantees:
//   - Every request passes the egress guard.
//   - A webhook is a grant that derives from an API key, and gets no event once that grant has ended.
//   - The signing secret derives from the appliance's seed, so no database holds it.
package appwebhook

import (
	"context"
	"crypto/sha256"
	"errors"
	"log/slog"
	"net/url"
	"time"

	"github.com/sotto-edge/sotto/control/component"
	"github.com/sotto-edge/sotto/control/outbox"
	"github.com/sotto-edge/sotto/control/webhook"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/net/egress"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/apptoken"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// recordPrefix precedes the application's name in the shared state.
const recordPrefix = "webhooks/application/"

// record is the stored form of a webhook. It is zero if the application has none.
type record struct {
	URL   string `json:"url"`
	KeyID string `json:"key"` // of the key that registered it
	Grant string `json:"grant"`
}

func readRecord(tx *store.Tx, application string) (r record, err error) {
	_, err = sharedstate.Get(tx, recordPrefix+application, time.Now(), &r)
	return r, err
}

// Config configures a Registry.
type Config struct {
	Store    *store.Store   // has sharedstate.Domain and outbox.Domain
	Database *store.Monitor // of the store
	Shared   bool           // other nodes use the store
	Guard    egress.Guard
	Signer   *token.Signer
	Log      *slog.Logger
	Metrics  *obs.Metrics
}

// Registry has the webhooks of all applications. It implements outbox.Subscribers.
type Registry struct {
	*outbox.Dispatcher
	cfg    Config
	grants grant.Authority
}

// New returns a Registry, which only queues events until Attach.
func New(cfg Config) *Registry {
	r := &Registry{cfg: cfg}
	r.Dispatcher = outbox.NewDispatcher(outbox.DispatcherConfig{
		Prefix: "application:", Store: cfg.Store, Shared: cfg.Shared, Transport: cfg.Guard.NewTransport(), Resolve: r.resolveEndpoint, Log: cfg.Log,
	})
	obs.Expose(cfg.Metrics, "sotto_application_webhooks", func() (webhook.Stats, error) { return r.Stats(), nil })
	return r
}

// Attach sets the grants, and returns the task that delivers.
func (r *Registry) Attach(grants grant.Authority) (parts component.Parts) {
	r.grants = grants
	parts.AddTask("application webhooks", r.Run)
	return parts
}

// ListEndpoints implements outbox.Subscribers. A subscriber is an application's name.
func (r *Registry) ListEndpoints(tx *store.Tx, application string) ([]string, error) {
	if application == outbox.AllSubscribers {
		return sharedstate.ListPermanent(tx, recordPrefix)
	}
	if stored, err := readRecord(tx, application); err != nil || stored.URL == "" {
		return nil, err
	}
	return []string{application}, nil
}

// deriveSecret hashes a signature that is never disclosed, as apptoken.Keys.DeriveSecret does.
func (r *Registry) deriveSecret(stored record) string {
	return webhook.NewSecret(sha256.Sum256([]byte(r.cfg.Signer.SignDocument("aw1", []byte(stored.KeyID+" "+stored.URL)))))
}

// loadValid returns the zero record if the application's webhook has ended.
func (r *Registry) loadValid(ctx context.Context, application string) (stored record, err error) {
	err = r.cfg.Database.View(ctx, func(tx *store.Tx) (err error) {
		stored, err = readRecord(tx, application)
		return err
	})
	if err != nil || stored.URL == "" || r.grants.Check(ctx, grant.Lineage{Grant: stored.Grant}) != nil {
		return record{}, err
	}
	return stored, nil
}

func (r *Registry) resolveEndpoint(ctx context.Context, application string) (outbox.Endpoint, error) {
	stored, err := r.loadValid(ctx, application)
	if err != nil {
		return outbox.Endpoint{}, err
	}
	if stored.URL == "" {
		return outbox.Endpoint{}, outbox.ErrNoEndpoint
	}
	secret, err := webhook.ParseSecret(r.deriveSecret(stored))
	return outbox.Endpoint{URL: stored.URL, Secrets: []webhook.Secret{secret}}, err
}

// SetWebhook registers the webhook of a key's application, in place of any other. Queued events stay.
func (r *Registry) SetWebhook(ctx context.Context, keyID, target string) (wire.Webhook, error) {
	if err := r.cfg.Guard.CheckURL(target); err != nil {
		refusal := &wire.Error{Code: wire.BadRequest, Message: "field url: " + err.Error()}
		if errors.Is(err, egress.ErrRefused) {
			refusal.Hint = "the operator can allow other networks with messaging.egress_networks"
		}
		return wire.Webhook{}, refusal
	}
	key, _ := apptoken.ParseKeyID(keyID)
	next, err := r.loadValid(ctx, key.Application)
	if err == nil && (next.URL != target || next.KeyID != keyID) {
		parsed, _ := url.Parse(target) // the guard has parsed it
		caller := grant.Caller{Lineage: grant.Lineage{Grant: key.Grant}, Name: key.Application}
		var g grant.Grant
		g, err = r.grants.Record(ctx, caller, grant.Grant{Kind: grant.ApplicationWebhook, Subject: parsed.Host, Scope: key.Application})
		next = record{URL: target, KeyID: keyID, Grant: g.ID}
		if err == nil {
			err = r.replaceRecord(ctx, key.Application, next)
		}
	}
	var status outbox.Status
	if err == nil {
		err = r.cfg.Database.Update(ctx, func(tx *store.Tx) (err error) {
			if status, err = r.ReadStatus(tx, key.Application); err != nil || !status.Disabled {
				return err
			}
			status = outbox.Status{}
			return r.Remove(tx, key.Application)
		})
	}
	if err != nil {
		return wire.Webhook{}, r.reportFailure(err)
	}
	return wire.Webhook{URL: target, Secret: r.deriveSecret(next), Queued: status.Queued, LastError: status.LastError}, nil
}

// replaceRecord stores a record, or deletes the webhook for the zero one, and revokes the previous grant.
func (r *Registry) replaceRecord(ctx context.Context, application string, next record) error {
	var previous record
	err := r.cfg.Database.Update(ctx, func(tx *store.Tx) (err error) {
		if previous, err = readRecord(tx, application); err != nil {
			return err
		}
		if next.URL != "" {
			return sharedstate.Put(tx, recordPrefix+application, next, time.Time{})
		}
		if _, err := sharedstate.Delete(tx, recordPrefix+application); err != nil {
			return err
		}
		return r.Remove(tx, application)
	})
	if err == nil && previous.Grant != "" && previous != next {
		if err = r.grants.Revoke(ctx, previous.Grant); errors.Is(err, grant.ErrNotFound) {
			return nil
		}
	}
	return err
}

// GetWebhook describes the webhook of a key's application, without its secret.
func (r *Registry) GetWebhook(ctx context.Context, keyID string) (wire.Webhook, error) {
	key, _ := apptoken.ParseKeyID(keyID)
	stored, err := r.loadValid(ctx, key.Application)
	if err != nil {
		return wire.Webhook{}, r.reportFailure(err)
	}
	if stored.URL == "" {
		return wire.Webhook{}, &wire.Error{Code: wire.NotFound, Message: "the application has no webhook", Hint: "register one; a webhook ends with the key that registered it"}
	}
	var status outbox.Status
	err = r.cfg.Database.View(ctx, func(tx *store.Tx) (err error) {
		status, err = r.ReadStatus(tx, key.Application)
		return err
	})
	return wire.Webhook{URL: stored.URL, Queued: status.Queued, Disabled: status.Disabled, LastError: status.LastError}, r.reportFailure(err)
}

// DeleteWebhook deletes the webhook of a key's application, if it has one, and its queued events.
func (r *Registry) DeleteWebhook(ctx context.Context, keyID string) error {
	key, _ := apptoken.ParseKeyID(keyID)
	return r.reportFailure(r.replaceRecord(ctx, key.Application, record{}))
}

// reportFailure turns an outage into a refusal, and logs any other error, which the client does not see.
func (r *Registry) reportFailure(err error) error {
	if errors.Is(err, store.ErrUnavailable) {
		return signaling.ErrDatabaseUnavailable
	}
	if err != nil && !errors.Is(err, context.Canceled) {
		r.cfg.Log.Error("cannot access an application's webhook", "err", err)
	}
	return err
}
