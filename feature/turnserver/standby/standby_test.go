package standby

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/turn/records"
)

var (
	first  = must.GetOrPanic(hostaddr.ParseFloating("198.18.0.100"))
	second = must.GetOrPanic(hostaddr.ParseFloating("198.18.0.101"))
)

// relay is a replicator on a store without a server, which therefore holds all records.
type relay struct {
	*Replicator
	store *records.Store

	isStopping atomic.Bool

	mu       sync.Mutex
	profile  Profile
	received uint64
}

func newRelay(t *testing.T, name, peers string, addresses ...Address) *relay {
	r := &relay{store: records.Open(records.Config{Path: filepath.Join(t.TempDir(), "records")}), profile: Profile{Addresses: addresses, Limit: 10}}
	t.Cleanup(r.store.Close)
	r.Replicator = New(Config{
		Name: name, Store: r.store, ListPeers: func() []string { return strings.Fields(peers) }, Log: slog.New(slog.DiscardHandler),
		Describe: func() Profile {
			r.mu.Lock()
			defer r.mu.Unlock()
			p := r.profile
			p.Addresses = slices.Clone(p.Addresses)
			return p
		},
		CountReceived: func() uint64 { return r.received },
		IsStopping:    r.isStopping.Load,
	})
	return r
}

func newPair(t *testing.T) (active, standby *relay) {
	return newRelay(t, "active", "standby", Address{Floating: first, Held: true}),
		newRelay(t, "standby", "active", Address{Floating: first}, Address{Floating: second, Held: true})
}

// change edits the profile, and waits until the other relay knows and has compared it with its own.
func (r *relay) change(edit func(*Profile)) {
	r.mu.Lock()
	edit(&r.profile)
	r.mu.Unlock()
	time.Sleep(2 * statusInterval)
	synctest.Wait()
}

func (r *relay) put(id string, at hostaddr.Floating) *records.Record {
	expires, bound := time.Now().Add(10*time.Minute), netip.AddrPortFrom(at.IPv4.Local, 50000)
	record := &records.Record{ID: id, Revision: r.store.NextRevision(), Bound: bound, Relayed: bound, Expires: expires, KeepUntil: expires}
	r.store.Put(record)
	return record
}

func (r *relay) listCodes() (codes []string) {
	for _, p := range r.Assess().Problems {
		codes = append(codes, p.Code)
	}
	return codes
}

// serve runs one side of a session until stop or the end of the test.
func (r *relay) serve(t *testing.T, peer string, conn net.Conn) (stop func() error) {
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- r.Exchange(ctx, peer, conn) }()
	stop = sync.OnceValue(func() error {
		cancel()
		return <-done
	})
	t.Cleanup(func() { _ = stop() })
	return stop
}

// connect links two relays. Each message from a to b takes the delay, and passes through tamper if that is set.
func connect(t *testing.T, a, b *relay, delay time.Duration, tamper func(message)) (cut func() error) {
	nearA, fromA := net.Pipe()
	toB, nearB := net.Pipe()
	var links sync.WaitGroup
	t.Cleanup(links.Wait)
	type delayed struct {
		message
		due time.Time
	}
	queue := make(chan delayed, 1024)
	links.Go(func() {
		defer close(queue)
		for m, err := readMessage(fromA); err == nil; m, err = readMessage(fromA) {
			if tamper != nil {
				tamper(m)
			}
			queue <- delayed{m, time.Now().Add(delay)}
		}
	})
	links.Go(func() {
		defer toB.Close()
		for m := range queue {
			time.Sleep(time.Until(m.due))
			_, _ = toB.Write(appendMessage(nil, m.message))
		}
	})
	links.Go(func() {
		defer fromA.Close()
		_, _ = io.Copy(fromA, toB)
	})
	b.serve(t, a.cfg.Name, nearB)
	cut = a.serve(t, b.cfg.Name, nearA)
	time.Sleep(3*delay + 2*statusInterval)
	return cut
}

func TestOnlyRecordsOfSharedAddressesTravel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		active, standby := newPair(t)
		for i := range 5000 { // several batches
			active.put(fmt.Sprint("early", i), first)
		}
		standby.put("other", second)
		if !standby.store.IsExpecting() {
			t.Error("a relay that has just started expects no records")
		}
		connect(t, active, standby, 0, nil)
		active.put("late", first)
		time.Sleep(batchInterval)
		synctest.Wait()
		if a, s := active.store.Stats().Held, standby.store.Stats().Held; a != 5001 || s != 5002 || standby.store.IsExpecting() {
			t.Errorf("the relays hold %d and %d records, want 5001 and 5002", a, s)
		}
		if status := active.Assess(); !status.Survives || len(status.Problems) > 0 {
			t.Errorf("%+v", status)
		}
		if codes := standby.listCodes(); !slices.Equal(codes, []string{NoStandby}) { // for the second address
			t.Errorf("the standby has the problems %q", codes)
		}
	})
}

