package push

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestLargeSpaceDoesNotDelayOthers(t *testing.T) {
	each(t, func(f *fixture) {
		ctx, crowd := f.Context(), make([]wire.Member, 1000)
		for i := range crowd {
			crowd[i] = wire.Member{Account: fmt.Sprintf("u_%d@example.org", i), Role: wire.Participant}
		}
		must.Succeed(f, f.spaces.Members.Change(ctx, alice, spaceID, wire.MemberChange{Add: crowd}))
		for _, m := range crowd[:bulkThreshold] {
			f.subscribe(m.Account, m.Account)
		}
		f.subscribe(bob, "bob")
		must.Succeed(f, f.spaces.Spaces.Configure(ctx, bob, spaceID, wire.Settings{Notify: "mentions"}))
		stalled, release := context.WithCancel(ctx)
		defer release()
		f.queue.attempt = func(ctx context.Context, d delivery) time.Duration {
			if d.message.Space == spaceID {
				<-stalled.Done()
			}
			return f.attemptDelivery(ctx, d)
		}
		f.bulk.attempt = f.queue.attempt
		f.send(wire.MentionAll)
		must.Succeed(f, f.processBatch(ctx))

		const small = "0b0e7c52-6a3f-4d1c-9f55-2c1d7e8a9b11"
		must.Get(f.spaces.Spaces.Create(ctx, alice, wire.NewSpace{ID: small, Kind: wire.Group, Members: []wire.Member{{Account: bob, Role: wire.Participant}}}))(f.T)
		content := wire.Sealed{Key: "kms://example.org/keys/" + small, Data: []byte("ciphertext")}
		must.Get(f.spaces.Messages.Send(ctx, alice, small, wire.NewMessage{ID: "urgent", Epoch: 1, Content: content}))(f.T)
		must.Succeed(f, f.processBatch(ctx))
		must.WaitFor(f.T, "the push of the small space", func() bool { return f.Stats().Sent == 1 })

		release()
		if f.bulk.wait(); f.Stats() != (Stats{Sent: bulkThreshold + 2}) {
			f.Errorf("got %+v, want one push for each subscriber of each space", f.Stats())
		}
	})
}
