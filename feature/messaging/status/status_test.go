package status_test

import (
	"errors"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/settings"
	"github.com/sotto-edge/sotto/feature/messaging/status"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestMain(m *testing.M) { storetest.Main(m) }

func TestQueries(t *testing.T) { storetest.Check(t, status.Domain) }

func TestStatus(t *testing.T) {
	const alice, bob, guest = "u_alice@example.org", "u_bob@example.org", "u_guest@example.net"
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		var published wire.AccountStatus
		ctx := t.Context()
		s := status.Service{Database: storetest.Open(t, e.Fresh(t), status.Domain, settings.Domain), Publish: func(a wire.AccountStatus) { published = a }}
		expectVisible := func(actor string, want ...wire.AccountStatus) {
			t.Helper()
			got := must.Get(s.List(ctx, actor, []string{alice, "\x00@example.org"}))(t)
			if diff := cmp.Diff(append([]wire.AccountStatus{{Account: actor}}, want...), got); diff != "" {
				t.Error(diff)
			}
		}
		first := must.Get(s.Set(ctx, alice, wire.Status{Text: "Lunch"}))(t)
		second := wire.Status{Text: "出張中", SilencedUntil: time.Now().Add(time.Hour).Truncate(time.Second)}
		if must.Get(s.Set(ctx, alice, second))(t); published.Revision <= first.Revision || !cmp.Equal(published.Status, second) {
			t.Errorf("published %+v after %+v", published, first)
		}
		for _, in := range []wire.Status{{Text: "a\x00"}, {Text: "a\nb"}, {SilencedUntil: time.Now().AddDate(2, 0, 0)}} {
			_, err := s.Set(ctx, alice, in)
			if problem, ok := errors.AsType[*wire.Problem](err); !ok || problem.Code != wire.CodeBadRequest {
				t.Errorf("%+v: got %v", in, err)
			}
		}
		expectVisible(bob, published)
		expectVisible(guest)
		must.Succeed(t, s.Database.Update(ctx, func(tx *store.Tx) error { return status.Forget(tx, alice) }))
		expectVisible(bob, wire.AccountStatus{Account: alice})
	})
}
