package turntest

import (
	"net"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/pion/stun/v4"

	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// The indexes of the guard's counters.
const isKnown, isAnswered, isMalformed, isStray, isFlood, guardVerdicts = 0, 2, 4, 5, 6, 7

func (b *box) readGuardCounters() []uint64 { return b.readCounters("guard_verdicts", guardVerdicts) }

// invalidPackets are a malformed packet, and ChannelData without an allocation.
var invalidPackets = [][]byte{[]byte("nonsense"), {0x40, 7, 0, 1, 'x'}}

// sendWithoutAllocation sends each payload to a port of the server, the given number of times.
func (b *box) sendWithoutAllocation(port, times int, payloads ...[]byte) {
	b.t.Helper()
	var c *net.UDPConn
	var err error
	b.clients.Do(func() { c, err = net.DialUDP("udp", nil, &net.UDPAddr{IP: net.IPv4(198, 18, 1, 1), Port: port}) })
	if err != nil {
		b.t.Fatal(err)
	}
	defer c.Close()
	for range times {
		for _, payload := range payloads {
			if _, err := c.Write(payload); err != nil {
				b.t.Fatal(err)
			}
		}
	}
}

// The kernel drops invalid and excessive traffic of sources without an allocation, and none of a
// client with one, even from the same IP address. An interface that is created again is guarded
// again.
func TestGuardOfAppliance(t *testing.T) {
	t.Parallel()
	b := startBox(t, "tcx")
	client, peer := b.bindChannel("3478")
	b.awaitEngine("tcx", 0)
	const each = 1000
	b.sendWithoutAllocation(3478, each, append(invalidPackets, stun.MustBuild(stun.TransactionID, stun.BindingRequest).Raw)...)
	var got []uint64
	must.WaitFor(t, "the guard to count all packets", func() bool {
		got = b.readGuardCounters()
		return got[isAnswered]+got[isMalformed]+got[isStray]+got[isFlood] >= 3*each
	})
	if got[isMalformed] != each || got[isStray] != each || got[isAnswered] < 500 || got[isAnswered]+got[isFlood] < each {
		t.Errorf("the guard counts %d", got)
	}
	b.exchangeInKernel(client, peer, 200)
	if after := b.readGuardCounters(); after[isKnown] < got[isKnown]+200 {
		t.Errorf("the guard counts %d, then %d", got, after)
	}

	b.server.IP("link del s0")
	b.joinClients()
	must.WaitFor(t, "the guard on the new interface", func() bool {
		on, _ := b.listPrograms("s0")
		return len(on) == 3 // with the relay and the fan-out's ICMP program
	})
	before := b.readGuardCounters()
	b.sendWithoutAllocation(3478, 10, invalidPackets...)
	must.WaitFor(t, "the guard to count all packets", func() bool {
		got = b.readGuardCounters()
		return got[isMalformed] == before[isMalformed]+10 && got[isStray] == before[isStray]+10
	})
	must.WaitFor(t, "the relay to resume", func() bool { return relaysBothWays(client, peer) })
	exchangePackets(t, client, peer, 10)
}

// On the port that TURN shares with media, a channel is relayed in the kernel and participants lose
// no packet, while invalid traffic from the same IP address is dropped.
func TestGuardOfSharedPort(t *testing.T) {
	suite.Require(t, suite.TURN)
	t.Parallel()
	b := startBox(t, "tcx")
	relayed, peer := b.bindChannel("8443")
	b.awaitEngine("tcx", 0)
	b.exchangeInKernel(relayed, peer, 20)

	owner, err := os.ReadFile(datadir.OwnerToken(b.DataDir))
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), participantsVariable+"="+strings.TrimSpace(string(owner)))
	participants := lab.StartProcess(t, b.clients, cmd)
	sent := uint64(0)
	for ; !participants.Exited(); sent += 10 {
		b.sendWithoutAllocation(8443, 10, invalidPackets...)
	}
	must.Succeed(t, participants.AwaitExit(t))
	var got []uint64
	must.WaitFor(t, "the guard to count all packets", func() bool { got = b.readGuardCounters(); return got[isMalformed] >= sent && got[isStray] >= sent })
	if got[isMalformed] != sent || got[isStray] != sent || got[isKnown] < meetingPackets {
		t.Errorf("the guard counts %d, with %d strange packets of each kind", got, sent)
	}
	b.exchangeInKernel(relayed, peer, 20)
}
