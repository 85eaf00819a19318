package turnonly

import (
	"slices"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/control/checkup"
	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/feature/turnserver/relaycluster"
	"github.com/sotto-edge/sotto/feature/turnserver/standby"
)

// describeStandby replaces the line of the standby's fault by the whole status of a running relay.
func describeStandby(lines []doctor.Line, dir string) []doctor.Line {
	var status admin.RelayRedundancy
	if checkup.ReadAdminAPI(dir, "/admin/v1/turn/redundancy", &status) != nil {
		return lines // the readiness check reports the failure
	}
	verdict := doctor.Warn
	if i := slices.IndexFunc(lines, func(l doctor.Line) bool { return l.Check == relaycluster.Subject }); i >= 0 {
		verdict, lines = doctor.Fail, slices.Delete(lines, i, i+1)
	}
	if status.Survives {
		lines = append(lines, doctor.Line{Status: doctor.OK, Check: relaycluster.Subject, Found: "calls over UDP would survive the loss of a relay"})
	}
	for _, p := range status.Problems {
		line := doctor.Line{Status: verdict, Check: relaycluster.Subject, Found: p.Found, Do: p.Remedy}
		if p.Code == standby.NoFloatingAddress && verdict != doctor.Fail { // a single relay is a valid choice
			line.Status, line.Found, line.Do = doctor.OK, "none, and no floating address, so the loss of this machine would end its calls", ""
		}
		lines = append(lines, line)
	}
	for _, a := range status.Addresses {
		if a.Delay.Found != "" {
			lines = append(lines, doctor.Line{Status: doctor.Warn, Check: relaycluster.Subject, Found: a.Address + " has not moved, because " + a.Delay.Found, Do: a.Delay.Remedy})
		}
	}
	return lines
}
