package activity

import (
	"database/sql"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/storetest"
)

// Listing a rare kind must not read the rows of the others.
func TestKindUsesItsIndex(t *testing.T) {
	file := t.TempDir() + "/core.db"
	storetest.Open(t, file, Domain)
	db, err := sql.Open("sqlite", file)
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	var plan string
	var ignored any
	if err := db.QueryRow(`EXPLAIN QUERY PLAN `+selectKind, "admin", 0, 1, "", "admin", "admin", "", "", "", "", false, true, "", 100).Scan(&ignored, &ignored, &ignored, &plan); err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(plan, "USING INDEX activity_kind (kind=? AND at>?") {
		t.Errorf("plan: %s", plan)
	}
}
