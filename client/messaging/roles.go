package messaging

import (
	"context"
	"errors"
	"net/http"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
)

// ErrLastModerator is the result of Members.Demote for the last moderator.
var ErrLastModerator = errors.New("messaging: the space needs a moderator; appoint another one first")

// Demote makes a moderator a participant. The signed-in account gives up its own role by naming itself.
func (m Members) Demote(ctx context.Context, account string) error {
	if err := m.checkChangeable(); err != nil {
		return err
	}
	accounts, err := resolveMembers(ctx, m.space.client.FindPeople, []string{account})
	if err != nil {
		return err
	}
	resource, err := m.queryResource(ctx, kmswire.MemberQuery{AuthIDs: accounts})
	if err != nil {
		return err
	}
	a, found := findAuthorization(resource, accounts[0])
	if !found {
		return &Error{Status: http.StatusNotFound, Code: wire.CodeNotFound, Detail: account + " is not a member of the space"}
	}
	err = retry(ctx, func() error { return m.kms.DemoteModerator(ctx, a.URI) })
	if errors.Is(err, kmswire.Refuse(kmswire.StatusConflict, "")) {
		return ErrLastModerator
	} else if err != nil {
		return err
	}
	return retry(ctx, func() error {
		_, _, err := m.copyRoles(ctx)
		return err
	})
}

// copyRoles has the appliance copy the moderators from the KMS. It returns the epochs before and after.
func (m Members) copyRoles(ctx context.Context) (before, after int64, _ error) {
	if err := m.checkChangeable(); err != nil {
		return 0, 0, err
	}
	api, path := m.space.client.api, m.space.path()+"/roles"
	var challenge, next wire.RoleChallenge
	if err := api.do(ctx, http.MethodGet, path, nil, &challenge); err != nil {
		return 0, 0, err
	}
	uri, _ := kmswire.ParseURI(m.space.resource) // the KMS client refuses the zero URI
	ticket, err := m.kms.CertifyRoles(ctx, uri, challenge.Challenge)
	if err == nil {
		err = api.do(ctx, http.MethodPut, path, wire.RoleTicket{Epoch: challenge.Epoch, Ticket: ticket}, &next)
	}
	return challenge.Epoch, next.Epoch, err
}

// repairWithRoles copies the roles first, because they decide who may repair the rest.
func (m Members) repairWithRoles(ctx context.Context, change wire.MemberChange) {
	before, after, err := m.copyRoles(ctx)
	if err != nil { // the next List copies the roles
		m.repair(ctx, change)
		return
	}
	if before != change.Epoch {
		return // the members have changed since they were listed
	}
	change.Epoch = after
	for i := range change.Add {
		change.Add[i].Role = wire.Participant
	}
	if m.repair(ctx, change); len(change.Add) > 0 {
		_, _, _ = m.copyRoles(ctx) // the next List tries again
	}
}
