package cpuquota

import (
	"path"
	"testing"
	"testing/fstest"
	"time"
)

// measure returns the usage of a second in which the files below the mount point change.
func measure(cgroup string, before, after map[string]string) (u Usage) {
	root := fstest.MapFS{"proc/self/cgroup": {Data: []byte(cgroup)}}
	m := Meter{Root: root}
	for i, files := range []map[string]string{before, after} {
		for name, text := range files {
			root[path.Join(mountPoint, name)] = &fstest.MapFile{Data: []byte(text)}
		}
		u = m.Measure(time.Unix(int64(i), 0))
	}
	u.OwnShare = 0 // it is that of the real process
	return u
}

func TestMeasure(t *testing.T) {
	type files = map[string]string
	for _, c := range []struct {
		name, cgroup  string
		before, after files
		want          Usage
	}{
		{"no cgroups", "", nil, nil, Usage{}},
		{"no quota", "0::/a\n", files{"a/cpu.max": "max 100000\n"}, nil, Usage{}},
		{"a new quota", "0::/a\n", nil, files{"a/cpu.max": "50000 100000\n", "a/cpu.stat": "usage_usec 9000000\n"}, Usage{Cores: 0.5}},
		{
			"a container", "0::/\n",
			files{"cpu.max": "25000 100000\n", "cpu.stat": "usage_usec 1000000\n"},
			files{"cpu.stat": "usage_usec 1125000\n"},
			Usage{Cores: 0.25, Share: 0.5},
		},
		{
			"a throttled slice", "0::/a.slice/b.service\n",
			files{"a.slice/b.service/cpu.max": "400000 100000", "a.slice/cpu.max": "100000 50000", "a.slice/cpu.stat": "usage_usec 1"},
			files{"a.slice/cpu.stat": "usage_usec 1900000\nnr_periods 20\nnr_throttled 20\n"},
			Usage{Cores: 2, Share: 1, Throttled: true},
		},
		{
			"v1 with the host's paths", "3:cpuset:/x\n2:cpu,cpuacct:/docker/1\n0::/y\n",
			files{"cpu,cpuacct/cpu.cfs_quota_us": "200000", "cpu,cpuacct/cpu.cfs_period_us": "100000", "cpu,cpuacct/cpuacct.usage": "1000000000"},
			files{"cpu,cpuacct/cpuacct.usage": "2500000000"},
			Usage{Cores: 2, Share: 0.75},
		},
		{"v1 without a quota", "1:cpu:/\n", files{"cpu/cpu.cfs_quota_us": "-1", "cpu/cpu.cfs_period_us": "100000"}, nil, Usage{}},
	} {
		if got := measure(c.cgroup, c.before, c.after); got != c.want {
			t.Errorf("%s: %+v, want %+v", c.name, got, c.want)
		}
	}
}

func FuzzMeasure(f *testing.F) {
	f.Add("0::/../a\n", "1 2", "usage_usec 5\nnr_throttled 1\nnr_periods")
	f.Fuzz(func(t *testing.T, cgroup, limit, stat string) {
		u := measure(cgroup, map[string]string{"cpu.max": limit}, map[string]string{"cpu.stat": stat})
		if valid := u.Share >= 0 && u.Share <= 1 && u.Cores >= 0; !valid {
			t.Errorf("%+v", u)
		}
	})
}
