package features

import (
	"github.com/sotto-edge/sotto/cmd/internal/service"
	"github.com/sotto-edge/sotto/feature/access"
	"github.com/sotto-edge/sotto/feature/messaging"
	"github.com/sotto-edge/sotto/feature/operations/history"
)

func (a *installation) openMessaging() (err error) {
	if !service.ServesMessaging(a.Settings) {
		answerJoinChecks(a, nil)
		return nil
	}
	c := a.State
	if a.messaging, err = messaging.Open(messaging.Config{
		Settings: a.Settings, DataDir: a.DataDir, Seed: c.Seed, Store: c.Store, Database: c.Database, Grants: a.Access, Copies: c.Copies,
		Accounts: a.identity.Follower, IdentityClient: a.identity.Feed, Replays: a.identity.Replays, OnSignOut: a.identity.OnSignOut,
		OnAccountChange: a.identity.OnAccountChange,
		KMS:             a.kms, Approvals: a.approvals, Pins: a.Pins, Services: a.Services, Cluster: a.Cluster, Public: a.Mux, Lines: a.phones,
		Activity: c.Events.Activity, Usage: c.Events.Usage, SendWebhook: c.Events.SendWebhook, Log: a.Log, Metrics: a.Metrics,
		Dependencies: a.Dependencies,
		URL:          a.HTTPS.URL, Certificate: a.HTTPS.Certificate,
	}); err != nil {
		return err
	}
	a.identity.Accounts.Colleagues = a.messaging.Colleagues
	a.identity.Accounts.Spaces = a.messaging.RoomSpaces
	a.identity.Accounts.AllowsAllFiles = a.messaging.AllowsAllFiles
	answerJoinChecks(a, a.messaging.ListRefusedJoiners)
	a.phones.SetClients(a.messaging.PhoneClients)
	a.messaging.AddEraser(history.EraseAccount)
	a.messaging.AddEraser(access.EraseAccount)
	a.Add(a.messaging.Parts)
	return nil
}
