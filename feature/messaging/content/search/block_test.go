package search

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	"golang.org/x/text/unicode/norm"

	"github.com/sotto-edge/sotto/feature/messaging/content"
	"github.com/sotto-edge/sotto/feature/messaging/index"
	"github.com/sotto-edge/sotto/feature/messaging/terms"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func encodeTexts(texts ...string) []byte {
	w := newBlockBuilder(&block{})
	for slot, text := range texts {
		w.addMessage(slot, slotState{created: 1}, "alice", terms.Analyze(text))
	}
	return w.encodeBlock()
}

func listCandidates(t *testing.T, plaintext []byte, text string) []int {
	q := query{words: terms.ParseQuery(text)}
	found := must.Get(parseBlock(plaintext))(t).findSlots(q.buildCondition())
	return slices.Collect(found.All())
}

func readPairs(t testing.TB) (pairs [][]any) {
	for _, name := range []string{"search-pairs.json", "further-pairs.json", "language-pairs.json", "operator-pairs.json"} {
		var file struct{ Pairs [][]any }
		must.Succeed(t, json.Unmarshal(must.Get(os.ReadFile("../../terms/testdata/"+name))(t), &file))
		pairs = append(pairs, file.Pairs...)
	}
	return pairs
}

func TestPairs(t *testing.T) {
	for _, pair := range readPairs(t) {
		if got := terms.ParseQuery(pair[1].(string)).Match(terms.Analyze(pair[2].(string))); (got != nil) != (len(pair) == 3) {
			t.Errorf("%v: got %q", pair, got)
		}
	}
}

// The index finds every text that matches, and a query without exclusions matches its own text.
func FuzzIndexFindsMatches(f *testing.F) {
	for _, pair := range readPairs(f) {
		f.Add(pair[1].(string), pair[2].(string))
	}
	for _, seed := range []string{"", "'s", "ー", "アー", "すごーい", "e\u0301\xff", "\u0301", "々ヴ", strings.Repeat("long", 100)} {
		f.Add(seed, seed)
	}
	f.Add(`"red team"`, strings.Repeat("x ", positions-1)+"red team")
	terms.LoadDictionary() // outside the time limit of an input
	f.Fuzz(func(t *testing.T, text, message string) {
		words := terms.ParseQuery(text)
		if !words.IsEmpty() && !strings.Contains(norm.NFKC.String(text), "-") && words.Match(terms.Analyze(text)) == nil {
			t.Errorf("%q does not match itself", text)
		}
		for _, message := range []string{text, message} {
			if words.Match(terms.Analyze(message)) != nil && len(listCandidates(t, encodeTexts(message), text)) == 0 {
				t.Errorf("%q matches %q, which is no candidate", text, message)
			}
		}
	})
}

func TestBlockFollowsChanges(t *testing.T) {
	w := newBlockBuilder(must.Get(parseBlock(encodeTexts("red team", "secret team", "team red")))(t))
	w.keepMessage(0)
	w.keepMessage(2)
	w.addMessage(1, slotState{created: 2}, "bob", terms.Analyze("a red team zone"))
	plaintext := w.encodeBlock()
	for text, want := range map[string][]int{"team": {0, 1, 2}, `"red team"`: {0, 1}, "zon a": {1}, "secret": nil} {
		if got := listCandidates(t, plaintext, text); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", text, got, want)
		}
	}
	if bytes.Contains(plaintext, []byte("secret")) {
		t.Error("the term of a replaced revision remains")
	}
	w.size = maxBlockBytes + 1
	w.addMessage(511, slotState{created: 3}, "bob", terms.Analyze("surplus"))
	if plaintext = w.encodeBlock(); bytes.Contains(plaintext, []byte("surplus")) || !slices.Equal(listCandidates(t, plaintext, "surplus"), []int{511}) {
		t.Error("a message beyond the size limit must be a candidate without its terms")
	}
}

// Blocks share no stored values, even for the same words, and short ones have one size.
func TestStoredBlocksDoNotRepeat(t *testing.T) {
	seen, sizes := map[string]bool{}, map[int]bool{}
	for _, text := range []string{"the budget", "the budget", "", "the the the 会議"} {
		data := must.Get(encryptBlock(index.Ref{Space: "a"}, make([]byte, 32), encodeTexts(text)))(t)
		sizes[len(data)] = true
		for chunk := range slices.Chunk(data, 16) {
			if seen[string(chunk)] || len(sizes) > 1 {
				t.Fatalf("%x repeats, or the sizes differ: %v", chunk, sizes)
			}
			seen[string(chunk)] = true
		}
	}
}

func TestBlockOpensOnlyInItsSegment(t *testing.T) {
	ref, key := index.Ref{Space: "a", Number: 2}, make([]byte, 32)
	data := must.Get(encryptBlock(ref, key, encodeTexts("budget plan")))(t)
	must.Get(decryptBlock(ref, indexKey{}, key, data))(t)
	for _, other := range []index.Ref{{Space: "a", Number: 3}, {Space: "b", Number: 2}} {
		if _, err := decryptBlock(other, indexKey{}, key, data); !errors.Is(err, content.ErrUnreadable) {
			t.Errorf("in %v: %v", other, err)
		}
	}
	for n := range data {
		if _, err := decryptBlock(ref, indexKey{}, key, data[:n]); !errors.Is(err, content.ErrUnreadable) {
			t.Fatalf("cut to %d bytes: %v", n, err)
		}
	}
}

// A block that parses can be searched and rewritten.
func FuzzParseBlock(f *testing.F) {
	f.Add(encodeTexts("red team", "blue")[:80])
	f.Fuzz(func(t *testing.T, plaintext []byte) {
		b, err := parseBlock(plaintext)
		if err != nil {
			return
		}
		w := newBlockBuilder(b)
		for _, slot := range listCandidates(t, plaintext, `"red t*"`) {
			w.keepMessage(slot)
		}
		must.Get(parseBlock(w.encodeBlock()))(t)
	})
}
