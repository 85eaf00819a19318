package messaging

import (
	"context"
	"errors"
	"net/http"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/api"
	"github.com/sotto-edge/sotto/feature/messaging/contacts"
	"github.com/sotto-edge/sotto/feature/messaging/federation"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/auth/groupsync"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
	"github.com/sotto-edge/sotto/kms/joincheck"
)

// followedGroups routes the messages of a space to the members of the directory group that it follows.
// The KMS follows the group by itself.
type followedGroups struct {
	spaces  spaces.Spaces
	peers   *federation.Service // nil without federation
	syncer  *groupsync.Syncer
	learner contacts.Learner
}

func registerFollowedGroups(m *Messaging, service spaces.Spaces) {
	g := &followedGroups{spaces: service, peers: m.accounts.peers, learner: m.policy.learner}
	g.syncer = groupsync.New(groupsync.Config{
		Table: spaces.GroupTable, View: m.cfg.Database.View, Update: g.updateMembers, Delay: groupsync.Lead, Log: m.cfg.Log,
		FetchGroup: m.cfg.Accounts.FetchGroup, Statuses: m.accounts.directory.Statuses, Leavers: m.accounts.reconciler,
	})
	m.accounts.catchUpGroup = g.syncer.CatchUp
	m.ListRefusedJoiners = g.listRefusedJoiners
	m.AddTask("directory groups", g.syncer.Run)
	obs.Expose(m.cfg.Metrics, "sotto_messaging_groups", g.syncer.Stats)
	api.Register(m.server, api.Operation("follow-group", http.MethodPut, "/spaces/{space}/group", "Make the members follow a directory group, or none"),
		func(ctx context.Context, actor string, in *struct {
			api.InSpace
			Body wire.GroupChoice
		},
		) (*struct{}, error) {
			return nil, g.followGroup(ctx, actor, in.Space, in.Body.Group)
		})
}

func (g *followedGroups) followGroup(ctx context.Context, actor, id, groupID string) error {
	space, err := g.spaces.Get(ctx, actor, id)
	if err == nil {
		err = g.syncer.CatchUp(ctx, id) // the last changes of the previous group, as at the KMS
	}
	if err != nil {
		return err
	}
	var group issuer.GroupMembers
	if groupID != "" {
		// The KMS has accepted the group, so one that has since grown or been deleted is followed too.
		if group, err = g.syncer.CheckGroup(ctx, space.Domain, groupID); errors.Is(err, groupsync.ErrUnavailable) {
			return wire.Errorf(wire.CodeUnavailable, "%v", err)
		}
	}
	if err := (spaces.FollowedGroups{Spaces: g.spaces}).SetGroup(ctx, actor, id, groupID, len(group.Active)); err != nil {
		return err
	}
	return g.syncer.CatchUp(ctx, id)
}

// updateMembers is groupsync.Config.Update. Joiners wait while the installation of a member refuses them.
func (g *followedGroups) updateMembers(ctx context.Context, id string, joiners []string, write func(*store.Tx, groupsync.ChangeFunc) error) error {
	_ = g.learner.Renew(ctx, joiners...) // a joiner whose groups stay unknown waits
	refused := g.peers != nil && g.peers.CheckJoin(ctx, id, joiners...) != nil
	return spaces.FollowedGroups{Spaces: g.spaces}.UpdateMembers(ctx, id, func(tx *store.Tx, change groupsync.ChangeFunc) error {
		return write(tx, func(add, remove []string) ([]string, error) {
			if refused {
				add = nil
			}
			return change(add, remove)
		})
	})
}

// listRefusedJoiners tells the KMS whom updateMembers would refuse.
func (g *followedGroups) listRefusedJoiners(ctx context.Context, in joincheck.Request) ([]string, error) {
	_ = g.learner.Renew(ctx, in.Joiners...) // as in updateMembers
	_ = g.learner.Learn(ctx, in.Members...)
	absent, refused, err := spaces.FollowedGroups{Spaces: g.spaces}.CheckJoiners(ctx, in.Space, in.Members, in.Joiners)
	if err == nil && len(refused) < len(absent) && g.peers != nil && g.peers.CheckJoin(ctx, in.Space, absent...) != nil {
		return absent, nil
	}
	return refused, err
}
