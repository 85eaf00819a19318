package spaces

import (
	"errors"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// maxPageBytes bounds the memory of a client's request. The largest 200 messages take 64 MB as JSON.
const maxPageBytes = 1 << 20

var errPageFull = errors.New("spaces: the page is full")

// read returns a page of the messages that an account may be given. The page of a service, whose
// account is empty, is bounded only by the limit.
func (q pageQuery) read(tx *store.Tx, space wire.Space, account string, limit int, bounds ...any) (wire.Messages, error) {
	query, args := q.all, []any{space.ID}
	if isFiltered(space, account) {
		query, args = q.filtered, append(args, account, " "+account+" ")
	}
	page, size := wire.Messages{Messages: []wire.Message{}, Version: space.Version}, 0
	_, err := store.All(tx, query, append(append(args, bounds...), limit+1), func(row store.Row) (struct{}, error) {
		if page.More = len(page.Messages) == limit || account != "" && size >= maxPageBytes; page.More {
			return struct{}{}, errPageFull
		}
		m, err := scanMessage(row)
		if account != "" {
			m = *shortenNotice(space, &m)
		}
		page.Messages, size = append(page.Messages, m), size+measureMessage(m)
		return struct{}{}, err
	})
	if errors.Is(err, errPageFull) {
		err = nil
	}
	return page, err
}

// measureMessage returns the size of the parts of a message that can be large.
func measureMessage(m wire.Message) int {
	size := len(contentOf(m).Data)
	for _, account := range m.Accounts {
		size += len(account)
	}
	for _, r := range m.Reactions {
		size += len(r.Sender) + len(r.Content.Key) + len(r.Content.Data)
	}
	return size
}
