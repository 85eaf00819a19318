package dbsetup

import (
	"fmt"
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/dbcluster"

	"github.com/sotto-edge/sotto/test/lab/must"
)

// The servers are a, b and c, and the command runs on a.
func TestCopySelection(t *testing.T) {
	at := func(version int, timeline uint32, lsn uint64) serverState {
		return serverState{listens: true, hasPatroni: true, position: position{Version: version, Timeline: timeline, LSN: lsn}}
	}
	old, recent, silent := at(15, 2, 10), at(15, 2, 20), serverState{}
	leader, deposed, withoutPatroni := recent, recent, recent
	leader.isLeader, leader.isWritable, deposed.isWritable, withoutPatroni.hasPatroni = true, true, true, false
	upgraded, recovered := at(17, 1, 99), old
	upgraded.System, recovered.Recovery = "other", 1
	lockedOut, followed, exiting := withoutPatroni, at(17, 2, 5), serverState{listens: true}
	lockedOut.System, followed.System = "former", "other"
	empty, unreadable := serverState{listens: true, hasPatroni: true, isEmpty: true}, serverState{listens: true, hasPatroni: true}
	retired, recentRetired, stale := lockedOut, lockedOut, withoutPatroni
	retired.FormerData, retired.LSN, recentRetired.FormerData, recentRetired.LSN = "data.postgresql-15", 15, "data.postgresql-15", 25
	stale.FormerData, stale.System = "data.stale", "other"
	for _, tt := range []struct {
		name               string
		quorum, stranded   bool
		servers            [3]serverState
		off, removed, want string
		formerData         string
	}{
		{name: "primary", quorum: true, servers: [3]serverState{old, leader, silent}, off: "c", want: "still has a primary"},
		{name: "primary without a quorum", servers: [3]serverState{leader, silent, silent}, off: "bc", want: "a alone=true loss=true"},
		{name: "stranded primary", quorum: true, stranded: true, servers: [3]serverState{leader, silent, silent}, off: "bc", want: "a alone=true loss=false"},
		{name: "further log", quorum: true, servers: [3]serverState{old, recent, silent}, off: "c", want: "b alone=false loss=true"},
		{name: "later timeline", quorum: true, servers: [3]serverState{recent, old, at(15, 3, 5)}, want: "c alone=false loss=false"},
		{name: "later version", quorum: true, servers: [3]serverState{recent, at(17, 2, 5), old}, want: "b alone=false loss=false"},
		{name: "unfinished upgrade", quorum: true, servers: [3]serverState{upgraded, recent, old}, want: "b alone=false loss=true"},
		{name: "lost upgrade", quorum: true, servers: [3]serverState{lockedOut, lockedOut, silent}, off: "c", want: "a alone=true loss=true"},
		{name: "closed copy after an upgrade", quorum: true, servers: [3]serverState{lockedOut, exiting, silent}, off: "c", want: "on node b cannot be read"},
		{name: "closed copy beside an upgraded one", quorum: true, servers: [3]serverState{followed, exiting, silent}, off: "c", want: "run this command there too"},
		{name: "upgraded elsewhere", quorum: true, servers: [3]serverState{lockedOut, followed, silent}, off: "c", want: "newest copy is on node b"},
		{name: "upgraded here", quorum: true, servers: [3]serverState{followed, lockedOut, silent}, off: "c", want: "a alone=false loss=true"},
		{name: "upgrade never promoted", quorum: true, servers: [3]serverState{upgraded, lockedOut, silent}, off: "c", want: "newest copy is on node b"},
		{name: "former data", quorum: true, servers: [3]serverState{recentRetired, retired, silent}, off: "c", want: "a alone=true loss=true data.postgresql-15"},
		{name: "former data of this database", quorum: true, servers: [3]serverState{stale, stale, stale}, want: "a alone=true loss=true data.stale"},
		{name: "newer former data", quorum: true, servers: [3]serverState{lockedOut, recentRetired, silent}, off: "c", want: "newest copy is on node b"},
		{name: "older former data", quorum: true, servers: [3]serverState{retired, lockedOut, silent}, off: "c", want: "newest copy is on node b"},
		{name: "former data elsewhere", quorum: true, servers: [3]serverState{empty, stale, silent}, off: "c", want: "newest copy is on node b"},
		{name: "closed former data", quorum: true, servers: [3]serverState{lockedOut, empty, silent}, off: "c", want: "node b has no copy in use"},
		{name: "damaged former data", quorum: true, servers: [3]serverState{empty, stale, silent}, formerData: "data.discarded", off: "c", want: "data.discarded cannot be read"},
		{name: "needless former data", quorum: true, servers: [3]serverState{empty, old, silent}, formerData: "data.stale", off: "c", want: "b alone=false loss=true"},
		{name: "all empty", quorum: true, servers: [3]serverState{empty, empty, silent}, off: "c", want: "run this command on each other server"},
		{name: "given up before", servers: [3]serverState{recovered, at(15, 3, 99), old}, want: "a alone=true"},
		{name: "equal copies", servers: [3]serverState{withoutPatroni, withoutPatroni, old}, want: "a alone=true loss=false"},
		{name: "newer elsewhere", servers: [3]serverState{old, old, withoutPatroni}, want: "newest copy is on node c"},
		{name: "empty disk", quorum: true, servers: [3]serverState{empty, old, old}, want: "b alone=false loss=true"},
		{name: "no copy", servers: [3]serverState{empty, silent, silent}, off: "bc", want: "no server has a copy"},
		{name: "unconfirmed", servers: [3]serverState{old, silent, silent}, off: "b", want: "copy: c. Start each"},
		{name: "whole command", servers: [3]serverState{old, silent, silent}, want: "`sotto setup recover --off b --off c`"},
		{name: "removed", servers: [3]serverState{old, silent, silent}, off: "b", removed: "c", want: "a alone=true loss=true"},
		{name: "not off", servers: [3]serverState{old, unreadable, silent}, off: "bc", want: "node b is not off"},
		{name: "no server", servers: [3]serverState{old, silent, silent}, off: "bcd", want: "node d runs no server"},
		{name: "unreadable", quorum: true, servers: [3]serverState{old, unreadable, old}, want: "on node b cannot be read"},
		{name: "hung Patroni", quorum: true, servers: [3]serverState{old, withoutPatroni, old}, want: "restart sotto-patroni"},
		{name: "still writing", servers: [3]serverState{recent, deposed, silent}, off: "c", want: "restart sotto-patroni"},
		{name: "recovered elsewhere", servers: [3]serverState{old, {listens: true, hasNewKeys: true}, silent}, off: "c", want: "ssh b sotto setup invite"},
	} {
		request := Request{Names: map[netip.Addr]string{}}
		for _, name := range "abcd" {
			addr := findAddress(name)
			request.Names[addr] = string(name)
			if strings.ContainsRune(tt.off, name) {
				request.Off = append(request.Off, addr)
			}
			if strings.ContainsRune(tt.removed, name) {
				request.Removed = append(request.Removed, addr)
			}
		}
		s := survey{hasQuorum: tt.quorum, isStranded: tt.stranded, hasPeer: tt.servers[1].listens || tt.servers[2].listens, system: "other", servers: tt.servers[:]}
		s.formerData = tt.formerData
		for i, name := range "abc" {
			s.servers[i].addr = findAddress(name)
		}
		r, err := selectCopy(s, findAddress('a'), request)
		got := fmt.Sprintf("%s alone=%t loss=%t %s", request.GetName(r.Source), r.Alone, r.MayLose, r.FormerData)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, tt.want) {
			t.Errorf("%s: got %q, want %q", tt.name, got, tt.want)
		}
	}
}

