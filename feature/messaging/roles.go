package messaging

import (
	"context"
	"encoding/base64"
	"fmt"
	"net/http"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/api"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/net/rpc"
	"github.com/sotto-edge/sotto/internal/system/periodic"
	"github.com/sotto-edge/sotto/kms/jointicket"
)

// roles copies the moderators of a space from a ticket of the KMS. The KMS and the appliance can see
// simultaneous changes in different orders, and then appoint different successors. Any member can
// present a ticket, so the repair does not wait for the one whom only the appliance has appointed.
type roles struct {
	service  *spaces.Service
	accounts *accounts
	identity rpc.Client
	seed     token.Seed
}

func registerRoles(m *Messaging, service *spaces.Service) {
	r := roles{service, m.accounts, m.newIdentityClient(), m.cfg.Seed.Derive("messaging role challenges")}
	const path = "/spaces/{space}/roles"
	api.Register(m.server, api.Operation("get-role-challenge", http.MethodGet, path, "Get a challenge for the KMS's ticket of roles"),
		func(ctx context.Context, actor string, in *api.InSpace) (*api.Body[wire.RoleChallenge], error) {
			space, err := service.Spaces.Get(ctx, actor, in.Space)
			return api.Reply(r.newChallenge(space.ID, space.Epoch), err)
		})
	api.Register(m.server, api.Operation("copy-roles", http.MethodPut, path, "Copy the moderators from a ticket of the KMS"),
		func(ctx context.Context, actor string, in *struct {
			api.InSpace
			Body wire.RoleTicket
		},
		) (*api.Body[wire.RoleChallenge], error) {
			epoch, err := r.copyRoles(ctx, actor, in.Space, in.Body)
			return api.Reply(r.newChallenge(in.Space, epoch), err)
		})
	job := &periodic.Job{Name: "moderators", Interval: time.Hour, FirstDelay: time.Second, Do: service.Spaces.AppointMissingModerators, OnError: func(err error) {
		m.cfg.Log.Warn("appointing missing moderators failed", "err", err)
	}}
	m.cfg.Metrics.ExposeJob(job)
	m.AddTask("moderators", job.Run)
	bots := &periodic.Job{Name: "stranded_bots", Interval: 10 * time.Minute, FirstDelay: 10 * time.Second, Do: service.Spaces.RemoveStrandedBots, OnError: func(err error) {
		m.cfg.Log.Warn("removing the bots of former members failed", "err", err)
	}}
	m.cfg.Metrics.ExposeJob(bots)
	m.AddTask("stranded bots", bots.Run)
}

// newChallenge is unpredictable, so that a moderator cannot keep a ticket for a later epoch.
func (r roles) newChallenge(space string, epoch int64) wire.RoleChallenge {
	key := r.seed.Derive(fmt.Sprintf("%s %d", space, epoch)).Key()
	return wire.RoleChallenge{Epoch: epoch, Challenge: base64.RawURLEncoding.EncodeToString(key[:16])}
}

func (r roles) copyRoles(ctx context.Context, actor, id string, in wire.RoleTicket) (epoch int64, _ error) {
	space, err := r.service.Spaces.Get(ctx, actor, id)
	if err != nil {
		return 0, err
	}
	trust, err := fetchTrust(ctx, r.identity, space.Domain)
	if err != nil {
		return 0, err
	}
	signed, err := jointicket.VerifyRoles(space.Resource(), r.newChallenge(id, in.Epoch).Challenge, in.Ticket, trust, time.Now())
	if err != nil {
		return 0, wire.Errorf(wire.CodeForbidden, "the KMS has not issued this ticket for this space and this epoch")
	}
	moderators := make([]spaces.Assignment, len(signed))
	for i, m := range signed {
		moderators[i] = spaces.Assignment{Account: m.Account, Role: wire.Moderator, Acting: m.Acting}
	}
	err = r.accounts.guardMembers(ctx, actor, id, nil, func() (err error) {
		epoch, err = r.service.Members.CopyRoles(ctx, actor, id, in.Epoch, moderators)
		return err
	})
	return epoch, err
}
