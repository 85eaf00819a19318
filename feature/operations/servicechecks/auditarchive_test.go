package servicechecks

import (
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/kms/auditarchive"
)

func TestAdviceSaysWhyArchivingHasStopped(t *testing.T) {
	for cause, remedy := range map[auditarchive.Cause]string{
		auditarchive.NotForwarded: "kms.syslog", auditarchive.NotIntact: "audit verify", "of a later release": "correct",
	} {
		advice := describeArchiving("kms", auditarchive.Stop{Cause: cause, Detail: "42"})
		if len(advice) != 1 || !advice[0].Kind.IsAdvice() || !strings.Contains(advice[0].Found, "42") || !strings.Contains(advice[0].Remedy, remedy) {
			t.Errorf("%s: %+v", cause, advice)
		}
	}
	if advice := describeArchiving("kms", auditarchive.Stop{}); advice != nil {
		t.Errorf("while it runs: %+v", advice)
	}
}
