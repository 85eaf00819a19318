package push

import (
	"context"
	"crypto/ecdh"
	"embed"
	"encoding/base64"
	"net/http"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/api"
	"github.com/sotto-edge/sotto/internal/net/egress"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

//go:embed migrations
var migrations embed.FS

// Domain holds the table of this package.
var Domain = store.NewDomain("messaging_push", migrations)

const (
	// maxDevices is the number of subscriptions of an account. A further one replaces the oldest.
	maxDevices = 20
	// subscriptionLifetime ends the subscription of a device whose sign-out the appliance has missed.
	subscriptionLifetime = 30 * 24 * time.Hour
)

var (
	insertSubscription = Domain.Query(`INSERT INTO msg_push (device, account, endpoint, public_key, auth, renewed) VALUES (?, ?, ?, ?, ?, ?)`)
	deleteDevice       = Domain.Query(`DELETE FROM msg_push WHERE device = ?`)
	deleteEndpoint     = Domain.Query(`DELETE FROM msg_push WHERE endpoint = ?`)
	deleteAccount      = Domain.Query(`DELETE FROM msg_push WHERE account = ?`)
	deleteOldest       = Domain.Query(`DELETE FROM msg_push WHERE account = ? AND device NOT IN (SELECT device FROM msg_push WHERE account = ? ORDER BY renewed DESC LIMIT ?)`)
	findAny            = Domain.Query(`SELECT device FROM msg_push LIMIT 1`)
	listSubscribers    = Domain.Query(`SELECT p.device, p.account, p.endpoint, p.public_key, p.auth, p.renewed, m.notify, m.last_read
		FROM msg_member m JOIN msg_push p ON p.account = m.account WHERE m.space = ? AND p.renewed > ?`)
)

type subscription struct {
	device, account, endpoint string
	publicKey, auth           []byte
	renewed                   int64 // microseconds since 1970
}

// subscriber is a subscription with its account's settings in one space.
type subscriber struct {
	subscription
	notify string
	read   int64
}

func readSubscribers(tx *store.Tx, space string, now time.Time) ([]subscriber, error) {
	return store.All(tx, listSubscribers, []any{space, store.Micros(now.Add(-subscriptionLifetime))}, func(row store.Row) (s subscriber, err error) {
		err = row.Scan(&s.device, &s.account, &s.endpoint, &s.publicKey, &s.auth, &s.renewed, &s.notify, &s.read)
		return s, err
	})
}

func parseSubscription(guard egress.Guard, in wire.PushSubscription) (subscription, error) {
	if err := guard.CheckURL(in.Endpoint); err != nil {
		return subscription{}, wire.Errorf(wire.CodeBadRequest, "endpoint: %v", err)
	}
	publicKey, err := base64.RawURLEncoding.DecodeString(strings.TrimRight(in.Keys.P256DH, "="))
	if err == nil {
		_, err = ecdh.P256().NewPublicKey(publicKey)
	}
	if err != nil {
		return subscription{}, wire.Errorf(wire.CodeBadRequest, "keys.p256dh must be an uncompressed P-256 point in base64url")
	}
	auth, err := base64.RawURLEncoding.DecodeString(strings.TrimRight(in.Keys.Auth, "="))
	if err != nil || len(auth) != authBytes {
		return subscription{}, wire.Errorf(wire.CodeBadRequest, "keys.auth must be %d bytes in base64url", authBytes)
	}
	return subscription{endpoint: in.Endpoint, publicKey: publicKey, auth: auth}, nil
}

// Subscribe stores or renews the subscription of a device. It replaces another one with the same
// endpoint, which an earlier sign-in in the same browser has left.
func (s *Service) Subscribe(ctx context.Context, account, device string, in wire.PushSubscription) error {
	parsed, err := parseSubscription(s.cfg.Guard, in)
	if err != nil {
		return err
	}
	if device == "" || wire.IsBot(account) {
		return wire.Errorf(wire.CodeForbidden, "only a user's signed-in device can subscribe")
	}
	return s.cfg.Database.Update(ctx, func(tx *store.Tx) error {
		if _, err := tx.Exec(deleteDevice, device); err != nil {
			return err
		}
		if _, err := tx.Exec(deleteEndpoint, parsed.endpoint); err != nil {
			return err
		}
		if _, err := tx.Exec(deleteOldest, account, account, maxDevices-1); err != nil {
			return err
		}
		_, err := tx.Exec(insertSubscription, device, account, parsed.endpoint, parsed.publicKey, parsed.auth, store.Micros(s.cfg.Now()))
		return err
	})
}

// Unsubscribe deletes the subscriptions of devices.
func (s *Service) Unsubscribe(ctx context.Context, devices ...string) error {
	return s.cfg.Database.Update(ctx, func(tx *store.Tx) error {
		for _, device := range devices {
			if _, err := tx.Exec(deleteDevice, device); err != nil {
				return err
			}
		}
		return nil
	})
}

// Forget deletes the subscriptions of an erased account.
func Forget(tx *store.Tx, account string) error {
	_, err := tx.Exec(deleteAccount, account)
	return err
}

// Register adds the operations on subscriptions to the API.
func (s *Service) Register(server *api.Server) {
	api.Register(server, api.Operation("get-push-service", http.MethodGet, "/push", "Get the key to subscribe to Web Push with"),
		func(context.Context, string, *struct{}) (*api.Body[wire.PushService], error) {
			return api.Reply(wire.PushService{Key: s.client.vapid.publicKey}, nil)
		})
	api.Register(server, api.Operation("subscribe-push", http.MethodPut, "/push/subscription", "Set or renew the Web Push subscription of this device"),
		func(ctx context.Context, actor string, in *struct{ Body wire.PushSubscription }) (*struct{}, error) {
			return nil, s.Subscribe(ctx, actor, api.CallerOf(ctx).Claims.Device, in.Body)
		})
	api.Register(server, api.Operation("unsubscribe-push", http.MethodDelete, "/push/subscription", "Delete the Web Push subscription of this device"),
		func(ctx context.Context, _ string, _ *struct{}) (*struct{}, error) {
			return nil, s.Unsubscribe(ctx, api.CallerOf(ctx).Claims.Device)
		})
}
