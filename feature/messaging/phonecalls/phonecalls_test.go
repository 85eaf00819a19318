package phonecalls

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/retention"
	"github.com/sotto-edge/sotto/feature/messaging/settings"
	"github.com/sotto-edge/sotto/internal/format/phoneline"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestMain(m *testing.M) { storetest.Main(m) }

func TestQueries(t *testing.T) { storetest.Check(t, Domain) }

const (
	domain = "example.org"
	alice  = "u_alice@" + domain
)

type fixture struct {
	*testing.T
	*Service
	now    time.Time
	pushes int
}

func runOnEngines(t *testing.T, test func(f *fixture)) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		f := &fixture{T: t, now: time.Now()}
		f.Service = New(Config{
			Database: storetest.Open(t, e.Fresh(t), settings.Domain, Domain), Publisher: f, Now: func() time.Time { return f.now },
			FindAccount: func(_ context.Context, user string) (string, error) { return wire.AccountName(user, domain), nil },
			IsSeparated: func(_ *store.Tx, _, caller string) (bool, error) { return caller == "u_separated", nil },
			OnRing:      func(string, time.Time, func(context.Context) (string, error)) { f.pushes++ },
		})
		test(f)
	})
}

func (*fixture) Publish([]string, wire.Event) {}

// reportRing names the call after its caller.
func (f *fixture) reportRing(caller, state string) string {
	f.now = f.now.Add(time.Millisecond)
	ring := phoneline.Ring{ID: caller, User: "u_alice", Caller: caller, State: state, From: phoneline.Party{Name: "B\x00o\u202eb"}}
	return must.Get(f.ReportRing(f.Context(), ring))(f)
}

// expectHistory marks unseen calls with "!".
func (f *fixture) expectHistory(want string) {
	f.Helper()
	var got strings.Builder
	for _, c := range must.Get(f.List(f.Context(), alice))(f).Calls {
		if got.WriteString(" " + c.State); c.Unseen {
			got.WriteString("!")
		}
	}
	if strings.TrimSpace(got.String()) != want {
		f.Fatalf("history = %q, want %q", &got, want)
	}
}

func (f *fixture) expectNoLeg(user, id string) {
	f.Helper()
	if leg, err := f.ClaimLeg(f.Context(), user, domain, id); !errors.Is(err, phoneline.ErrNoCall) {
		f.Fatalf("%s claims %+v, %v", user, leg, err)
	}
}

func (f *fixture) update(change func(*store.Tx) error) {
	f.Helper()
	if err := f.cfg.Database.Update(f.Context(), change); err != nil {
		f.Fatal(err)
	}
}

func TestCallsAreClaimedOnceByTheirUser(t *testing.T) {
	runOnEngines(t, func(f *fixture) {
		outgoing := must.Get(f.Prepare(f.Context(), alice, NewPhoneCall{Number: "202"}))(f)
		f.reportRing("u_bob", phoneline.Ringing)
		for _, want := range []phoneline.Leg{{ID: outgoing.ID, Number: "202"}, {ID: "u_bob"}} {
			f.expectNoLeg("u_carol", want.ID)
			if leg := must.Get(f.ClaimLeg(f.Context(), "u_alice", domain, want.ID))(f); leg != want {
				f.Errorf("leg = %+v, want %+v", leg, want)
			}
			f.expectNoLeg("u_alice", want.ID)
		}
		f.expectHistory("answered placed")
		f.reportRing("u_bob", phoneline.Missed) // the client did not connect
		f.expectHistory("missed! placed")
	})
}

func TestRingsEnd(t *testing.T) {
	runOnEngines(t, func(f *fixture) {
		for range 3 {
			f.reportRing("u_bob", phoneline.Ringing)
			f.now = f.now.Add(ringLease / 2)
			f.expectHistory("ringing")
		}
		f.now = f.now.Add(ringLease) // the gateway is lost
		f.expectNoLeg("u_alice", "u_bob")
		f.reportRing("u_carol", phoneline.Ringing)
		declined := must.Get(f.Change(f.Context(), alice, "u_carol", PhoneCallChange{Action: "decline"}))(f)
		for _, caller := range []string{"u_carol", "u_separated"} {
			if state := f.reportRing(caller, phoneline.Ringing); state != phoneline.Declined {
				f.Errorf("the call of %s is %s", caller, state)
			}
			f.reportRing(caller, phoneline.Missed)
		}
		f.reportRing("u_dan", phoneline.Missed)
		f.expectHistory("missed! declined missed!")
		must.Get(f.Change(f.Context(), alice, "u_bob", PhoneCallChange{Action: "acknowledge"}))(f)
		f.expectHistory("missed! declined missed")
		if f.pushes != 2 || declined.Name != "Bob" {
			f.Errorf("%d calls were pushed, and the name is %q", f.pushes, declined.Name)
		}
	})
}

func TestHistoryIsBoundedExpiredAndErased(t *testing.T) {
	runOnEngines(t, func(f *fixture) {
		for i := range maxHistory + 1 {
			f.reportRing(strconv.Itoa(i), phoneline.Ringing)
		}
		if oldest := must.Get(f.readState(f.Context(), alice, "0"))(f); oldest != "" || f.pushes != maxRinging {
			f.Errorf("the oldest call is %q, and %d rang", oldest, f.pushes)
		}
		f.now = f.now.Add(31 * 24 * time.Hour)
		f.reportRing("u_bob", phoneline.Answered)
		f.reportRing("u_carol", phoneline.Missed)
		f.update(func(tx *store.Tx) error { return Expire(tx, f.now.Add(time.Hour)) }) // without a retention period
		f.update(func(tx *store.Tx) error { return retention.Settings.Write(tx, domain, retention.Policy{Days: 30}) })
		f.update(func(tx *store.Tx) error { return Expire(tx, f.now) })
		f.expectHistory("missed! answered")
		f.update(func(tx *store.Tx) error { return Forget(tx, "u_carol@"+domain) })
		f.expectHistory("answered")
		f.update(func(tx *store.Tx) error { return Forget(tx, alice) })
		f.expectHistory("")
	})
}

func TestOutgoingCallHasNameUntilErasure(t *testing.T) {
	runOnEngines(t, func(f *fixture) {
		outgoing := must.Get(f.Prepare(f.Context(), alice, NewPhoneCall{Number: "202"}))(f)
		must.Get(f.ClaimLeg(f.Context(), "u_alice", domain, outgoing.ID))(f)
		for _, tt := range []struct{ caller, want string }{{"u_carol", ""}, {"u_alice", "Bob"}} {
			ring := phoneline.Ring{ID: tt.caller, User: "u_bob", Caller: tt.caller, State: phoneline.Ringing, CallerLeg: outgoing.ID, CalledName: "Bob"}
			must.Get(f.ReportRing(f.Context(), ring))(f)
			if got := must.Get(f.List(f.Context(), alice))(f).Calls[0]; got.Name != tt.want {
				f.Errorf("after a ring from %s: %+v", tt.caller, got)
			}
		}
		f.update(func(tx *store.Tx) error { return Forget(tx, "u_bob@"+domain) })
		f.expectHistory("")
	})
}