func TestDelayNeverExtendsALifetime(t *testing.T) {
	for _, delay := range []time.Duration{0, 40 * time.Millisecond, 4 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			active, standby := newPair(t)
			sent := []*records.Record{active.put("early", first)}
			connect(t, active, standby, delay, nil)
			sent = append(sent, active.put("late", first))
			time.Sleep(delay + time.Second)
			for _, want := range sent {
				for _, r := range []*relay{standby, active} {
					if got := r.store.Find(want.ID); got == nil || got.Expires.After(want.Expires) || want.Expires.Sub(got.Expires) > delay+time.Millisecond {
						t.Errorf("with a delay of %s, %s has %+v, want the expiry %s", delay, r.cfg.Name, got, want.Expires)
					}
				}
			}
			if isBehind := slices.Contains(active.listCodes(), NotCaughtUp); isBehind != (delay > maxDelay) {
				t.Errorf("with a delay of %s, the problems are %q", delay, active.listCodes())
			}
		})
	}
}

func TestTerminationNamesUnreachedRelays(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		active, standby := newPair(t)
		terminate := func(id string) []string {
			active.put(id, first)
			active.store.Terminate(id)
			return must.Get(active.store.Confirm(t.Context(), id))(t)
		}
		if unreached := terminate("before"); !slices.Equal(unreached, []string{"standby"}) {
			t.Errorf("without a session: %q", unreached)
		}
		cut := connect(t, active, standby, 0, nil)
		if unreached := terminate("during"); len(unreached) > 0 {
			t.Errorf("with a session: %q", unreached)
		}
		for _, id := range []string{"before", "during"} {
			if r := standby.store.Find(id); r == nil || r.State != records.Terminated {
				t.Errorf("the standby has %+v", r)
			}
		}
		standby.isStopping.Store(true)
		if unreached := terminate("stopping"); !slices.Equal(unreached, []string{"standby"}) {
			t.Errorf("while the other relay stops: %q", unreached)
		}
		_ = cut()
		if unreached := terminate("after"); !slices.Equal(unreached, []string{"standby"}) || !slices.Equal(active.listCodes(), []string{Unreachable}) {
			t.Errorf("after the session: %q, %q", unreached, active.listCodes())
		}
	})
}

func TestOnlyARelayWithPeersKeepsReleases(t *testing.T) {
	for _, peers := range []string{"", "unreachable"} {
		synctest.Test(t, func(t *testing.T) {
			r := newRelay(t, "active", peers, Address{Floating: first, Held: true})
			synctest.Wait()
			record := r.put("released", first)
			time.Sleep(time.Second)
			r.store.Put(&records.Record{ID: record.ID, State: records.Ended})
			time.Sleep(time.Until(record.KeepUntil) - time.Minute)
			if isKept := r.store.Find(record.ID) != nil; isKept != (peers != "") {
				t.Errorf("with the peers %q, the release is kept: %t", peers, isKept)
			}
		})
	}
}

func TestDamagedRecordsKeepARelayFromCountingAsCaughtUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		active, standby := newPair(t)
		active.put("a", first)
		active.put("b", first)
		var once sync.Once
		connect(t, active, standby, 0, func(m message) {
			if m.batch != nil {
				once.Do(func() { m.batch.frames[20]++ })
			}
		})
		if held := standby.store.Stats().Held; held != 1 || standby.store.CountSkipped(records.Damaged) == 0 || !slices.Equal(active.listCodes(), []string{NotCaughtUp}) {
			t.Errorf("%d records are held, and the problems are %q", held, active.listCodes())
		}
		active.store.Terminate("a")
		if unreached := must.Get(active.store.Confirm(t.Context(), "a"))(t); len(unreached) == 0 {
			t.Error("a relay that skips records has confirmed a termination")
		}
		time.Sleep(retryInterval)
		if active.Stats().Connected != 0 {
			t.Error("the session has not ended")
		}
		connect(t, active, standby, 0, nil)
		if standby.store.Find("b") == nil || !active.Assess().Survives {
			t.Errorf("after a new snapshot: %+v", active.Assess())
		}
	})
}

