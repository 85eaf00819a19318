package member

import (
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/control/edition"
	"github.com/sotto-edge/sotto/feature/cluster/dbcluster"
)

func TestRemovedNodeHasOneRemedy(t *testing.T) {
	for hosts, want := range map[string]string{
		dbcluster.FormatHosts(): "join again with `ssh n1 sotto-edge setup invite | sotto-edge setup join`",
		"db.example.org":        "run `sotto-edge ctl cluster leave`, and then join again",
	} {
		var cfg config.Config
		cfg.Store.Database = "postgres://core@" + hosts + "/core"
		lines := []doctor.Line{{Check: "clock", Do: "set it"}, {Check: "database", Do: "check PostgreSQL"}, {Check: "database ports", Do: "repair the server"}}
		var remedies []string
		for _, l := range reportRemoval(lines, cfg, "n1", "it was removed") {
			remedies = append(remedies, edition.Edge.RenameCommands(l.Do))
		}
		if !slices.Equal(remedies, []string{"set it", want}) {
			t.Errorf("%s: got %q", hosts, remedies)
		}
	}
}
