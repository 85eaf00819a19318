package search

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/envelope"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/content"
	"github.com/sotto-edge/sotto/feature/messaging/index"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestSpaceKeyDoesNotAuthenticateABlock(t *testing.T) {
	ref, spaceKey, key := index.Ref{Space: "a"}, make([]byte, 32), indexKey{secret: [32]byte{1}, id: 1}
	for name, change := range map[string]func(plaintext []byte){
		"authentic":       func([]byte) {},
		"no tag":          func(p []byte) { clear(p[len(p)-tagBytes:]) },
		"modified":        func(p []byte) { p[2]++ },
		"another segment": func(p []byte) { key.writeTag(index.Ref{Space: "a", Number: 1}, p) },
		"another key":     func(p []byte) { indexKey{id: 1}.writeTag(ref, p) },
	} {
		plaintext := encodeTexts("budget")
		key.writeTag(ref, plaintext)
		change(plaintext)
		data, enforced := must.Get(encryptBlock(ref, spaceKey, plaintext))(t), key
		enforced.enforced = true
		_, err := decryptBlock(ref, enforced, spaceKey, data)
		if want := name == "authentic"; key.isAuthentic(must.Get(decryptBlock(ref, key, spaceKey, data))(t)) != want || errors.Is(err, content.ErrUnreadable) == want {
			t.Errorf("%s: wrong verdict; with enforcement: %v", name, err)
		}
	}
}

func TestStalledUpgradeEnds(t *testing.T) {
	cache := newFilledCache(t, &fakeAppliance{stamps: []int64{1}})
	for _, age := range []time.Duration{time.Hour, maxUpgradeTime + time.Hour} {
		keys := indexKeyCache{fetch: func(context.Context, bool) (kmswire.Key, bool, error) {
			return kmswire.Key{Created: time.Now().Add(-age)}, false, nil
		}}
		loaded := must.Get(cache.loadBlocks(t.Context(), must.Get(keys.loadKey(t.Context()))(t), []index.Segment{{Stamp: 1}}))(t)
		if used := len(loaded[0].offsets) > 0; used != (age < maxUpgradeTime) {
			t.Errorf("after %v, a cached block without a tag is used: %t", age, used)
		}
	}
}

func TestAliasesAndWebhookNames(t *testing.T) {
	text := analyzeMessage(envelope.Message{Text: "<@u_kim@example.org> shipped 👍🏽", Webhook: &wire.WebhookSender{Name: "Deploys", Username: "jenkins"}})
	w := newBlockBuilder(&block{})
	w.addMessage(0, slotState{created: 1}, "alice", text)
	b, kim := must.Get(parseBlock(w.encodeBlock()))(t), []string{"", "<@u_other@example.org>", "<@u_kim@example.org>"}
	aliases := map[string][]string{"@Kim": kim, `"Kim Lee"`: kim, "田中さん": kim, "Bob": kim[:2], ":+1:": {"👍️"}, ":tada:": {"🎉"}}
	for words, want := range map[string]bool{
		"@Kim ship :+1:": true, `"Kim Lee"`: true, "田中さん": true, "deploy jenkins": true, "Bob": false, ":tada:": false, "@Kim failed": false, "example": false,
	} {
		q := must.Get(parseQuery(content.Env{}, wire.Query{Text: words, Aliases: aliases}))(t)
		if found := b.findSlots(q.buildCondition()); found.Has(0) != want || (q.words.Match(text) != nil) != want {
			t.Errorf("%s: candidate %t, matches %q", words, found.Has(0), q.words.Match(text))
		}
	}
	if _, err := parseQuery(content.Env{}, wire.Query{Text: "a", Aliases: map[string][]string{"a": make([]string, wire.MaxAliases+1)}}); err == nil {
		t.Error("too many aliases were accepted")
	}
}
