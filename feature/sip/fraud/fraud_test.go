package fraud

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestMain(m *testing.M) { storetest.Main(m) }

const ordinary = "+16502530000"

// fixture is a Guard with a manual clock, a route to everywhere and the given policy.
type fixture struct {
	*Guard
	t      *testing.T
	store  *store.Store
	now    time.Time
	alerts []string
}

func newFixture(t *testing.T, database string, policy store.Policy) *fixture {
	t.Helper()
	s, err := store.Open(t.Context(), store.Config{Database: database})
	must.Succeed(t, err)
	t.Cleanup(func() { _ = s.Close() })
	must.Succeed(t, s.PutTrunk(t.Context(), store.Trunk{Name: "a", Address: "sip.example.net"}))
	must.Succeed(t, s.PutRoute(t.Context(), store.Route{Name: "all", Direction: store.Outbound, Number: "+", Trunks: []string{"a"}}))
	must.Succeed(t, s.PutPolicy(t.Context(), policy))
	f := &fixture{t: t, store: s, now: time.Now()}
	f.Guard = New(Config{Store: s, Now: func() time.Time { return f.now }, OnAlert: func(a Alert) { f.alerts = append(f.alerts, a.Rule) }})
	return f
}

func withUS(t *testing.T, policy store.Policy) *fixture {
	policy.Region, policy.Countries = "US", []string{"US"}
	return newFixture(t, storetest.SQLite.Fresh(t), policy)
}

// dial checks the outcome of a call, "" or "CODE RULE", and returns a function that ends the call
// after it has been answered for some time.
func (f *fixture) dial(user, room, number, want string) (hangUp func(time.Duration)) {
	f.t.Helper()
	cdr := store.CDR{ID: id.New("c"), Direction: store.Outbound, User: user, StartedAt: f.now, AnsweredAt: f.now}
	_, err := f.Authorize(f.t.Context(), Request{ID: cdr.ID, User: user, Room: room, Number: number})
	got := ""
	if refusal, ok := errors.AsType[*Refusal](err); ok {
		got = strings.TrimSpace(refusal.Code + " " + refusal.Rule)
	}
	if got != want {
		f.t.Fatalf("%s calls %s: %q (%v), want %q", user, number, got, err, want)
	}
	return func(after time.Duration) {
		f.now = f.now.Add(after)
		cdr.EndedAt = f.now
		f.Record(cdr)
		must.Succeed(f.t, f.storeQueued(f.t.Context()))
	}
}

func (f *fixture) wantAlerts(want ...string) {
	f.t.Helper()
	if !slices.Equal(f.alerts, want) {
		f.t.Errorf("alerts %v, want %v", f.alerts, want)
	}
}

func TestDestinations(t *testing.T) {
	newFixture(t, storetest.SQLite.Fresh(t), store.DefaultPolicy()).dial("ann", "r", ordinary, CodeDisabled)

	f := withUS(t, store.Policy{AllowPrefixes: []string{"+4420", "+12125"}, DenyPrefixes: []string{"+1212", "+44207946"}})
	for number, want := range map[string]string{
		"(650) 253-0000": "", "+442083661177": "", "212 555 0123": "",
		"212 736 5000": "forbidden deniedPrefix", "+442079460123": "forbidden deniedPrefix",
		"1 900 234 5678": "forbidden premium", "+881612345678": "forbidden premium",
		"876 523 0123": "forbidden country", "911": CodeEmergency, "12345": CodeInvalid,
	} {
		f.dial("ann", "r", number, want)
	}
	slices.Sort(f.alerts)
	f.wantAlerts("country", "deniedPrefix", "premium") // one a minute for each rule and user
	must.Succeed(t, f.store.DeleteRoute(t.Context(), "all"))
	f.dial("ann", "r", ordinary, CodeNoRoute)
}

func TestBurstIsBlockedUntilExpiryOrDeletion(t *testing.T) {
	f := withUS(t, store.Policy{BurstCalls: 2, BlockMinutes: 60})
	burst := func() {
		f.dial("ann", "r", ordinary, "")
		f.dial("ann", "r", ordinary, "")
		f.dial("ann", "r", ordinary, "blocked burstCalls")
	}
	burst()
	f.dial("bob", "r", ordinary, "")
	f.now = f.now.Add(59 * time.Minute)
	f.dial("ann", "other", ordinary, "blocked burstCalls")
	f.now = f.now.Add(time.Minute)
	burst()
	must.Succeed(t, f.store.DeleteBlock(t.Context(), store.BlockUser, "ann"))
	burst()
	f.wantAlerts("burstCalls", "burstCalls", "burstCalls")
}

func TestRulesOnlyAlertWithoutBlockMinutes(t *testing.T) {
	f := withUS(t, store.Policy{BurstCalls: 1})
	for range 4 {
		f.dial("ann", "r", ordinary, "")
	}
	f.wantAlerts("burstCalls")
}

