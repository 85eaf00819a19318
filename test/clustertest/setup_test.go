//go:build linux

package clustertest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func TestRefusedSetupJoinWritesNothing(t *testing.T) {
	suite.Require(t, suite.Cluster)
	n1 := startLoopbackCluster(t, lab.Config{Nodes: 1, Services: true}).Nodes[0]
	must.Get(n1.Ctl(must.Context(t), "settings", "set", "recording.enabled=true"))(t)
	invite := func() string {
		return must.Get(n1.Run(must.Context(t), "setup", "--config", n1.ConfigFile, "invite"))(t)
	}
	join := func(invitation, dir, name, want string, flags ...string) {
		t.Helper()
		cmd := lab.Command(t, "setup", "--config", filepath.Join(dir, "sotto.toml"), "join", "--set", "cluster.name="+name, "--set", "server.data_dir="+dir+"/data")
		for _, key := range []string{"server.listen", "server.admin_listen", "cluster.listen"} {
			cmd.Args = append(cmd.Args, "--set", key+"="+lab.ReserveAddress(t))
		}
		cmd.Args = append(cmd.Args, flags...)
		cmd.Stdin = strings.NewReader(invitation)
		_, _, out := lab.RunCommand(t, nil, cmd)
		wantText(t, out, want)
	}
	invitation, refused, admitted := invite(), lab.TempDir(t), lab.TempDir(t)
	join(invitation, refused, "n1", "already has a node named n1")
	for key, value := range map[string]string{"cluster.regoin": "eu", "cluster.placement": "nearest", "media.max_sessions": "many", "turn.users_file": refused + "/missing"} {
		join(invitation, refused, "n2", key, "--set", key+"="+value)
	}

	// The invitation is still valid. This node is admitted, but a file keeps it from saving that.
	obstacle := filepath.Join(admitted, "data", "cluster")
	must.Succeed(t, os.Mkdir(filepath.Dir(obstacle), 0o700), os.WriteFile(obstacle, nil, 0o600))
	join(invitation, admitted, "n2", "was admitted, but cannot save")
	join(invitation, refused, "n3", "already used; create another with `sotto setup invite`")

	// Only that node may use its name again.
	invitation = invite()
	join(invitation, refused, "n2", "already has a node named n2")
	must.Succeed(t, os.Remove(obstacle))
	join(invitation, admitted, "n2", "Node n2 joined")
	must.Get(os.Stat(filepath.Join(admitted, "data", "recorder", "service.key")))(t) // the console has turned the recorder on
	if files := must.Get(os.ReadDir(refused))(t); len(files) > 0 {
		t.Errorf("the refused joins wrote %v", files)
	}
}
