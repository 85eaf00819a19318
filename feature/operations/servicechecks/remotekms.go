package servicechecks

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/internal/auth/connectorcert"
	"github.com/sotto-edge/sotto/kms/approvals"
)

// NewKMSBackupCheck returns the check of the backups that a KMS on another machine makes by itself.
func NewKMSBackupCheck(kms *approvals.Reader) health.Check {
	return func(ctx context.Context) []health.Fault {
		summary, _ := kms.Read(ctx) // another check reports an outage
		return describeKMSBackups(health.Kind(summary.Backups))
	}
}

func describeKMSBackups(kind health.Kind) []health.Fault {
	f := health.Fault{Kind: kind, Subject: "separate kms", Remedy: "read the log of that KMS, and correct the error"}
	switch f.Kind {
	case health.BackupNotConfigured:
		f.Found = "it schedules no backups, and neither the appliance's backups nor its recovery kit have its keys"
		f.Remedy = "start that KMS with --backup-key and --backup-to, and keep a copy of its seal key"
	case health.BackupFailed:
		f.Found = "its last backup or test restore failed"
	case health.BackupLinesOverlap:
		f.Found, f.Remedy = "another copy of it backs up to the same destination", "stop the copy that is not in use"
	case health.BackupMissing:
		f.Found, f.Grace = "it has missed three backups in a row", time.Hour // a start makes one
	default:
		return nil
	}
	return []health.Fault{f}
}

// NewPilotCheck returns a check that both KMSes of a pilot have the consents that the services need.
func NewPilotCheck(builtIn, newKMS *approvals.Reader, newIsPrimary bool) health.Check {
	return func(ctx context.Context) []health.Fault {
		atBuiltIn, builtInErr := builtIn.Read(ctx)
		atNew, newErr := newKMS.Read(ctx)
		if builtInErr != nil || newErr != nil { // other checks report that
			return nil
		}
		faults := compareConsents(atBuiltIn, atNew, "new KMS", newIsPrimary)
		if newIsPrimary {
			faults = append(faults, compareConsents(atNew, atBuiltIn, "built-in KMS", false)...)
		}
		return faults
	}
}

// compareConsents reports the consents that the named KMS lacks. Only the primary certifies connectors.
func compareConsents(wanted, present approvals.Summary, name string, isPrimary bool) []health.Fault {
	var missing []string
	for _, kind := range slices.Sorted(maps.Keys(wanted.Consents)) {
		if _, found := present.Consents[kind]; !found && (isPrimary || !connectorcert.IsType(string(kind))) {
			missing = append(missing, string(kind))
		}
	}
	if len(missing) == 0 {
		return nil
	}
	return []health.Fault{{
		Kind: health.ServiceMissing, Subject: name,
		Found:  "only the other KMS has consented to these types of services: " + strings.Join(missing, ", "),
		Remedy: "approve them on the machine of the " + name + " (docs/operate/kms.md#moving-to-a-new-kms), or withdraw the consent at both",
	}}
}
