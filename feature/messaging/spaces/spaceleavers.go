package spaces

import (
	"context"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/auth/leaver"
)

var (
	listPresentOf   = Domain.Query(`SELECT m.account` + presentMembers + ` AND m.space = ?`)
	listSuspendedOf = Domain.Query(`SELECT account FROM msg_leaver WHERE space = ?`)
)

// spaceLeavers is the leaver.Store of one space.
type spaceLeavers struct {
	all Leavers
	id  string
}

// SelectSpace returns the memberships of one space, or nil for a malformed ID.
func (l Leavers) SelectSpace(id string) leaver.Store {
	if !wire.IsSpaceID(id) {
		return nil
	}
	return spaceLeavers{l, id}
}

func (s spaceLeavers) ListAccounts(ctx context.Context) (present, suspended []string, err error) {
	if present, err = s.all.listTexts(ctx, listPresentOf, s.id); err == nil {
		suspended, err = s.all.listTexts(ctx, listSuspendedOf, s.id)
	}
	return present, suspended, err
}

func (s spaceLeavers) SuspendAccount(ctx context.Context, account string) error {
	return s.all.Spaces.Maintain(ctx, s.id, func(e Editor) error { return e.suspendMember(account) })
}

func (s spaceLeavers) ResumeAccount(ctx context.Context, account string) error {
	return s.all.Spaces.Maintain(ctx, s.id, func(e Editor) error { return e.resumeMember(account) })
}
