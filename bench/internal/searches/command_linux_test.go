package searches

import (
	"bytes"
	"encoding/json"
	"io"
	"path/filepath"
	"testing"

	"github.com/sotto-edge/sotto/bench/internal/terminal"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func TestRun(t *testing.T) {
	suite.Require(t, suite.Integration)
	c := Command{
		Messages: 2000, Spaces: 3, Queries: 5, Data: filepath.Join(t.TempDir(), "data"),
		JSON: true, Report: filepath.Join(t.TempDir(), "report.html"), Server: lab.Binary(t),
	}
	for _, reused := range []bool{false, true} {
		var out bytes.Buffer
		var got result
		must.Succeed(t, c.Validate(), c.Run(terminal.Terminal{Out: &out, Err: io.Discard}), json.Unmarshal(out.Bytes(), &got))
		if (got.IndexedPerSecond == 0) != reused || got.IndexBytes == 0 || len(got.Queries) != 7 || got.Queries[6].P99 <= 0 {
			t.Errorf("reused %t: %s", reused, &out)
		}
	}
	c.Messages++
	if _, err := c.checkDataDir(); err == nil {
		t.Error("a directory with other messages is accepted")
	}
}
