package member

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/cluster/pki"
)

func TestAssessRedundancy(t *testing.T) {
	serving := func(state node.State, sessions int) node.Info {
		return node.Info{State: state, Load: node.Load{Sessions: sessions, MaxSessions: 100}}
	}
	idle, witness := serving(node.Alive, 0), node.Info{State: node.Alive, WitnessOnly: true}
	for _, tt := range []struct {
		nodes []node.Info
		want  string
	}{
		{[]node.Info{idle}, "no standby"},
		{[]node.Info{idle, witness, serving(node.Draining, 0)}, "no standby"},
		{[]node.Info{idle, idle, serving(node.Failed, 0)}, "must rejoin"},
		{[]node.Info{idle, idle, witness}, "any one node may fail"},
		{[]node.Info{serving(node.Alive, 60), serving(node.Alive, 41), witness}, "101 sessions do not fit"},
		{[]node.Info{serving(node.Alive, 100), serving(node.Alive, 100), idle}, "any one node may fail"},
	} {
		if ok, text := assessRedundancy(tt.nodes, nil); !strings.Contains(text, tt.want) || ok != strings.HasPrefix(tt.want, "any") {
			t.Errorf("%+v: got %v, %q; want %q", tt.nodes, ok, text, tt.want)
		}
	}
}

func TestCheckNodeLink(t *testing.T) {
	for want, change := range map[string]func(*admin.NodeLink){
		"ok good":                 func(l *admin.NodeLink) { l.ClockSkewSeconds, l.RTTSeconds = 1.2, 0.5 },
		"warn refused":            func(l *admin.NodeLink) { *l = admin.NodeLink{OutboundError: "refused"} },
		"warn cannot connect":     func(l *admin.NodeLink) { l.InboundError = "timeout" },
		"warn over UDP":           func(l *admin.NodeLink) { l.UDPError = "timeout" },
		"warn by -3.0 s":          func(l *admin.NodeLink) { l.ClockSkewSeconds = -3 },
		"warn runs version 2":     func(l *admin.NodeLink) { l.Version = "2" },
		"fail different database": func(l *admin.NodeLink) { l.SameDatabase = false },
	} {
		l := admin.NodeLink{Version: "1", SameDatabase: true}
		change(&l)
		status, text, _ := strings.Cut(want, " ")
		if got := checkNodeLink(l, admin.Node{Version: "1"}, "good"); len(got) != 1 || string(got[0].Status) != status || !strings.Contains(got[0].Found, text) {
			t.Errorf("got %+v, want %s", got, want)
		}
	}
}

func TestCheckNodeCertificate(t *testing.T) {
	now := time.Now()
	for left, want := range map[time.Duration]doctor.Status{pki.Lifetime: doctor.OK, pki.RenewBefore - time.Hour: doctor.OK, time.Hour: doctor.Warn, -time.Hour: doctor.Warn} {
		if got := checkNodeCertificate(now.Add(left), now); got.Status != want {
			t.Errorf("%s left: %+v", left, got)
		}
	}
}

func TestInitRefusesNodeThatRunsOnSQLite(t *testing.T) {
	a := &Admin{DataDir: t.TempDir(), Reload: func() (cfg config.Config, err error) {
		cfg.Store.Database = "postgres:///sotto"
		return cfg, nil
	}}
	for _, force := range []bool{false, true} {
		if _, err := a.InitCluster(t.Context(), force); err == nil || !strings.Contains(err.Error(), "stop the node") {
			t.Errorf("force=%v: %v", force, err)
		}
	}
	if files, err := os.ReadDir(a.DataDir); err != nil || len(files) > 0 {
		t.Errorf("the data directory has changed: %v, %v", files, err)
	}
}
