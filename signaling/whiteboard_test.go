package signaling

import (
	"context"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/signaling/wire"
)

type optedInAccounts struct{ openAccounts }

func (optedInAccounts) HasOptedIn(string, string) bool { return true }

func (optedInAccounts) AllowsWhiteboardImages(context.Context, string) (bool, error) {
	return false, nil
}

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

func newWhiteboardWrite(element string, bytes int) *wire.WhiteboardWrite {
	return &wire.WhiteboardWrite{Entries: []wire.WhiteboardEntry{{ID: "1", Element: element, Text: strings.Repeat("A", bytes)}}}
}

func TestWhiteboardsShareTheMemoryOfTheNode(t *testing.T) {
	w := newWorld(t, func(c *Config) { c.Accounts = optedInAccounts{} })
	const otherMeetings = maxNodeWhiteboardBytes - 2000
	w.svc.counters.whiteboardBytes.Store(otherMeetings)
	host := w.member("Host", true)
	must[*wire.WhiteboardWriteOK](host, newWhiteboardWrite("a", 1000))
	host.refused(wire.TooLarge, newWhiteboardWrite("b", 400))
	must[*wire.WhiteboardWriteOK](host, newWhiteboardWrite("a", 4))
	must[*wire.WhiteboardWriteOK](host, newWhiteboardWrite("b", 400))
	host.send(&wire.Leave{})
	if got := w.svc.Stats().WhiteboardBytes; got != otherMeetings {
		t.Errorf("%d bytes remain after the meeting", got-otherMeetings)
	}
}

func TestWhiteboardRefusesImagesButNotTheirDeletion(t *testing.T) {
	host := newWorld(t, func(c *Config) { c.Accounts = optedInAccounts{} }).member("Host", true)
	host.refused(wire.Forbidden, newWhiteboardWrite("image.0", 1000))
	must[*wire.WhiteboardWriteOK](host, newWhiteboardWrite("image.0", 300))
}

func TestWhiteboardIsPresentedByHostsToThoseWhoHaveNotOpenedIt(t *testing.T) {
	w := newWorld(t, func(c *Config) { c.Accounts = optedInAccounts{} })
	host, ann := w.member("Host", true), w.member("Ann", false)
	must[*wire.WhiteboardReadOK](ann, &wire.WhiteboardRead{Peek: true})
	cursor, presentation := newWhiteboardWrite("cursor", 4), newWhiteboardWrite(presentationElement, 4)
	cursor.Transient, presentation.Transient = true, true
	ann.refused(wire.Forbidden, presentation)
	must[*wire.WhiteboardWriteOK](host, cursor)
	must[*wire.WhiteboardWriteOK](host, presentation)
	if got := see[*wire.WhiteboardChanged](ann).Entries[0].Element; got != presentationElement {
		t.Errorf("relayed the element %q", got)
	}
}
