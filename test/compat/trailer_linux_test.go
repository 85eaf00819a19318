package compat

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// laterFields makes package sfu that of a later release. It has an optional field, which it logs, and
// a required one while a file exists beside the executable.
const laterFields = `package sfu

import (
	"os"

	"github.com/sotto-edge/sotto/internal/format/plain"
)

func init() {
	executable, _ := os.Executable()
	code := func(c *plain.Coder, s *conferenceState) {
		println("later field, reading:", c.Reading())
		plain.Text(c, &s.ID)
	}
	trailerFields = append(trailerFields,
		trailerField{1000, false, func(*conferenceState) bool { return true }, code},
		trailerField{1001, true, func(*conferenceState) bool { _, err := os.Stat(executable + ".required"); return err == nil }, code})
}
`

// A node takes over a meeting whose checkpoint has an unknown optional field, and is not its standby
// while the checkpoint has an unknown required one.
func TestCheckpointOfALaterRelease(t *testing.T) {
	suite.Require(t, suite.Compat)
	storetest.Need(t)
	current, client, later := currentBinary(t), buildCurrentClient(t), filepath.Join(lab.TempDir(t), "sotto")
	overlay := map[string]any{"Replace": map[string]string{filepath.Join(*tree, "sfu", "later.go"): lab.WriteFile(t, "later.go", laterFields)}}
	must.Get(command(*tree, "go", "build", "-overlay", lab.WriteFile(t, "overlay.json", encodeJSON(t, overlay)), "-o", later, "./cmd/sotto"))(t)

	cluster := startLinkedCluster(t, lab.Config{Binary: current})
	s := &server{Node: cluster.Nodes[0]}
	m := &meeting{url: cluster.URL, room: s.ctl(t, "conferences", "open", "-encryption", "required")["room"].(string)}
	m.join(t, client)
	m.join(t, client)
	before, owner := m.check(t), must.Get(cluster.FindOwner(t.Context(), m.room))(t)
	must.Succeed(t, os.Remove(owner.Binary), os.Symlink(later, owner.Binary))
	upgrade := func(wantInLog string) {
		must.Get(owner.Ctl(must.Context(t), "node", "upgrade", owner.Name))(t)
		must.Succeed(t, owner.WaitUntilProtected(must.Context(t), 1))
		must.WaitFor(t, wantInLog, func() bool { return strings.Contains(owner.Log(), wantInLog) })
	}
	upgrade("later field, reading: false")
	upgrade("later field, reading: true")

	writeFile(t, later+".required", "")
	for _, n := range cluster.Others(owner) {
		must.WaitFor(t, "the refusal by "+n.Name, func() bool { return strings.Contains(n.Log(), "the required field 1001 is unknown") })
	}
	for _, name := range []string{"sotto_cluster_protected_meetings", "sotto_cluster_standby_meetings"} {
		must.WaitFor(t, name+" to be 0", func() bool { return must.Get(cluster.SumMetric(t.Context(), name))(t) == 0 })
	}
	m.check(t)

	must.Succeed(t, os.Remove(later+".required"), owner.WaitUntilProtected(must.Context(t), 1), owner.Kill())
	for i, now := range m.check(t) {
		if now.SecurityCode != before[i].SecurityCode || now.Participant != before[i].Participant {
			t.Errorf("after the takeover: %+v, before: %+v", now, before[i])
		}
	}
}

// startLinkedCluster starts three nodes, each through a symbolic link of its own to the binary.
func startLinkedCluster(t *testing.T, cfg lab.Config) *lab.Lab {
	cfg.Cluster, cfg.Nodes, cfg.Node = true, 3, map[int]lab.NodeConfig{}
	for i := range cfg.Nodes {
		cfg.Node[i] = lab.NodeConfig{Binary: filepath.Join(lab.TempDir(t), "sotto")}
		must.Succeed(t, os.Symlink(cfg.Binary, cfg.Node[i].Binary))
	}
	return lab.Start(t, cfg)
}
