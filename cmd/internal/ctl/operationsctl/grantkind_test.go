package operationsctl

import (
	"strings"
	"testing"
)

func TestGrantsRefusesUnknownKind(t *testing.T) {
	if err := (grantsList{Kind: "opener"}).Run(nil); err == nil || !strings.Contains(err.Error(), "opener-token") {
		t.Errorf("got %v, want an error that lists the kinds", err)
	}
}
