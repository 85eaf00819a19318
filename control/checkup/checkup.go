// Package checkup completes the lines of package doctor with what the data directory and a running server
// report, for the appliance and for the relay alike. Pass the lines through [RefineCertificate],
// [AddReportedFindings] and [MatchRunningProcess].
package checkup

import (
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/control/dirlock"
	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/internal/format/oneline"
)

// AddReportedFindings adds the faults and the advice of the server that runs on a data directory, if any.
func AddReportedFindings(lines []doctor.Line, dir string) []doctor.Line {
	running, ok := dirlock.ReadInstance(dir)
	if !ok {
		return lines
	}
	page, err := fetchAdminPage(running, dir, "/readyz?strict")
	if err != nil {
		return append(lines, doctor.Line{
			Status: doctor.Warn, Check: "readiness", Found: "not tested: " + oneline.Format(err), Do: "run doctor as root or as the server's user, and allow this host in server.admin_allow",
		})
	}
	if strings.Contains("\n"+page, "\n"+health.RelayDraining+"\n") {
		lines = append(lines, doctor.Line{
			Status: doctor.Warn, Check: "turn drain", Found: "the relay refuses or redirects new clients, unless they call a floating address with a ready standby", Do: "to return it to service, run `sotto ctl turn drain --cancel`",
		})
	}
	return MergeFindings(lines, health.ParseFaults(page))
}

// MergeFindings adds the server's findings to doctor's own lines. A fault replaces a milder line
// about the same subject. For advice and approvals, doctor's line is the more recent one.
func MergeFindings(lines []doctor.Line, findings []health.Fault) []doctor.Line {
	own := slices.Clone(lines)
	for _, finding := range findings {
		line := FormatFault(finding)
		i := slices.IndexFunc(own, func(l doctor.Line) bool { return l.Check == line.Check })
		switch {
		case i < 0:
			lines = append(lines, line)
		case finding.Kind == health.DatabaseUnavailable && own[i].Do == health.DatabaseRemedy && line.Do != health.DatabaseRemedy:
			lines[i] = line // the node knows the cause, such as a cut of its site
		case finding.Kind == health.DatabaseRewound && own[i].Status == doctor.Fail: // doctor has no check of its own for it
			lines = append(lines, line)
		case finding.Kind == health.StorageLow && lines[i].Status == doctor.OK: // only the node knows what each store needs
			lines[i] = line
		case own[i].Status == doctor.Fail || finding.Kind.IsAdvice() || finding.Kind == health.ConnectorNotApproved:
		case lines[i] != own[i]: // another fault has replaced it
			lines = append(lines, line)
		default:
			lines[i] = line
		}
	}
	return lines
}

// FormatFault returns doctor's line for a finding.
func FormatFault(fault health.Fault) doctor.Line {
	line := doctor.Line{Status: doctor.Fail, Check: fault.Subject, Found: fault.Found, Do: fault.Remedy}
	if fault.Kind.IsAdvice() && fault.Kind != health.PortCollision { // `config check` refuses a collision
		line.Status = doctor.Warn
	}
	switch fault.Kind {
	case health.ServiceNotReady:
		if strings.Contains(fault.Found, "sealed") || strings.Contains(fault.Found, health.WaitingPrefix) { // both are intended
			line.Status = doctor.Warn
		}
	case health.ConnectorNotApproved: // doctor is where officers find the command
		line.Status, line.Check = doctor.Warn, fault.Subject+" approval"
	case health.BackupFailed, health.BackupMissing:
		line.Check = "backup of " + fault.Subject
	}
	return line
}
