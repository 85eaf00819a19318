package member

import (
	"errors"
	"testing"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/feature/cluster/dbcluster"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestOnlyTheLastMemberServesAloneWithTheBuiltInDatabase(t *testing.T) {
	builtIn, data := "postgres://sotto_core@"+dbcluster.FormatHosts()+"/sotto_core", t.TempDir()
	for _, step := range []struct {
		wasLast  bool
		database string
		want     error
	}{
		{false, builtIn, errDeparted},
		{false, "", nil},
		{true, builtIn, nil},
	} {
		must.Succeed(t, recordDeparture(datadir.Cluster(data), step.wasLast))
		var settings config.Config
		settings.Store.Database = step.database
		if _, err := Open(Config{DataDir: data, Settings: settings}); !errors.Is(err, step.want) {
			t.Errorf("%+v: %v", step, err)
		}
		if lines := AddChecks(nil, settings, data, "", nil); (len(lines) == 1 && lines[0].Do == departureRemedy) != (step.want != nil) {
			t.Errorf("%+v: doctor says %+v", step, lines)
		}
	}
}
