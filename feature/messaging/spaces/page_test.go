package spaces_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
)

func TestPagesOfLargeMessagesAreCutWithoutLoss(t *testing.T) {
	each(t, func(f fixture) {
		ctx, large := f.Context(), wire.Sealed{Key: content.Key, Data: make([]byte, wire.MaxMessageBytes)}
		var want []int64
		for i := range int64(20) {
			_, err := f.Messages.Send(ctx, alice, group, wire.NewMessage{ID: fmt.Sprint("m", i), Epoch: 1, Content: large})
			f.expect(err, "")
			want = append(want, i+1)
		}
		expectPage := func(want []int64, more bool) func(wire.Messages, error) wire.Messages {
			return func(page wire.Messages, err error) wire.Messages {
				if f.expect(err, ""); !slices.Equal(sequences(page), want) || page.More != more {
					f.Errorf("got %v and more=%v, want %v and %v", sequences(page), page.More, want, more)
				}
				return page
			}
		}
		first := expectPage(want[:16], true)(f.Messages.Changes(ctx, bob, group, 0, 200))
		expectPage(want[16:], false)(f.Messages.Changes(ctx, bob, group, first.Version, 200))
		expectPage(want[:16], true)(f.Messages.ListAll(ctx, bob, group, 0, 200))
		expectPage(want[4:], true)(f.Messages.List(ctx, bob, group, spaces.Range{Limit: 200}))
	})
}
