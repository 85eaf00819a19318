package officer

import (
	"context"
	"encoding/json"
	"errors"
	"strings"

	"github.com/sotto-edge/sotto/client/messaging/envelope"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/content"
	"github.com/sotto-edge/sotto/feature/messaging/whiteboards"
)

const (
	whiteboardOperation    = "whiteboard"
	forWhiteboard          = "whiteboard"
	maxWhiteboardTextBytes = 256 << 10
)

// whiteboardQuery selects a page of a whiteboard's entries.
type whiteboardQuery struct {
	Space      string `json:"space"`
	Sequence   int64  `json:"sequence"`
	Whiteboard string `json:"whiteboard"` // as in the card's record
	After      int64  `json:"after"`
}

type whiteboardPage struct {
	Entries  []whiteboardEntry `json:"entries,omitempty"`
	Position int64             `json:"position"`
	More     bool              `json:"more"`
}

type whiteboardEntry struct {
	Element string `json:"element"`
	Sender  string `json:"sender"`
	// Content is nil if it is unreadable. Unlike a struct, a map matches names as the web client does.
	Content map[string]json.RawMessage `json:"content"`
}

func (d discovery) readWhiteboard(ctx context.Context, q whiteboardQuery) (whiteboardPage, error) {
	if !wire.IsSpaceID(q.Space) {
		return whiteboardPage{}, wire.Errorf(wire.CodeBadRequest, "malformed space ID")
	}
	stored, err := whiteboards.ReadRetained.Call(ctx, d.env.Core, whiteboards.Cursor{Board: whiteboards.Board{Space: q.Space, Sequence: q.Sequence}, After: q.After})
	page := whiteboardPage{Position: stored.Position, More: stored.More}
	for _, e := range stored.Entries {
		entry, in := whiteboardEntry{Element: e.Element, Sender: e.Sender}, envelope.Context{Purpose: forWhiteboard, Sender: e.Sender, Message: q.Whiteboard}
		if err := d.env.Keys.Open(ctx, q.Space, in, e.Content, &entry.Content); err != nil && !errors.Is(err, content.ErrUnreadable) {
			return page, err
		}
		page.Entries = append(page.Entries, entry)
	}
	return page, err
}

// appendWhiteboardText adds the texts on a whiteboard to the record of its card. If one is left out,
// it marks the record as unreadable, so that no search rules it out.
func (d discovery) appendWhiteboardText(ctx context.Context, r *wire.Record, cardID string) (err error) {
	texts := whiteboardTexts{latest: map[string]int{}}
	for page := (whiteboardPage{More: true}); page.More; {
		if page, err = d.readWhiteboard(ctx, whiteboardQuery{r.Space, r.Sequence, cardID, page.Position}); err != nil {
			return err
		}
		for _, e := range page.Entries {
			var text string
			if json.Unmarshal(e.Content["text"], &text) != nil || !texts.addText(e, text) {
				r.Unreadable = true
			}
		}
	}
	r.Whiteboard, r.Text = cardID, r.Text+strings.Join(texts.paragraphs, "")
	return nil
}

// whiteboardTexts collects one paragraph for each text.
type whiteboardTexts struct {
	paragraphs []string
	latest     map[string]int // index by element
	bytes      int
}

// addText returns false if there is no room. A text that only continues its element's previous one
// takes its place, because a legal hold keeps every state that was written during typing.
func (w *whiteboardTexts) addText(e whiteboardEntry, text string) bool {
	paragraph := "\n\n<@" + e.Sender + ">: " + text
	switch i, known := w.latest[e.Element]; {
	case text == "":
	case w.bytes+len(paragraph) > maxWhiteboardTextBytes:
		return false
	case known && strings.HasPrefix(paragraph, w.paragraphs[i]):
		w.bytes += len(paragraph) - len(w.paragraphs[i])
		w.paragraphs[i] = paragraph
	default:
		w.bytes += len(paragraph)
		w.latest[e.Element], w.paragraphs = len(w.paragraphs), append(w.paragraphs, paragraph)
	}
	return true
}
