package kmsserver

import (
	"log/slog"
	"time"

	"github.com/sotto-edge/sotto/internal/system/periodic"
	"github.com/sotto-edge/sotto/kms/access"
	"github.com/sotto-edge/sotto/kms/jointicket"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/known"
)

// newRoles takes nil members if the KMS follows no identity service.
func newRoles(keys *keyring.Keyring, members *access.Members, certs known.Config) keyring.Roles {
	roles := keyring.Roles{Keyring: keys, IssueTicket: func(roles jointicket.Roles) ([]byte, error) {
		chain, signer, err := known.Certificate(certs)
		if err != nil {
			return nil, err
		}
		return jointicket.IssueRoles(roles, chain, signer)
	}}
	if members != nil {
		roles.CatchUp = members.ApplyLeavers
	}
	return roles
}

func newModeratorJob(keys *keyring.Keyring, log *slog.Logger) *periodic.Job {
	return &periodic.Job{
		Name: "moderators", Interval: time.Hour, FirstDelay: time.Second,
		Do:      keyring.Roster{Keyring: keys, Actor: "succession"}.AppointMissingModerators,
		OnError: func(err error) { log.Warn("appointing missing moderators failed", "err", err) },
	}
}

func newStrandedBotJob(keys *keyring.Keyring, log *slog.Logger) *periodic.Job {
	return &periodic.Job{
		Name: "stranded_bots", Interval: 10 * time.Minute, FirstDelay: 10 * time.Second,
		Do:      keyring.Roster{Keyring: keys, Actor: "identity-service"}.RemoveStrandedBots,
		OnError: func(err error) { log.Warn("removing the bots of former members failed", "err", err) },
	}
}
