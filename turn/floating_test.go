package turn

import (
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/internal/net/hostaddr"
)

func TestRequestsWaitForExpectedRecords(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startSaving(t, "", false, nil)
		known, unknown := s.findClient(1, 1), s.findClient(1, 2)
		s.expect(0, known, methodAllocate, defaultLifetime, request{})
		s.store.ExpectRecords(time.Now().Add(time.Second))
		if !s.awaitsReplay(methodRefresh, &unknown) || s.awaitsReplay(methodAllocate, &unknown) || s.awaitsReplay(methodRefresh, &known) {
			t.Error("only a request that would get error 437 must wait")
		}
		if time.Sleep(time.Second); s.awaitsReplay(methodRefresh, &unknown) {
			t.Error("a request waits for records that are overdue")
		}
	})
}

func TestAllocationIsPinnedUnlessItsRelayedAddressFloats(t *testing.T) {
	s, called := startSaving(t, "", false, nil), testListener.Addr()
	public := netip.MustParseAddr("198.19.255.1")
	s.SetAddresses(Addresses{Relay4: netip.MustParseAddr("198.18.9.9"), Relay6: testRelay6, Floating: []hostaddr.Floating{{IPv4: hostaddr.Mapping{Local: called, Public: public}}}})
	if res := s.expect(0, s.findClient(1, 1), methodAllocate, defaultLifetime, request{}); res.relayed[0].Addr() != public {
		t.Errorf("relayed at %s, want %s", res.relayed[0], public)
	}
	s.expect(0, s.findClient(1, 2), methodAllocate, defaultLifetime, request{family: familyIPv6})
	if loads, total := s.CountFloating(); total != 2 || loads[called] != (FloatingLoad{Movable: 1, Pinned: 1}) {
		t.Errorf("%+v of %d", loads, total)
	}
}
