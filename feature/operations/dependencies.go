package operations

import (
	"cmp"
	"time"

	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
)

// describeDestinations returns a status for each backup destination. Its last success is the oldest of
// the services' last backups. listBackupFindings raises the findings.
func describeDestinations(backups []adminops.BackupStatus, now time.Time) (statuses []dependency.Status) {
	outcomes := map[string]dependency.Outcomes{}
	for _, b := range backups {
		o, found := outcomes[b.Destination]
		if !found || b.LastBackupAt.Before(o.LastSuccess) {
			o.LastSuccess = b.LastBackupAt
		}
		o.Error = cmp.Or(o.Error, b.Error)
		outcomes[b.Destination] = o
	}
	for name, o := range outcomes {
		statuses = append(statuses, dependency.Service{Name: "backup destination " + name, Finding: dependency.NoFinding}.Describe(o, now))
	}
	return statuses
}

// describeACME returns the status of the CA, if one is used. listFaults raises the findings.
func describeACME(certificate tlscert.Status, now time.Time) []dependency.Status {
	if !certificate.ACME {
		return nil
	}
	o := dependency.Outcomes{Error: certificate.IssuanceError}
	if certificate.Origin == tlscert.OriginACME {
		o.LastSuccess = certificate.NotBefore
	}
	return []dependency.Status{dependency.Service{Name: "ACME", Finding: dependency.NoFinding}.Describe(o, now)}
}
