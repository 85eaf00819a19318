package operations

import (
	"strings"
	"testing"
	"testing/fstest"

	"github.com/sotto-edge/sotto/control/config"
)

func TestExamineSwap(t *testing.T) {
	const header = "Filename\tType\tSize\tUsed\tPriority\n"
	for _, c := range []struct{ swaps, limit, want string }{
		{"", "max\n", ""},
		{"/dev/zram0  partition\t1024\t0\t100\n", "max\n", ""},
		{"/dev/vda2  partition\t1024\t0\t-2\n", "0\n", ""},
		{"/dev/vda2  partition\t1024\t0\t-2\n", "max\n", "keys of kms can be written to /dev/vda2"},
		{"/swapfile  file\t1024\t0\t-2\n", "", "keys of kms can be written to /swapfile"}, // cgroup v1
	} {
		root := fstest.MapFS{
			"proc/swaps":    {Data: []byte(header + c.swaps)},
			"proc/7/cgroup": {Data: []byte("0::/system.slice/sotto@kms.service\n")},
		}
		if c.limit != "" {
			root["sys/fs/cgroup/system.slice/sotto@kms.service/memory.swap.max"] = &fstest.MapFile{Data: []byte(c.limit)}
		}
		var got string
		for _, line := range examineSwap(root, []process{{name: "kms", root: root, pid: 7}}) {
			got += line.Found
		}
		if got != c.want {
			t.Errorf("swap %q with the limit %q: got %q, want %q", c.swaps, c.limit, got, c.want)
		}
	}
}

func TestExamineDatabaseTLS(t *testing.T) {
	for address, fallsBack := range map[string]bool{
		"db.example.org/kms?sslmode=prefer": true, "localhost,db.example.org/kms?sslmode=allow": true,
		"db.example.org/kms?sslmode=verify-full": false, "db.example.org/kms?sslmode=disable": false, "localhost/kms?sslmode=prefer": false,
	} {
		var cfg config.Config
		cfg.KMS.Database = "postgres://sotto@" + address
		lines := examineDatabaseTLS(cfg)
		if got := len(lines) == 1 && strings.HasPrefix(lines[0].Found, "kms.database "); got != fallsBack {
			t.Errorf("%s: got %v", address, lines)
		}
	}
}