func TestEarlierLossWins(t *testing.T) {
	early, late, unknown := time.Unix(10, 0), time.Unix(20, 0), time.Time{}
	for _, tt := range [][3]time.Time{{early, late, early}, {late, early, early}, {unknown, late, unknown}, {late, unknown, unknown}} {
		var r Recovery
		r.addLoss(tt[0])
		if r.addLoss(tt[1]); !r.MayLose || !r.LastWrite.Equal(tt[2]) {
			t.Errorf("%v and %v: got %+v", tt[0], tt[1], r)
		}
	}
}

func TestPlanIncludesMarkedLoss(t *testing.T) {
	earlier := Recovery{MayLose: true, LastWrite: time.Unix(10, 5)}
	var r Recovery
	must.Succeed(t, r.addMarkedLoss([]byte(`{"ttl": 20}`)))
	if r.MayLose {
		t.Fatal("settings without a mark report a loss")
	}
	must.Succeed(t, r.addMarkedLoss([]byte(must.Get(changeSettings([]byte(`{"ttl": 20}`), earlier.markLoss))(t))))
	if !r.MayLose || !r.LastWrite.Equal(earlier.LastWrite) {
		t.Errorf("got %+v", r)
	}
}

func TestSettingsOfSingleServer(t *testing.T) {
	got := must.Get(changeSettings([]byte(`{"pause": true, "synchronous_mode_strict": true, "postgresql": {"parameters": {"work_mem": 10000000}}}`), allowSingleServer))(t)
	if want := `{"postgresql":{"parameters":{"work_mem":10000000}},"sotto_strict_suspended":true,"synchronous_mode_strict":false}`; got != want {
		t.Errorf("got %s", got)
	}
	for _, damaged := range []string{"", "null", "{}", `{"ttl"`} {
		if _, err := changeSettings([]byte(damaged), allowSingleServer); err == nil {
			t.Errorf("%q would become the whole configuration", damaged)
		}
	}
}

func TestAResumedRecoveryRefusesServersWithAQuorum(t *testing.T) {
	r := Recovery{Alone: true, Left: []netip.Addr{netip.MustParseAddr("127.84.53.2"), netip.MustParseAddr("127.84.53.3")}}
	for i, addr := range r.Left {
		l, err := net.Listen("tcp", netip.AddrPortFrom(addr, dbcluster.EtcdClientPort).String())
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		if err := r.CheckOff(t.Context(), Request{}); (err != nil) != (i == 1) {
			t.Errorf("with %d members of etcd: %v", i+1, err)
		}
	}
}
