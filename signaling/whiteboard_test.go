package signaling

import (
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/signaling/wire"
)

type optedInAccounts struct{ NoAccounts }

func (optedInAccounts) HasOptedIn(string, string) bool { return true }

func TestWhiteboardRelaysOnlyCountedBytes(t *testing.T) {
	w := newWorld(t, func(c *Config) { c.Accounts = optedInAccounts{} })
	host, ann := w.member("Host", true), w.member("Ann", false)
	must[*wire.WhiteboardReadOK](host, &wire.WhiteboardRead{})
	entry := wire.WhiteboardEntry{ID: "1", Element: "cursor", Text: "e30", Replaces: []string{strings.Repeat("a", 2*maxCursorBytes)}}
	must[*wire.WhiteboardWriteOK](ann, &wire.WhiteboardWrite{Entries: []wire.WhiteboardEntry{entry}, Transient: true})
	if got := see[*wire.WhiteboardChanged](host).Entries[0]; got.Text != entry.Text || len(got.Replaces) > 0 {
		t.Errorf("relayed the text %q and %d replaced IDs", got.Text, len(got.Replaces))
	}
}
