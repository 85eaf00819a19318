package activity

import (
	"database/sql"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/storetest"
)

// Listing a rare kind, event or outcome must not read the rows of the others.
func TestFiltersUseTheirIndexes(t *testing.T) {
	file := t.TempDir() + "/core.db"
	storetest.Open(t, file, Domain)
	db, err := sql.Open("sqlite", file)
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	for column, query := range map[string]string{"kind": selectKind, "event": selectEvent, "outcome": selectOutcome} {
		var plan string
		var ignored any
		if err := db.QueryRow(`EXPLAIN QUERY PLAN `+query, "rare", 0, 1, "", "admin", "admin", "", "", "", "", false, true, "", 100).Scan(&ignored, &ignored, &ignored, &plan); err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(plan, "USING INDEX activity_"+column+" ("+column+"=? AND at>?") {
			t.Errorf("plan for %s: %s", column, plan)
		}
	}
}
