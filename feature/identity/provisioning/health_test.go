package provisioning

import (
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/ldapdir"
	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestFindingsNameNoUser(t *testing.T) {
	failure := &ldapdir.Error{Step: "users", Detail: `"cn=Ann,dc=example" and "cn=Bob,dc=example" have the same entryUUID`}
	for want, report := range map[string]wire.SyncReport{
		"synchronization failed at the step users": {Outcome: wire.SyncFailed, Error: failure.Error()},
		"synchronization failed":                   {Outcome: wire.SyncFailed, Error: "cn=Ann,dc=example: the database is full"},
		"synchronization blocked: 9 of 10 users":   {Outcome: wire.SyncBlocked, Error: "9 of 10 users"},
	} {
		d := directoryRow{lastSync: must.Get(core.EncodeJSON(report))(t)}
		d.LDAP = &wire.LDAPSettings{IntervalSeconds: 60}
		if got := describeProvisioning(dependency.Service{}, d, time.Now()); !got.Failing || !strings.HasSuffix(got.Error, want) {
			t.Errorf("status %+v, want a failure that ends with %q", got, want)
		}
	}
	if got := summarizePasswordFailure(failure).Error(); got != "a password check failed at the step users" {
		t.Errorf("failed password check: %s", got)
	}
}
