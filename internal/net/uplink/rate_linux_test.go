package uplink

import (
	"net/netip"
	"os/exec"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/netlab"
)

func TestReadRate(t *testing.T) {
	const replace = "tc qdisc del dev v0 root; tc qdisc add dev v0 root handle 1: "
	const class = " && tc class add dev v0 parent 1: classid 1:1 htb rate 5mbit ceil 40mbit"
	netlab.New(t).Do(func() {
		for _, step := range []struct {
			command, device string
			want            float64
		}{
			{"true", "lo", 0},
			{"true", "missing", 0},
			{"ip link add v0 type veth peer name v1", "v0", 10e9},
			{replace + "tbf rate 30mbit burst 128k latency 50ms", "v0", 30e6},
			{"ip address add 198.18.0.1/24 dev v1", "v1", 10e9},
			{replace + "htb default 1" + class, "v0", 40e6},
			{replace + "htb" + class, "v0", 10e9},
			{"tc qdisc add dev lo root tbf rate 40gbit burst 1m latency 1ms", "lo", 40e9},
		} {
			out, err := exec.Command("sh", "-c", step.command).CombinedOutput()
			if got := readRate(step.device); err != nil || got != step.want {
				t.Errorf("%+v: got %v; %v %s", step, got, err, out)
			}
		}
		for addr, want := range map[string]float64{"198.18.0.1:1": 10e9, "198.18.0.2:1": 0} {
			if got := FindRate([]netip.AddrPort{netip.MustParseAddrPort(addr)}); got != want {
				t.Errorf("FindRate(%s) = %v", addr, got)
			}
		}
	})
}

func FuzzParseTrafficControl(f *testing.F) {
	f.Add(append(make([]byte, sizeofTcMsg), 8, 0, tcaKind, 0, 't', 'b', 'f', 0, 12, 0, tcaOptions, 0, 8, 0, tbfParms, 0, 1, 2, 3, 4))
	f.Fuzz(func(t *testing.T, b []byte) {
		if o := parseTrafficControl(b); o.read32(tbfParms, tbfRateAt)+o.read64(tbfRate64) != 0 && len(o.options) == 0 {
			t.Errorf("a rate without options in %+v", o)
		}
	})
}
