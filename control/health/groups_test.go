package health

import (
	"testing"
	"time"
)

func TestOldestFindingStandsForItsGroup(t *testing.T) {
	core, kms := Fault{Kind: BackupFailed, Subject: "core", Group: "s3"}, Fault{Kind: BackupFailed, Subject: "kms", Group: "s3"}
	s, now := &source{}, time.Now()
	s.selectDue([]Fault{kms}, now)
	if got := MergeGroups(s.selectDue([]Fault{core, kms}, now.Add(time.Second))); len(got) != 1 || got[0].Subject != "kms" {
		t.Errorf("findings: %v", got)
	}
}
