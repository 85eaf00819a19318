package enrollmenttest

import (
	"path/filepath"
	"testing"

	"github.com/sotto-edge/sotto/feature/cluster/enrollment"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestUnusedServiceChangesItsDomainAndBack(t *testing.T) {
	forEachService(t, func(t *testing.T, first node) {
		certificate := filepath.Join(string(first.Service), "certificate.pem")
		original := first.readFiles()[certificate]

		renamed := first
		renamed.Domain = "example.net"
		first.refuse("join", func() error { return renamed.await(enrollment.JoinedNode) })
		must.Succeed(t, renamed.serve())
		if renamed.readFiles()[certificate] == original {
			t.Error("the new domain has the certificate of the old one")
		}

		must.Succeed(t, first.serve())
		if first.readFiles()[certificate] != original {
			t.Error("the original certificate was not restored")
		}
	})
}
