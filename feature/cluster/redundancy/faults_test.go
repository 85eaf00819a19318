package redundancy

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/feature/cluster/node"
)

func TestClockFault(t *testing.T) {
	sent := time.Now()
	for offset, want := range map[time.Duration]string{-7 * time.Minute: "420 s ahead", -4 * time.Second: "", time.Minute: "", 70 * time.Second: "10 s behind"} {
		var r Report
		r.checkClock("n1", sent, sent.Add(offset), sent.Add(time.Minute))
		if (len(r.faults) == 0) != (want == "") || want != "" && !strings.Contains(r.faults[0].Found, want) {
			t.Errorf("offset %s: got %v, want %q", offset, r.faults, want)
		}
	}
}

func TestRewindIsOneFinding(t *testing.T) {
	rewind := health.Fault{Kind: health.DatabaseRewound, Subject: "kms", Found: "its data went back", Remedy: "acknowledge it"}
	for name, tt := range map[string]struct {
		fault        health.Fault
		databaseDown bool
		want         int
	}{
		"unacknowledged":   {rewind, false, 1},
		"another fault":    {health.Fault{Kind: health.DiskFull}, false, 0},
		"during an outage": {rewind, true, 0}, // its remedy needs the database
	} {
		r := Report{databaseDown: tt.databaseDown}
		NewRewindCheck(func() []health.Fault { return []health.Fault{tt.fault} })(t.Context(), &r)
		got := mergeReports([]node.Info{{ID: "a"}, {ID: "b"}}, []Report{r, r}).SinglePoints
		if len(got) != tt.want || tt.want > 0 && (!strings.HasPrefix(got[0].Found, "kms: its data went back") || got[0].Remedy != rewind.Remedy) {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestConnectionsCountMembersAndDatabases(t *testing.T) {
	var cfg config.Config
	cfg.Store.Database, cfg.KMS.Database, cfg.Identity.Database = "postgres://a@db/a", "postgres://b@db/b", "postgres://c@other/c"
	nodes := countServingNodes([]node.Info{{State: node.Alive}, {State: node.Failed}, {WitnessOnly: true}})
	for limit, fits := range map[int]bool{2 * (coreConnections + serviceConnections): true, 2*(coreConnections+serviceConnections) - 1: false} {
		if found, _ := CheckConnections(limit, nodes, CountDatabases(cfg)); (found == "") != fits {
			t.Errorf("limit %d: %q", limit, found)
		}
	}
}

func TestAddressFaults(t *testing.T) {
	const a, b = "203.0.113.1", "203.0.113.2"
	parse := netip.MustParseAddrPort
	for name, c := range map[string]struct{ public, peer, peerRegion, records, want string }{
		"own addresses":          {public: a + ":0", peer: b + ":443", records: "203.0.113.9"},
		"the balancer's":         {public: a + ":0", peer: b + ":443", records: a, want: "the cluster's address"},
		"a record for each node": {public: a + ":0", peer: b + ":443", records: a + " " + b},
		"alone in its region":    {public: a + ":0", peer: b + ":443", peerRegion: "far", records: a},
		"a port for each node":   {public: a + ":443", peer: a + ":444", records: a},
		"one NAT gateway":        {public: a + ":0", peer: a + ":443", want: "the same address"},
		"missing":                {peer: b + ":443", want: "no public address"},
		"private cluster":        {peer: "100.64.0.2:443"},
		"private branch":         {peer: b + ":443", peerRegion: "far"},
	} {
		bridge := parse("172.17.0.1:443") // on every machine
		view := addressView{self: node.Info{ID: "n1", State: node.Alive, Media: []netip.AddrPort{bridge}}}
		if c.public != "" {
			view.public, view.self.Media = []netip.AddrPort{parse(c.public)}, append(view.self.Media, parse(a+":443"))
		}
		view.nodes = []node.Info{view.self, {ID: "n2", State: node.Alive, Region: c.peerRegion, Media: []netip.AddrPort{bridge, parse(c.peer)}}}
		for record := range strings.FieldsSeq(c.records) {
			view.cluster = append(view.cluster, netip.MustParseAddr(record))
		}
		if got := view.findFault(); (got == nil) != (c.want == "") || got != nil && !strings.Contains(got.Found, c.want) {
			t.Errorf("%s: got %v, want %q", name, got, c.want)
		}
	}
}