func TestPeerThatBreaksTheRules(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		active, standby := newPair(t)
		active.put("unshared", second)
		huge := *active.put("huge", first)
		huge.Revision++
		huge.Permissions = slices.Repeat([]records.Permission{{Peer: second.IPv4.Local}}, maxPeers+1)
		active.store.Put(&huge)
		sub := active.store.Subscribe(nil)
		defer sub.Close()
		greeting := appendMessage(nil, message{status: &status{Profile: active.profile}})
		forbidden := appendMessage(slices.Clone(greeting), message{batch: &batch{after: time.Hour, frames: must.Get(sub.Next(t.Context()))(t).Frames}})

		for i, input := range [][]byte{
			append(forbidden, kindBatch, 0xff, 0xff, 0xff, 0xff),
			append(slices.Clone(greeting), kindSaved, 0, 0, 0, 1, 0),
			{kindStatus, 0, 0, 0, 1, '['},
			appendMessage(nil, message{saved: new(uint64(1))}),
		} {
			near, far := net.Pipe()
			stop := standby.serve(t, "active", near)
			go func() { _, _ = io.Copy(io.Discard, far) }()
			must.Get(far.Write(input))(t)
			synctest.Wait()
			if err := stop(); !errors.Is(err, errMalformed) || standby.Stats().Malformed != uint64(i+1) {
				t.Errorf("input %d: %v", i, err)
			}
		}
		if held, skipped := standby.store.Stats().Held, standby.store.CountSkipped(records.Foreign); held != 0 || skipped != 2 {
			t.Errorf("%d records are held and %d skipped, want 0 and 2", held, skipped)
		}
	})
}

func TestRelayThatStopsReadingDelaysNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		active, standby := newPair(t)
		near, far := net.Pipe()
		stop := active.serve(t, "standby", near)
		must.Get(far.Write(appendMessage(nil, message{status: &status{Profile: standby.profile}})))(t)
		must.Get(readMessage(far))(t)
		began := time.Now()
		for i := range 20_000 {
			active.put(fmt.Sprint(i), first)
		}
		if time.Since(began) > 0 {
			t.Error("a change has waited")
		}
		time.Sleep(silenceTimeout + time.Second)
		if err := stop(); !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("the session has ended with %v", err)
		}
	})
}

func TestDrainGivesUpAnAddressOnlyToAReadyRelay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		active, standby := newPair(t)
		expect := func(holds bool, when string) {
			t.Helper()
			_ = standby.CheckHold(first.IPv4.Local) // as its keepalived does
			time.Sleep(2 * statusInterval)
			if err := active.CheckHold(first.IPv4.Local); (err == nil) != holds {
				t.Errorf("%s: %v", when, err)
			}
		}
		active.change(func(p *Profile) { p.Draining, p.Addresses[0].Movable = true, 3 })
		expect(true, "without a standby")
		connect(t, active, standby, 0, nil)
		time.Sleep(probeWindow)
		if err := active.CheckHold(first.IPv4.Local); err != nil {
			t.Errorf("with a standby that nothing probes: %v", err)
		}
		expect(false, "with a standby")
		for when, edit := range map[string]func(*Profile){
			"draining":           func(p *Profile) { p.Draining = true },
			"full":               func(p *Profile) { p.Allocations = 8 },
			"with other secrets": func(p *Profile) { p.Credentials = "other" },
			"with other rules":   func(p *Profile) { p.Rules = "other" },
			"without keepalived": func(p *Profile) { p.KeepalivedStopped = true },
		} {
			standby.change(edit)
			expect(true, "with a standby that is "+when)
			standby.change(func(p *Profile) { *p = Profile{Addresses: p.Addresses, Limit: 10} })
		}
		active.change(func(p *Profile) { p.Addresses[0].Pinned = 1 })
		expect(true, "with a call over TCP")
		if active.CheckHold(second.IPv4.Local) == nil {
			t.Error("the relay may hold an address that it does not serve")
		}
	})
}

func TestFailbackEndsNoCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		active, standby := newPair(t)
		expect := func(prefers bool, when string) {
			t.Helper()
			if err := active.CheckPreference(first.IPv4.Local); (err == nil) != prefers {
				t.Errorf("%s: %v", when, err)
			}
		}
		expect(false, "with the address, but cut off")
		active.received++
		expect(true, "with the address and clients")
		active.change(func(p *Profile) { p.Addresses[0].Held = false })
		standby.change(func(p *Profile) { p.Addresses[0] = Address{Floating: first, Held: true, Pinned: 1} })
		expect(false, "without the records")
		connect(t, active, standby, 0, nil)
		expect(false, "during a call over TCP")
		standby.change(func(p *Profile) { p.Addresses[0].Pinned = 0 })
		expect(true, "with the records")
		active.change(func(p *Profile) { p.Draining = true })
		expect(false, "while draining")
	})
}

func FuzzReadMessage(f *testing.F) {
	f.Add(appendMessage(nil, message{status: &status{Profile: Profile{Addresses: []Address{{Floating: first}}}}}))
	f.Add(appendMessage(nil, message{batch: &batch{flags: endsSnapshot, frames: []byte("frames")}}))
	f.Add(appendMessage(nil, message{saved: new(uint64(7))}))
	f.Fuzz(func(t *testing.T, input []byte) {
		m, err := readMessage(bytes.NewReader(input))
		if err != nil || m.status != nil {
			return
		}
		if again, err := readMessage(bytes.NewReader(appendMessage(nil, m))); err != nil || !reflect.DeepEqual(again, m) {
			t.Errorf("%+v became %+v, %v", m, again, err)
		}
	})
}
