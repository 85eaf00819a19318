package operations

import (
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
)

func TestBackupsAndACMEReportOutcomesWithoutASecondFinding(t *testing.T) {
	now := time.Now()
	want := dependency.Outcomes{LastSuccess: now.Add(-time.Hour), Error: "refused"}
	for _, got := range [][]dependency.Status{
		describeDestinations([]adminops.BackupStatus{
			{Destination: "/a", LastBackupAt: now}, {Destination: "/a", LastBackupAt: want.LastSuccess, Error: want.Error}, {Destination: "/a", LastBackupAt: now},
		}, now),
		describeACME(tlscert.Status{ACME: true, Origin: tlscert.OriginACME, NotBefore: want.LastSuccess, IssuanceError: want.Error}, now),
	} {
		if len(got) != 1 || got[0].Outcomes != want || got[0].Failing {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}
