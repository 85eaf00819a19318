package federation

import (
	"context"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

var (
	getLastNotice = Domain.Query(`SELECT COALESCE(max(noted), 0) FROM msg_foreign_space WHERE space = ?`)
	listRouted    = Domain.Query(`SELECT account FROM msg_foreign_space WHERE space = ? ORDER BY state = '', account`)
)

// ReadLastNotice returns a number that changes when a peer announces a change of one of its spaces.
func ReadLastNotice(tx *store.Tx, space string) (noted int64, err error) {
	err = tx.One(getLastNotice, []any{space}, &noted)
	return noted, err
}

// FetchMembers asks the home of a foreign space for its members. It returns none unless a local account
// is among them. The routes are no substitute, because they outlast a removal.
func (s *Service) FetchMembers(ctx context.Context, space string) ([]wire.Member, error) {
	var accounts []string
	if err := s.routes.database.View(ctx, func(tx *store.Tx) (err error) {
		accounts, err = store.All(tx, listRouted, []any{space}, scanAccount)
		return err
	}); err != nil {
		return nil, err
	}
	for _, account := range accounts {
		var out wire.Members
		if err := s.askHome(ctx, membership{account, space}, "/members", &out); !hasCode(err, wire.CodeNotFound) && !hasCode(err, wire.CodeForbidden) {
			return out.Members, err
		}
	}
	return nil, nil
}
