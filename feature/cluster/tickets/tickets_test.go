package tickets

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/node"
)

func TestKeysRotateAndExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var sender, receiver Keys
		var sent []Key
		start := time.Now()
		ctx, cancel := context.WithTimeout(t.Context(), keyLifetime+2*time.Hour)
		defer cancel()
		sender.Distribute(ctx, func() []node.Info { // it restarts after an hour
			return []node.Info{{ID: "b", Incarnation: uint64(min(time.Since(start)/time.Hour, 1))}}
		}, func(_ context.Context, _ node.ID, key Key) error {
			if time.Since(start) < time.Minute {
				return errors.New("unreachable")
			}
			sent = append(sent, key)
			receiver.Add(key)
			return nil
		})
		if len(sent) != 4 || len(slices.Compact(slices.Clone(sent))) != 3 {
			t.Fatalf("sent %x, want the first key twice and two more", sent)
		}
		receiver.refresh()
		for key, want := range map[Key]bool{{}: false, sent[0]: false, sent[2]: true, sent[3]: true} {
			if slices.ContainsFunc(receiver.others, func(d datedKey) bool { return d.key == key }) != want {
				t.Errorf("key %x: accepted is not %t", key, want)
			}
		}
	})
}