// FR1: patterns in a user's calls raise an alert and a block.
func TestPatterns(t *testing.T) {
	t.Run("short calls", func(t *testing.T) {
		f := withUS(t, store.Policy{ShortCalls: 2, BlockMinutes: 60})
		for _, seconds := range []time.Duration{0, 60, 3, 10, 9} {
			f.wantAlerts()
			f.dial("ann", "r", ordinary, "")(seconds * time.Second)
		}
		f.dial("ann", "r", ordinary, "blocked shortCalls")
		f.wantAlerts("shortCalls")
		page, _, err := f.store.CDRs(t.Context(), store.CDRFilter{})
		if err != nil || len(page) != 5 || !slices.Equal(page[0].FraudRules, []string{"shortCalls"}) {
			t.Errorf("CDRs: %+v, %v", page, err)
		}
	})
	t.Run("sequential numbers", func(t *testing.T) {
		f := withUS(t, store.Policy{SequentialCalls: 2, BlockMinutes: 60})
		for _, number := range []string{"6502530001", "6502530001", "6502530102", "6502530002", "6502530001"} {
			f.dial("ann", "r", number, "")
		}
		f.dial("ann", "r", "6502530003", "blocked sequentialCalls")
		f.wantAlerts("sequentialCalls")
	})
	t.Run("one destination", func(t *testing.T) {
		f := withUS(t, store.Policy{DestinationRooms: 2, BlockMinutes: 60})
		for _, colleague := range []string{"ann", "bob", "account:lobby"} {
			f.dial(colleague, "", ordinary, "")
			f.dial(colleague, colleague, ordinary, "")
		}
		f.dial("room:1", "1", ordinary, "")
		f.dial("room:2", "2", ordinary, "")
		f.dial("room:3", "3", ordinary, "blocked destinationMeetings")
		f.dial("room:1", "1", ordinary, "blocked destinationMeetings")
		f.dial("ann", "", ordinary, "")
		f.dial("room:3", "3", "6502530001", "")
		must.Succeed(t, f.store.DeleteBlock(t.Context(), store.BlockDestination, ordinary))
		f.dial("room:3", "3", ordinary, "")
		f.wantAlerts("destinationMeetings")
	})
	t.Run("forbidden destinations", func(t *testing.T) {
		f := withUS(t, store.Policy{ForbiddenCalls: 2, BlockMinutes: 60})
		for range 3 {
			f.dial("ann", "r", ordinary, "")
			f.dial("ann", "r", "+19002345678", "forbidden premium")
		}
		f.dial("ann", "r", ordinary, "blocked forbiddenCalls")
		f.wantAlerts("premium", "forbiddenCalls")
	})
}

func TestConcurrencyCaps(t *testing.T) {
	f := withUS(t, store.Policy{MaxConcurrent: 2, MaxConcurrentPerMeeting: 1})
	hangUp := f.dial("ann", "1", ordinary, "")
	f.dial("bob", "1", ordinary, "limit maxConcurrentPerMeeting")
	f.dial("bob", "2", ordinary, "")
	f.dial("eve", "3", ordinary, "limit maxConcurrent")
	hangUp(time.Second)
	f.dial("eve", "3", ordinary, "")

	f.now = f.now.Add(leaseDuration)
	must.Succeed(t, f.renewPermits(t.Context()))
	f.dial("ann", "1", ordinary, "limit maxConcurrent")
	f.now = f.now.Add(leaseDuration) // the gateway of both calls has died
	f.dial("ann", "1", ordinary, "")
	f.wantAlerts()
}

func TestDailyCaps(t *testing.T) {
	f := withUS(t, store.Policy{DailyCalls: 3, DailyCallsPerUser: 2, DailyMinutes: 100, MaxCallMinutes: 60})
	f.dial("ann", "r", ordinary, "")(30 * time.Minute)
	f.dial("ann", "r", ordinary, "")(30 * time.Minute)
	f.dial("ann", "r", ordinary, "limit dailyCallsPerUser")
	if permit, err := f.Authorize(t.Context(), Request{ID: "c", User: "bob", Number: ordinary}); err != nil || permit.MaxDuration != 40*time.Minute {
		t.Errorf("with 40 minutes left: %v, %v", permit.MaxDuration, err)
	}
	f.dial("eve", "r", ordinary, "limit dailyCalls")
	f.now = f.now.Add(24 * time.Hour)
	f.dial("ann", "r", ordinary, "")(100 * time.Minute)
	f.dial("bob", "r", ordinary, "limit dailyMinutes")
	f.wantAlerts("dailyCallsPerUser", "dailyCalls", "dailyMinutes")
}

func TestCapHoldsAcrossGateways(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		database, policy := e.Fresh(t), store.Policy{Countries: []string{"*"}, MaxConcurrent: 5}
		gateways := []*fixture{newFixture(t, database, policy), newFixture(t, database, policy)}
		var callers sync.WaitGroup
		var allowed atomic.Int32
		for i := range 12 {
			callers.Go(func() {
				if _, err := gateways[i%2].Authorize(t.Context(), Request{ID: fmt.Sprint(i), Number: ordinary}); err == nil {
					allowed.Add(1)
				}
			})
		}
		if callers.Wait(); allowed.Load() != 5 {
			t.Errorf("%d calls allowed, want 5", allowed.Load())
		}
	})
}

func TestShutdownAndOutage(t *testing.T) {
	f := withUS(t, store.Policy{})
	var log bytes.Buffer
	f.cfg.Log = slog.New(slog.NewTextHandler(&log, nil))
	stopped, cancel := context.WithCancel(t.Context())
	cancel()
	f.Record(store.CDR{ID: "stored", Direction: store.Inbound, StartedAt: f.now})
	must.Succeed(t, f.Run(stopped))

	must.Succeed(t, f.store.Close())
	f.dial("ann", "r", ordinary, CodeUnavailable)
	f.Record(store.CDR{ID: "logged", Direction: store.Inbound, StartedAt: f.now})
	must.Succeed(t, f.Run(stopped))
	if got := f.Stats(); got != (Stats{Refused: 1, CDRsStored: 1, CDRsDropped: 1}) || !strings.Contains(log.String(), "logged") {
		t.Errorf("stats %+v, log %s", got, &log)
	}
}
