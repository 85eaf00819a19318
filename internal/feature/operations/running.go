package operations

import (
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/internal/control/dirlock"
)

// MatchRunningProcess corrects doctor's lines by the process that runs on a data directory, if any. That
// process may lack doctor's privileges for eBPF, or be only a TURN relay.
func MatchRunningProcess(lines []doctor.Line, dir string) []doctor.Line {
	running, ok := dirlock.ReadInstance(dir)
	if !ok {
		return lines
	}
	metrics, _ := fetchAdminPage(running, dir, "/metrics") // the readiness check reports a failure
	return matchMetrics(lines, metrics)
}

func matchMetrics(lines []doctor.Line, metrics string) (out []doctor.Line) {
	const reason = " in the running process; eBPF needs CAP_BPF, CAP_NET_ADMIN and CAP_PERFMON"
	readLabel := func(series string) string {
		_, rest, _ := strings.Cut(metrics, "\n"+series+`="`)
		value, _, _ := strings.Cut(rest, `"`)
		return value
	}
	engine, steering := readLabel("sotto_turn_engine{engine"), readLabel("sotto_sfu_steering{by")
	inUserSpace := engine == "batch" || engine == "off"
	relayOnly := engine != "" && !strings.Contains(metrics, "\nsotto_sfu_")
	relayChecks := []string{"clock", "data folder", "admin port", "addresses", "certificate", "open files", "turn engine", "turn firewall", "disk", "readiness"}
	for _, l := range lines {
		switch {
		case relayOnly && !slices.Contains(relayChecks, l.Check), l.Check == "turn firewall" && inUserSpace:
			continue
		case l.Status != doctor.OK:
		case l.Check == "turn engine" && inUserSpace && (strings.HasPrefix(l.Found, "tcx") || strings.HasPrefix(l.Found, "xdp")):
			l.Found = engine + reason
		case l.Check == "media steering" && l.Found == "ebpf" && steering != "" && steering != l.Found:
			l.Found = steering + reason
		case l.Check == "media fan-out" && strings.HasPrefix(l.Found, "kernel") && strings.Contains(metrics, "\nsotto_sfu_kernel_fan_out 0\n"):
			l.Found = "sockets" + reason
		}
		out = append(out, l)
	}
	return out
}
