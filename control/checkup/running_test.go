package checkup

import (
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/control/doctor"
)

func TestDoctorDescribesTheRunningProcess(t *testing.T) {
	lines := []doctor.Line{
		{Status: doctor.OK, Check: "media steering", Found: "ebpf"},
		{Status: doctor.OK, Check: "turn engine", Found: "tcx on eth0"},
		{Status: doctor.OK, Check: "turn firewall", Found: "bypassed"},
		{Status: doctor.Warn, Check: "kms", Found: "down"},
		{Status: doctor.OK, Check: "media fan-out", Found: "kernel on eth0"},
	}
	for _, c := range []struct{ metrics, want string }{
		{"", "ebpf tcx bypassed down kernel"},
		{`;sotto_sfu_kernel_fan_out 1;sotto_sfu_steering{by="ebpf"} 1;sotto_turn_engine{engine="tcx"} 1`, "ebpf tcx bypassed down kernel"},
		{`;sotto_sfu_kernel_fan_out 0;sotto_sfu_steering{by="cbpf"} 1;sotto_turn_engine{engine="batch"} 1`, "cbpf batch down sockets"},
	} {
		var words []string
		for _, l := range matchMetrics(lines, strings.ReplaceAll(c.metrics, ";", "\n")) {
			words = append(words, strings.Fields(l.Found)[0])
		}
		if got := strings.Join(words, " "); got != c.want {
			t.Errorf("%s: %q, want %q", c.metrics, got, c.want)
		}
	}
}
