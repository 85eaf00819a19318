package search

import (
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging/envelope"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/content"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestMailIsFoundByItsFromField(t *testing.T) {
	const ann, source, from = "u_ann@example.org", "src_aaaaaaaaaaaaaaaa@example.org", "ann@vendor.example (Ann Müller)"
	senders := []string{source, source, source, ann}
	messages := []envelope.Message{
		{Text: "invoice", Webhook: &wire.WebhookSender{Name: "Billing", Username: from, Mail: true}},
		{Text: "invoice of " + from, Webhook: &wire.WebhookSender{Name: "Billing", Username: "bob@other.example", Mail: true}},
		{Text: "invoice", Webhook: &wire.WebhookSender{Name: "Billing", Username: from}},
		{Text: "invoice of " + from},
	}
	w := newBlockBuilder(&block{})
	for slot, m := range messages {
		w.addMessage(slot, slotState{created: 1}, senders[slot], analyzeMessage(m))
	}
	b := must.Get(parseBlock(w.encodeBlock()))(t)
	for _, c := range []struct {
		query wire.Query
		want  []int
	}{
		{wire.Query{Text: "*", MailFrom: "ann@vendor.example"}, []int{0}},
		{wire.Query{Text: "invoice", MailFrom: "vendor.example"}, []int{0}},
		{wire.Query{Text: "invoice", MailFrom: "muller ann", Sender: ann}, []int{0, 3}},
		{wire.Query{Text: "receipt", MailFrom: "ann"}, nil},
		{wire.Query{Text: "invoice", MailFrom: "?"}, nil},
		{wire.Query{Text: "invoice", Sender: ann}, []int{3}},
		{wire.Query{Text: "invoice"}, []int{0, 1, 2, 3}},
	} {
		q := must.Get(parseQuery(content.Env{}, c.query))(t)
		candidates := b.findSlots(q.buildCondition())
		got := slices.DeleteFunc(slices.Collect(candidates.All()), func(slot int) bool {
			return !q.sender.mayMatch(senders[slot]) || !q.sender.matchMessage(senders[slot], messages[slot])
		})
		if slices.Sort(got); !slices.Equal(got, c.want) {
			t.Errorf("%+v finds %v, want %v", c.query, got, c.want)
		}
	}
}
