package ua

import (
	"fmt"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"
)

var office = netip.MustParseAddr("198.18.7.1")

func newTestGuard(limits Limits) *Guard {
	return newGuard(limits, func(netip.Addr) bool { return false }, &counters{}, newSampledLog(discardLog))
}

func newOfficePeer(port uint16) Peer {
	return Peer{Transport: TLS, Addr: netip.AddrPortFrom(office, port)}
}

// Wrong passwords block one account at one source, and not its registered phone.
func TestBlockCoversOneAccountAtOneSource(t *testing.T) {
	g := newTestGuard(Limits{})
	stale, registered := newOfficePeer(1), newOfficePeer(2)
	g.retainPhone(registered, "alice")
	for range 100 {
		g.recordAttempt(stale, "alice", false)
		if g.recordAttempt(registered, "alice", true) != 0 {
			t.Fatal("the registered phone is blocked")
		}
	}
	elsewhere := Peer{Addr: netip.AddrPortFrom(office.Next(), 1)}
	if g.recordAttempt(stale, "alice", true) == 0 || g.recordAttempt(stale, "bob", true) != 0 || g.recordAttempt(elsewhere, "alice", true) != 0 {
		t.Errorf("blocks: %+v", g.ListBlocks())
	}
	for range 10 { // behind a proxy, a guesser shares the phone's flow
		g.recordAttempt(registered, "alice", false)
	}
	if g.recordAttempt(registered, "alice", true) == 0 {
		t.Error("a registered flow has unlimited attempts")
	}
	if !g.ForgetFailures(func(_ netip.Prefix, user string) bool { return user == "alice" }) || len(g.ListBlocks()) != 0 {
		t.Errorf("after lifting: %+v", g.ListBlocks())
	}
}

// Naming a phone's port in Via does not make a request that phone's.
func TestViaPortDoesNotIdentifyAPhone(t *testing.T) {
	a := startAgent(t, Config{
		Accounts: lookUpAlice(SHA256), Limits: Limits{PasswordFailures: 1},
		Profile: func(netip.Addr) Profile { return Profile{ResponsePort: ViaPortIfDirect} },
	})
	phone, neighbor := connectPeer(t, a, UDP), connectPeer(t, a, UDP)
	challenge := phone.request("REGISTER", 401, toAlice)
	phone.request("REGISTER", 200, toAlice, authorize(t, challenge, "alice", "secret", 1))
	via := fmt.Sprintf("Via: SIP/2.0/UDP %s;branch=z9hG4bKneighbor", phone.conn.LocalAddr())
	neighbor.send("REGISTER", toAlice, via, authorize(t, challenge, "alice", "wrong", 2))
	phone.expect(403)
	phone.request("REGISTER", 200, toAlice, authorize(t, challenge, "alice", "secret", 3))
}

func TestPasswordGuessesInADay(t *testing.T) {
	for _, c := range []struct {
		names    int
		interval time.Duration
		most     int
	}{{1, time.Second, 90}, {1, 70 * time.Second, 90}, {10, time.Second, 900}, {5000, time.Second, 200}} {
		synctest.Test(t, func(t *testing.T) {
			g, guesses := newTestGuard(Limits{}), 0
			for i := range int(24 * time.Hour / c.interval) {
				if g.recordAttempt(newOfficePeer(uint16(i)), fmt.Sprint(i%c.names), false) == 0 {
					guesses++
				}
				g.removeIdleSources(<-time.After(c.interval))
			}
			if guesses > c.most {
				t.Errorf("%+v: %d guesses", c, guesses)
			}
			if g.removeIdleSources(time.Now().Add(3 * maxBlockTime)); g.sources.Len()+g.attempts != 0 {
				t.Errorf("%+v: the source is not forgotten", c)
			}
		})
	}
}

// Neither a neighbor nor other sources use up the limits of a registered phone.
func TestRegisteredPhonesHaveTheirOwnLimits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newTestGuard(Limits{Connections: 4, ConnectionsPerSource: 2})
		connect := func(addr netip.Addr) bool {
			_, ok := g.admitConnection(addr)
			return ok
		}
		for port := range uint16(200) {
			if !connect(office) {
				t.Fatalf("phone %d is refused", port)
			}
			g.retainPhone(newOfficePeer(1+port), fmt.Sprint(port))
		}
		others := 0
		for addr := office.Next(); connect(addr); addr = addr.Next() {
			others++
		}
		if got := [...]bool{connect(office), connect(office), connect(office)}; others != 4 || got != [...]bool{true, true, false} {
			t.Errorf("%d connections of other sources, and then of the office: %v", others, got)
		}
		<-time.After(time.Second)
		countAdmitted := func(port uint16) (n int) {
			for g.admitMessage(TLS, newOfficePeer(port).Addr) == admitAll {
				n++
			}
			return n
		}
		if neighbor, phone := countAdmitted(999), countAdmitted(1); neighbor > 1000 || phone != phoneRate {
			t.Errorf("%d messages of a neighbor, and then %d of a phone", neighbor, phone)
		}
	})
}
