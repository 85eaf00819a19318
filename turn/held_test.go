package turn

import (
	"errors"
	"log/slog"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/internal/net/stun"
	"github.com/sotto-edge/sotto/turn/auth"
)

// sendRefresh returns the response to a Refresh request with valid credentials.
func (s *savingServer) sendRefresh(from source) []byte {
	realm := s.realms[0]
	issued, _ := realm.Auth.Issue("alice", time.Now().Add(time.Hour))
	m := newMessage(stun.NewType(methodRefresh, stun.ClassRequest), stun.TxID{1}).add(stun.AttrUsername, []byte(issued.Username))
	m = m.add(stun.AttrRealm, []byte(realm.name)).add(stun.AttrNonce, []byte(realm.nonces.Load().New(netip.IPv6Loopback(), time.Now())))
	return s.receive(auth.NewKey(issued.Username, realm.name, issued.Password, auth.MD5).Seal(m, auth.SHA1Integrity), &from)
}

func isErrorResponse(b []byte) bool {
	var m stun.Message
	return m.Parse(b) == nil && m.Type.Class() == stun.ClassError
}

func TestClientOfHeldRecordGetsNoError(t *testing.T) {
	for title, lacking := range map[string]Addresses{
		"relayed address": {Relay4: testListener.Addr(), Local: []netip.Addr{testListener.Addr()}},
		"public address":  {Relay4: testListener.Addr(), Floating: []hostaddr.Floating{{IPv6: hostaddr.Mapping{Local: testRelay6, Public: netip.MustParseAddr("2001:db8::2")}}}},
	} {
		t.Run(title, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var log strings.Builder
				active, s := startSaving(t, "", false, nil), startSaving(t, "", true, func(c *Config) { c.Log = slog.New(slog.NewTextHandler(&log, nil)) })
				active.expect(0, active.findClient(1, 1), methodAllocate, maxLifetime, request{family: familyIPv6})
				active.expect(0, active.findClient(1, 1), methodRefresh, defaultLifetime, request{})
				active.sendSnapshot(s)
				s.SetAddresses(lacking)
				if s.HasAllocations() || s.sendRefresh(s.findClient(1, 1)) != nil {
					t.Error("the client of a held record gets a response")
				}
				if synctest.Wait(); !strings.Contains(log.String(), "held=1") {
					t.Errorf("the log does not count the held record:\n%s", &log)
				}
				if !isErrorResponse(s.sendRefresh(s.findClient(1, 2))) {
					t.Error("another client gets no error")
				}
				if time.Sleep(defaultLifetime); !isErrorResponse(s.sendRefresh(s.findClient(1, 1))) {
					t.Error("the client of an expired record gets no error")
				}
			})
		})
	}
}

func TestStoppingServerRefusesATermination(t *testing.T) {
	s := startSaving(t, "", false, nil)
	s.expect(0, s.findClient(1, 1), methodAllocate, defaultLifetime, request{})
	id := s.Allocations()[0].ID
	if err := s.Close(); err != nil { // the store and the offloader are still open
		t.Fatal(err)
	}
	if known, unknown := s.End(id), s.End("a_nothing"); !errors.Is(known, ErrStopping) || !errors.Is(unknown, ErrNoAllocation) {
		t.Errorf("a saved allocation: %v; an unknown one: %v", known, unknown)
	}
	if err := s.restart(nil).End(id); err != nil {
		t.Errorf("after the restart: %v", err)
	}
}

func TestSupersededAllocationGetsNoError(t *testing.T) {
	s := startSaving(t, "", false, func(c *Config) { c.Limits.SourceRequests, c.Limits.Requests = 1e9, 1e9 })
	c := s.findClient(1, 1)
	s.expect(0, c, methodAllocate, defaultLifetime, request{})
	id, done := s.Allocations()[0].ID, make(chan struct{})
	go func() {
		defer close(done)
		for range 2000 {
			newer := recordSource{s.Server}.MakeRecord(id)
			newer.Revision = s.store.NextRevision() + uint64(time.Hour)
			s.store.Put(newer)
			s.applyMerged([]string{id})
		}
	}()
	failed := 0
	for !isDone(done) {
		if isErrorResponse(s.sendRefresh(c)) {
			failed++
		}
	}
	if failed > 0 {
		t.Errorf("%d requests have failed", failed)
	}
}

func TestExpiredCredentialsMoveAnAllocation(t *testing.T) {
	s := startSaving(t, "", false, nil)
	ticket := s.expect(0, s.findClient(1, 1), methodAllocate, defaultLifetime, request{mobile: true}).ticket
	realm := s.realms[0]
	for i, c := range []struct {
		method       stun.Method
		user, ticket string
		succeeds     bool
	}{
		{methodRefresh, "alice", "unknown", false},
		{methodRefresh, "bob", ticket, false},
		{methodAllocate, "alice", ticket, false},
		{methodRefresh, "alice", ticket, true},
	} {
		issued, _ := realm.Auth.Issue(c.user, time.Now().Add(-time.Hour))
		m := newMessage(stun.NewType(c.method, stun.ClassRequest), stun.TxID{1}).add(attrMobilityTicket, []byte(c.ticket))
		m = m.add(stun.AttrUsername, []byte(issued.Username)).add(stun.AttrRealm, []byte(realm.name))
		m = m.add(stun.AttrNonce, []byte(realm.nonces.Load().New(netip.IPv6Loopback(), time.Now())))
		from := s.findClient(2, 1+i)
		b := s.receive(auth.NewKey(issued.Username, realm.name, issued.Password, auth.MD5).Seal(m, auth.SHA1Integrity), &from)
		if isErrorResponse(b) == c.succeeds || (s.table.get(from.fiveTuple) != nil) != c.succeeds {
			t.Errorf("%+v: response %x", c, b)
		}
	}
}

func TestReplayKeepsAnEarlierPublicAddress(t *testing.T) {
	earlier := netip.MustParseAddr("203.0.113.1")
	for _, now := range []netip.Addr{{}, netip.MustParseAddr("203.0.113.2")} {
		s := startSaving(t, "", false, nil)
		s.SetAddresses(Addresses{Relay4: testListener.Addr(), Public4: earlier})
		before := s.expect(0, s.findClient(1, 1), methodAllocate, defaultLifetime, request{}).relayed
		s.stop()
		s = startSaving(t, s.path, true, nil)
		s.SetAddresses(Addresses{Relay4: testListener.Addr(), Public4: now})
		if a := s.table.get(s.findClient(1, 1).fiveTuple); a == nil || a.rel.public != before[0] || before[0].Addr() != earlier {
			t.Errorf("with the public address %v, the allocation at %v is not restored", now, before[0])
		}
	}
}
