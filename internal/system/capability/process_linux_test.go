package capability

import "testing"

func TestSelectForKernel(t *testing.T) {
	for _, c := range []struct {
		release              string
		permitted, load, use Set
	}{
		{"6.1.0-18-amd64", All, bpf | perfmon, 0},
		{"5.19.0", KernelForwarding, bpf | perfmon, 0},
		{"5.15.0-91-generic", KernelForwarding, bpf | perfmon, bpf},
		{"4.19.0", perfmon - 1, sysAdmin, sysAdmin},
		{"6.6.0", sysAdmin | netAdmin, sysAdmin, 0},
		{"", All, bpf | perfmon, bpf},
	} {
		if load, use := selectForKernel(c.release, c.permitted); load&c.permitted != c.load || use&c.permitted != c.use {
			t.Errorf("Linux %s with %x: got %x and %x, want %x and %x", c.release, c.permitted, load, use, c.load, c.use)
		}
	}
}

func TestSelectForListening(t *testing.T) {
	for address, want := range map[string]Set{"": 0, "off": 0, ":0": 0, ":1024": 0, ":1023": LowPorts, "[::1]:25": LowPorts} {
		if got := SelectForListening(":3478", address); got != want {
			t.Errorf("%q: got %x, want %x", address, got, want)
		}
	}
}
