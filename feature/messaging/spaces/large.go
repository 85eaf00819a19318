package spaces

import (
	"context"
	"slices"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/auth/membership"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// Limits in a large space.
const (
	maxNoticeAccounts = 8   // that a client is given; the stored notice has all
	maxHereAccounts   = 200 // that replace wire.MentionHere
)

var countReaders = Domain.Query(`SELECT count(*) FROM msg_member WHERE space = ? AND account <> ? AND last_read >= ?`)

// Summarize is List without the members. If sequence is positive, it counts the readers of that message,
// and otherwise it has the digest, which a large space has only if needsDigest is set.
func (m Members) Summarize(ctx context.Context, actor, id string, sequence int64, needsDigest bool) (out wire.Members, err error) {
	err = m.cfg.view(ctx, actor, id, func(tx *store.Tx, space wire.Space) (err error) {
		switch out, err = summarizeMembers(tx, space); {
		case err != nil:
			return err
		case sequence > 0:
			return tx.One(countReaders, []any{id, actor, sequence}, &out.Readers)
		case space.Members > membership.MaxDigested && !needsDigest:
			return nil
		}
		members, err := readMembers(tx, id)
		roles := make([]membership.Member, len(members))
		for i, m := range members {
			roles[i] = membership.Member{Account: m.Account, Moderator: m.Role == wire.Moderator}
			out.ReadSum += m.Read
		}
		out.Digest = membership.ComputeDigest(roles)
		return err
	})
	return out, err
}

func summarizeMembers(tx *store.Tx, space wire.Space) (wire.Members, error) {
	link, err := GroupTable.ReadLink(tx, space.ID)
	if err != nil {
		return wire.Members{}, err
	}
	departed, err := readDepartures(tx, space.ID)
	return wire.Members{Epoch: space.Epoch, Members: []wire.Member{}, Departed: departed, Group: link.Group}, err
}

// shortenNotice keeps the history of a large space from carrying its member list. Bots stay named,
// because a notice tells them that they were added.
func shortenNotice(space wire.Space, m *wire.Message) *wire.Message {
	if !space.IsLarge() || m.Kind == wire.Text || len(m.Accounts) <= maxNoticeAccounts {
		return m
	}
	short := *m
	short.Accounts = slices.Concat(m.Accounts[:maxNoticeAccounts], keepBots(m.Accounts[maxNoticeAccounts:]))
	short.Omitted = len(m.Accounts) - len(short.Accounts)
	return &short
}
