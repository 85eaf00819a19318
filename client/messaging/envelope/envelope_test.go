package envelope_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"os"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/sotto-edge/sotto/client/messaging/envelope"
)

var update = flag.Bool("update", false, "add new vectors to testdata/vectors.json")

const vectorFile = "testdata/vectors.json"

var (
	key     = bytes.Repeat([]byte{7}, 32)
	context = envelope.Context{
		Purpose: envelope.ForMessage, Resource: "kms://example.org/resources/0b6f3f0e-7a52-4c1d-9d0a-3a4f5f1c2b7e",
		Key: "kms://example.org/keys/5210c7d1-1f3b-4e7a-8a52-9c2e6b0d4f11", Sender: "u_alice@example.org", Message: "AAAAAAAAAAAAAAAA", Thread: 3, Revision: 1,
	}
)

type vector struct {
	Key     []byte           `json:"key"`
	Context envelope.Context `json:"context"`
	Content any              `json:"content"`
	Data    []byte           `json:"data"`
}

// Stored messages must stay readable. The web client opens the same vectors.
func TestVectors(t *testing.T) {
	var vectors []vector
	text, err := os.ReadFile(vectorFile)
	if err == nil {
		err = json.Unmarshal(text, &vectors)
	}
	if *update {
		title := envelope.Context{Purpose: envelope.ForTitle, Resource: context.Resource, Key: context.Key, Sender: context.Sender}
		reactions := title
		reactions.Purpose, reactions.Message = envelope.ForReactions, "u_bob@example.org/BBBBBBBBBBBBBBBB"
		for _, v := range []vector{
			{Context: context, Content: map[string]any{"text": "**会議** <@u_bob@example.org>", "mentions": []any{"u_bob@example.org"}}},
			{Context: title, Content: map[string]any{"text": "企画"}},
			{Context: reactions, Content: map[string]any{"emoji": []any{"👍"}}},
		}[len(vectors):] {
			v.Key = key
			v.Data, _ = envelope.Seal(key, v.Context, v.Content)
			vectors = append(vectors, v)
		}
		text, _ = json.MarshalIndent(vectors, "", "  ")
		err = os.WriteFile(vectorFile, append(text, '\n'), 0o644)
	}
	if err != nil || len(vectors) == 0 {
		t.Fatalf("%d vectors: %v", len(vectors), err)
	}
	for _, v := range vectors {
		var got any
		if err := envelope.Open(v.Key, v.Context, v.Data, &got); err != nil || !cmp.Equal(got, v.Content) {
			t.Errorf("%s: %v, %v", v.Context.Purpose, got, err)
		}
	}
}

func TestEveryPartOfTheContextIsBound(t *testing.T) {
	data, err := envelope.Seal(key, context, envelope.Message{Text: "hello"})
	if err != nil {
		t.Fatal(err)
	}
	for name, change := range map[string]func(*envelope.Context){
		"purpose":  func(c *envelope.Context) { c.Purpose = envelope.ForTitle },
		"resource": func(c *envelope.Context) { c.Resource += "x" },
		"key":      func(c *envelope.Context) { c.Key += "x" },
		"sender":   func(c *envelope.Context) { c.Sender = "u_bob@example.org" },
		"message":  func(c *envelope.Context) { c.Message += "x" },
		"boundary": func(c *envelope.Context) { c.Sender, c.Message = c.Sender+"A", c.Message[1:] },
		"thread":   func(c *envelope.Context) { c.Thread = 0 },
		"revision": func(c *envelope.Context) { c.Revision++ },
	} {
		other := context
		change(&other)
		if err := envelope.Open(key, other, data, new(envelope.Message)); !errors.Is(err, envelope.ErrAuthentication) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestShortMessagesHaveOneLength(t *testing.T) {
	yes, _ := envelope.Seal(key, context, envelope.Message{Text: "yes"})
	no, _ := envelope.Seal(key, context, envelope.Message{Text: "certainly not"})
	if len(yes) != len(no) || len(yes) != 12+128+16 {
		t.Errorf("%d and %d bytes", len(yes), len(no))
	}
}

func FuzzOpen(f *testing.F) {
	f.Add([]byte{})
	f.Add(make([]byte, 28))
	f.Fuzz(func(t *testing.T, data []byte) {
		if err := envelope.Open(key, context, data, new(envelope.Message)); !errors.Is(err, envelope.ErrAuthentication) {
			t.Errorf("forged data: %v", err)
		}
	})
}
