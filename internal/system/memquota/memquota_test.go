package memquota

import (
	"math"
	"testing"
	"testing/fstest"
)

func readFiles(files map[string]string) int64 {
	root := fstest.MapFS{}
	for name, text := range files {
		root[name] = &fstest.MapFile{Data: []byte(text)}
	}
	return readLimit(root)
}

func TestReadLimit(t *testing.T) {
	for want, files := range map[int64]map[string]string{
		math.MaxInt64: {"proc/self/cgroup": "0::/\n", "sys/fs/cgroup/memory.max": "max\n"},
		1 << 30:       {"proc/meminfo": "MemTotal:        1048576 kB\nMemFree: 1 kB\n"},
		700:           {"proc/self/cgroup": "0::/a/b\n", "sys/fs/cgroup/a/memory.max": "700\n", "sys/fs/cgroup/a/b/memory.max": "900\n"},
		800:           {"proc/self/cgroup": "2:cpu:/x\n1:memory:/docker/1\n", "sys/fs/cgroup/memory/memory.limit_in_bytes": "800\n"},
	} {
		if got := readFiles(files); got != want {
			t.Errorf("%v: %d, want %d", files, got, want)
		}
	}
}

func FuzzReadLimit(f *testing.F) {
	f.Add("0::/../a\n", "-1", "MemTotal: 9223372036854775807 kB")
	f.Fuzz(func(t *testing.T, cgroup, limit, info string) {
		if n := readFiles(map[string]string{"proc/self/cgroup": cgroup, "sys/fs/cgroup/memory.max": limit, "proc/meminfo": info}); n <= 0 {
			t.Errorf("limit %d", n)
		}
	})
}
