package servicechecks

import (
	"context"
	"fmt"

	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/kms/approvals"
	"github.com/sotto-edge/sotto/kms/auditarchive"
)

// NewArchivingCheck returns the check that a KMS archives the audit records that are due. The subject
// must not be the name of a service, whose own line in `sotto doctor` would replace the advice.
func NewArchivingCheck(subject string, kms *approvals.Reader) health.Check {
	return func(ctx context.Context) []health.Fault {
		summary, _ := kms.Read(ctx) // another check reports an outage
		return describeArchiving(subject, summary.Archiving)
	}
}

func describeArchiving(subject string, stop auditarchive.Stop) []health.Fault {
	found, remedy := "audit records are not archived: %s", "correct that error; the KMS tries again every hour"
	switch stop.Cause {
	case "":
		return nil
	case auditarchive.NotForwarded:
		found = "audit records are not archived, because the syslog server has not been sent those from row %s on"
		remedy = "check the server of kms.syslog and its certificates; the KMS tries again every hour"
	case auditarchive.NotIntact:
		found, remedy = "audit records are not archived, because their chain is not intact (%s)", "run `sotto kms audit verify`"
	}
	return []health.Fault{{Kind: health.AuditArchivingStopped, Subject: subject, Found: fmt.Sprintf(found, stop.Detail), Remedy: remedy}}
}
