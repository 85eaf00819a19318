package dbsetup

import (
	"fmt"
	"strings"
	"testing"
)

func TestEngineVersionsAreChecked(t *testing.T) {
	for _, tt := range []struct {
		debian, installed, cluster int
		patroni, etcd, want        string
	}{
		{12, 15, 15, "patroni 3.0.2", "3.4.23", "<nil>"},
		{13, 17, 17, "patroni 4.0.7", "3.5.16", "<nil>"},
		{13, 15, 15, "patroni 4.0.7", "3.5.16", "<nil>"},
		{12, 0, 0, "", "", "`apt install postgresql patroni etcd-server`"},
		{12, 0, 15, "3.0.2", "3.4.23", "`apt install postgresql-15`"},
		{0, 16, 17, "4.0.7", "3.5.16", "`apt install postgresql-17`"},
		{0, 14, 14, "3.0.2", "3.4.23", "needs PostgreSQL 15 or later, and this machine has 14"},
		{12, 15, 17, "3.0.2", "3.4.23", "Debian 12 has only 15: upgrade this machine"},
		{13, 17, 15, "4.0.7", "3.5.16", upgradeGuide},
		{12, 17, 17, "3.0.2", "3.4.23", "Patroni 4.0 or later, and this machine has 3.0.2"},
		{0, 15, 15, "2.1.3", "3.4.23", "Patroni 3.0.2 or later"},
		{0, 15, 15, "3.0.2", "3.3.25", "etcd 3.4 or 3.5, and this machine has 3.3.25"},
		{0, 17, 17, "4.0.7", "3.6.0", "etcd 3.4 or 3.5"},
	} {
		e := engines{debian: tt.debian, postgres: []int{tt.installed}, patroni: parseVersion(tt.patroni), etcd: parseVersion(tt.etcd), hasEtcdLibrary: true}
		if got := fmt.Sprint(e.check(tt.cluster)); !strings.Contains(got, tt.want) {
			t.Errorf("%+v: got %q", tt, got)
		}
	}
}
