//go:build linux

package siptest

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// BrowserTone is the frequency of a browser's microphone, in Hz.
const BrowserTone = 1300

// Browser is a Chromium page in a meeting, run by web/e2e/core/meetings/participant.mjs.
type Browser struct{ *lab.Process }

// JoinInBrowser opens a meeting in Chromium.
func (a *Appliance) JoinInBrowser(t testing.TB, m Meeting) *Browser {
	t.Helper()
	node := suite.RequireTool(t, "node")
	dir := filepath.Join(suite.Root(t), "web", "e2e", "core", "meetings")
	suite.RequireTool(t, "playwright-core")
	b := &Browser{lab.StartProcess(t, nil, exec.Command(node, filepath.Join(dir, "participant.mjs"), a.URL, m.Room, strconv.Itoa(BrowserTone)))}
	b.AwaitOutput(t, "tones ")
	return b
}

// AwaitTone waits until the browser plays one participant, with that name, whose loudest frequency
// is the given one.
func (b *Browser) AwaitTone(t testing.TB, name string, hertz int) {
	t.Helper()
	start := len(b.Output())
	must.WaitFor(t, fmt.Sprintf("the browser to hear only %s, at %d Hz", name, hertz), func() bool {
		for line := range strings.Lines(b.Output()[start:]) {
			var tones map[string]int
			if json.Unmarshal([]byte(strings.TrimPrefix(line, "tones ")), &tones) == nil &&
				len(tones) == 1 && max(tones[name]-hertz, hertz-tones[name]) <= 12 {
				return true
			}
		}
		return false
	})
}
