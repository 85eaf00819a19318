package messaging

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/api"
	"github.com/sotto-edge/sotto/feature/messaging/contacts"
	"github.com/sotto-edge/sotto/feature/messaging/hub"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const photoLookupTimeout = 5 * time.Second

// Colleagues offers the contact rules and the event sockets to features that name the accounts of
// one organization by their IDs.
type Colleagues struct {
	groups  *contacts.Groups
	learner contacts.Learner
	hub     *hub.Hub
}

func nameAccounts(domain string, ids []string) (names []string) {
	for _, id := range ids {
		names = append(names, wire.AccountName(id, domain))
	}
	return names
}

// FilterContacts returns the accounts that the caller may have contact with. It also records the
// caller's groups, which would stay unknown for an account that has messaging turned off.
func (c Colleagues) FilterContacts(ctx context.Context, caller token.Claims, ids []string) ([]string, error) {
	account := wire.AccountName(caller.Subject, caller.Domain)
	if !caller.GroupsOmitted {
		_ = c.groups.Record(ctx, caller) // as in groupRecorder
	}
	if len(ids) == 0 {
		return nil, nil
	}
	_ = c.learner.Learn(ctx, append(nameAccounts(caller.Domain, ids), account)...) // unknown groups count as a separation
	var separated map[string]bool
	if err := c.groups.Database.View(ctx, func(tx *store.Tx) (err error) {
		separated, err = contacts.FindSeparated(tx, account, nameAccounts(caller.Domain, ids))
		return err
	}); err != nil {
		return nil, err
	}
	return slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return separated[wire.AccountName(id, caller.Domain)] }), nil
}

// NotifyInvitees makes the clients of accounts, on all nodes, reload their meeting invitations.
func (c Colleagues) NotifyInvitees(domain string, ids []string) {
	c.hub.Publish(nameAccounts(domain, ids), wire.Event{Type: wire.TypeInvitations})
}

// registerPhotos serves the versions with which clients fetch profile photos from the identity service.
func (c Colleagues) registerPhotos(server *api.Server, identity *issuer.Follower) {
	api.Register(server, api.Operation("look-up-photos", http.MethodGet, "/photos", "Get the versions of your colleagues' profile photos"),
		func(ctx context.Context, _ string, in *struct {
			IDs []string `query:"ids" required:"true" maxItems:"100" doc:"Account IDs, without the domain."`
		},
		) (*api.Body[issuer.PhotoVersions], error) {
			caller := api.CallerOf(ctx).Claims
			ids, err := c.FilterContacts(ctx, caller, slices.DeleteFunc(in.IDs, func(id string) bool { return !issuer.IsAccountID(id) }))
			if err != nil {
				return nil, err
			}
			ctx, cancel := context.WithTimeout(ctx, photoLookupTimeout)
			defer cancel()
			versions, err := identity.FetchPhotoVersions(ctx, caller.Domain, ids)
			if err != nil {
				return nil, wire.Errorf(wire.CodeUnavailable, "the identity service is unreachable or needs an upgrade")
			}
			return api.Reply(versions, nil)
		})
}
