package budget

import (
	"log/slog"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"
)

const testLimit = 128 << 20

func newTestBudget(limit int) *Budget { return New(limit, slog.New(slog.DiscardHandler)) }

func makeSource(i int) netip.Prefix {
	return netip.PrefixFrom(netip.AddrFrom4([4]byte{198, 18, byte(i >> 8), byte(i)}), 32)
}

// holder is an account that records its eviction.
type holder struct {
	*Account
	evictions int
}

func hold(b *Budget, source, bytes int) *holder {
	h := new(holder)
	h.Account = b.Open(makeSource(source), func() { h.evictions++ })
	h.Charge(bytes)
	return h
}

func TestTheHeaviestSourceLosesItsOldestStalledAccount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newTestBudget(testLimit)
		slow, busy := hold(b, 1, 1<<20), hold(b, 2, 1<<20)
		oldest, younger := hold(b, 2, 63<<20), hold(b, 2, 63<<20)
		time.Sleep(stallTime)
		busy.NoteProgress()
		newcomer := hold(b, 3, ConnCost)
		if oldest.evictions != 1 || slow.evictions+busy.evictions+younger.evictions+newcomer.evictions != 0 {
			t.Errorf("evictions: oldest %d, younger %d, busy %d, another source %d, newcomer %d",
				oldest.evictions, younger.evictions, busy.evictions, slow.evictions, newcomer.evictions)
		}
		if oldest.Charge(1) || b.Stats().Evicted != 1 {
			t.Errorf("the evicted account accepts a charge, or is not counted: %+v", b.Stats())
		}
	})
}

func TestOneFastSourceEvictsNobodyElse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newTestBudget(testLimit)
		slow := hold(b, 1, ConnCost)
		time.Sleep(time.Minute)
		first := hold(b, 2, ConnCost)
		for range 20_000 {
			hold(b, 2, ConnCost)
		}
		if slow.evictions != 0 || first.evictions != 0 {
			t.Errorf("evictions: %d of another source, %d of the crowd's first arrival", slow.evictions, first.evictions)
		}
	})
}

// All participants of an office resume at once, and try again until they have shown their credential.
func TestAnOfficeResumesDuringAFlood(t *testing.T) {
	for _, perSecond := range []int{500, 2000, 10_000} {
		synctest.Test(t, func(t *testing.T) {
			b := newTestBudget(testLimit)
			next := 0
			flood := func() {
				for range perSecond / 5 {
					hold(b, 1+next%1000, 2*ConnCost)
					next++
				}
				time.Sleep(200 * time.Millisecond)
			}
			for b.Stats().Evicted < 4000 {
				flood()
			}
			waiting := 2000
			for start := time.Now(); waiting > 0 && time.Since(start) < 10*time.Second; {
				var attempts []*holder
				for range waiting {
					attempts = append(attempts, hold(b, 0, ConnCost+InputFactor*(8<<10)))
				}
				flood()
				for _, attempt := range attempts {
					if attempt.accept(); attempt.evictions == 0 {
						waiting--
					}
				}
			}
			if waiting > 0 {
				t.Errorf("%d connections per second keep %d participants out", perSecond, waiting)
			}
		})
	}
}

// A browser holds more than each address of the flood, and needs 200 ms for each step.
func TestANewcomerSurvivesAThousandSources(t *testing.T) {
	for _, perSecond := range []int{500, 2000, 10_000, 50_000} {
		synctest.Test(t, func(t *testing.T) {
			b := newTestBudget(testLimit)
			next := 0
			flood := func() {
				for range perSecond / 5 {
					hold(b, 1+next%1000, 2*ConnCost)
					next++
				}
				time.Sleep(200 * time.Millisecond)
			}
			for b.Stats().Evicted < 4000 {
				flood()
			}
			newcomer := hold(b, 0, 512<<10)
			for range 25 {
				flood()
				newcomer.NoteProgress()
			}
			if newcomer.evictions != 0 {
				t.Errorf("the newcomer was evicted by %d connections per second", perSecond)
			}
		})
	}
}

// No source has a debt yet, and the budget has room for only 200 connections.
func TestANewcomerSurvivesTheStartOfAFlood(t *testing.T) {
	b := newTestBudget(8 << 20)
	for i := range 300 {
		hold(b, 1+i, ConnCost)
	}
	newcomer := hold(b, 0, 256<<10)
	for i := range 100 {
		hold(b, 301+i, ConnCost)
	}
	if newcomer.evictions != 0 {
		t.Error("the newcomer was evicted")
	}
}

func TestANewcomerOutlastsLargerConnections(t *testing.T) {
	b := newTestBudget(ServiceLimit)
	newcomer := hold(b, 0, ConnCost)
	for i := range 1000 {
		hold(b, 1+i, 512<<10)
	}
	if newcomer.evictions != 0 {
		t.Error("the newcomer was evicted")
	}
}

func TestAReserveIsIndependent(t *testing.T) {
	b := newTestBudget(1 << 20)
	admin := hold(b.AddReserve(1<<20), 1, 1<<20)
	hold(b, 1, 2<<20)
	if want := (Stats{Bytes: 1 << 20, Limit: 2 << 20, Evicted: 1}); admin.evictions != 0 || b.Stats() != want {
		t.Errorf("%d evictions from the reserve, %+v", admin.evictions, b.Stats())
	}
}

func TestTheBooksBalance(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		const limit = 1 << 20
		b := newTestBudget(limit)
		holders := []*holder{hold(b, 0, 1)}
		pick := func(t *rapid.T) *holder { return rapid.SampledFrom(holders).Draw(t, "account") }
		source, size := rapid.IntRange(0, 4), rapid.IntRange(-limit/4, limit/2)
		t.Repeat(map[string]func(*rapid.T){
			"open":     func(t *rapid.T) { holders = append(holders, hold(b, source.Draw(t, "source"), size.Draw(t, "size"))) },
			"charge":   func(t *rapid.T) { pick(t).Charge(size.Draw(t, "size")) },
			"move":     func(t *rapid.T) { pick(t).Move(makeSource(source.Draw(t, "source"))) },
			"progress": func(t *rapid.T) { pick(t).NoteProgress() },
			"release":  func(t *rapid.T) { pick(t).Release() },
			"": func(t *rapid.T) {
				sum := 0
				for _, h := range holders {
					if sum += h.held; h.evictions > 1 {
						t.Fatal("an account was evicted twice")
					}
				}
				if held := b.Stats().Bytes; held != sum || held > limit {
					t.Fatalf("the budget holds %d, its accounts %d", held, sum)
				}
			},
		})
		for _, h := range holders {
			h.Release()
		}
		b.decayDebts(time.Now().Add(time.Hour))
		if b.held != 0 || len(b.sources)+len(b.heaviest)+b.accounts.Len() != 0 {
			t.Fatalf("%d bytes and %d sources remain", b.held, len(b.sources))
		}
	})
}
