//go:build linux

// Package messagingtest tests messaging through the real binary.
package messagingtest

import (
	"errors"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestMain(m *testing.M) { storetest.Main(m) }

// newPostgresURL creates a database and returns the value of store.database for it.
func newPostgresURL(t *testing.T) string {
	return "postgres:///?" + strings.Join(strings.Fields(storetest.Postgres.Fresh(t)), "&")
}

func watch(t *testing.T, c *messaging.Client, since messaging.Cursor) *messaging.Watcher {
	t.Helper()
	w := must.Get(c.Watch(must.Context(t), since))(t)
	t.Cleanup(w.Close)
	return w
}

// await returns the next event of a type that matches.
func await[E messaging.Event](t *testing.T, w *messaging.Watcher, matches func(E) bool) E {
	t.Helper()
	for ctx := must.Context(t); ; {
		if event, ok := must.Get(w.Next(ctx))(t).(E); ok && matches(event) {
			return event
		}
	}
}

// awaitText returns the next new text message.
func awaitText(t *testing.T, w *messaging.Watcher) *messaging.MessageEvent {
	t.Helper()
	return await(t, w, func(e *messaging.MessageEvent) bool { return e.New && e.Message.Kind == messaging.Text })
}

func send(t *testing.T, space *messaging.Space, text string) messaging.Message {
	t.Helper()
	return must.Get(space.Send(must.Context(t), messaging.Draft{Text: text}))(t)
}

// readTexts returns the text messages of a space that are not replies.
func readTexts(t *testing.T, space *messaging.Space) (texts []string) {
	t.Helper()
	for page, more := (messaging.Page{Limit: 200}), true; more; {
		var messages []messaging.Message
		var err error
		messages, more, err = space.History(must.Context(t), page)
		must.Succeed(t, err)
		var older []string
		for _, m := range messages {
			if must.Succeed(t, m.Err); m.Kind == messaging.Text && !m.Deleted {
				older = append(older, m.Text)
			}
		}
		if texts = append(older, texts...); more {
			page.Before = messages[0].Sequence
		}
	}
	return texts
}

func expectCode(t *testing.T, err error, code string) {
	t.Helper()
	if refusal, ok := errors.AsType[*messaging.Error](err); !ok || refusal.Code != code {
		t.Errorf("got %v, want the code %s", err, code)
	}
}
