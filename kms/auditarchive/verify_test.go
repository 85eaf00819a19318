package auditarchive

import (
	"testing"

	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestCopyWithoutItsFirstRowIsIncomplete(t *testing.T) {
	const chain = "example.org"
	rows := []audit.Row{Record{Row: 1, Event: "disclosure.search"}.toRow(chain), Record{Row: 2, Event: "key.release"}.toRow(chain)}
	first := chainRow(audit.Anchor{}, rows[0])
	last, own, copied := chainRow(first, rows[1]), t.TempDir(), t.TempDir()
	must.Succeed(t, writeFile(own, chain, audit.Anchor{}, last, rows), writeFile(copied, chain, first, last, rows[1:]))
	r := must.Get(Verify([]string{copied, own}, chain, last, nil))(t)
	if r.CountRows(copied) != 1 || len(r.ListUncopied(copied)) != 1 || len(r.ListUncopied(copied, own)) != 0 {
		t.Errorf("the copy has %d rows, and the problems %v", r.CountRows(copied), r.ListUncopied(copied))
	}
}
