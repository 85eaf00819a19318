package envelope

import (
	"reflect"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestOpenCheckedBindsSourceToItsKey(t *testing.T) {
	const source, member = "src_aaaaaaaaaaaaaaaa@example.org", "u_a@example.org"
	material := must.Get(kmswire.NewMaterial(make([]byte, 32)))(t)
	plaintext := map[string]any{"text": "a", "username": "ci", "meeting": "https://m", "-": map[string]any{"name": "forged"}}
	for name, c := range map[string]struct {
		creator string
		in      Context
		want    *Message
	}{
		"webhook":         {source, Context{Purpose: ForMessage, Sender: source}, &Message{Text: "a", Webhook: &wire.WebhookSender{Name: "Alerts", Username: "ci"}}},
		"member":          {member, Context{Purpose: ForMessage, Sender: member}, &Message{Text: "a", Username: "ci", Meeting: "https://m"}},
		"as a member":     {source, Context{Purpose: ForMessage, Sender: member}, nil},
		"another webhook": {source, Context{Purpose: ForMessage, Sender: "src_bbbbbbbbbbbbbbbb@example.org"}, nil},
		"member's key":    {member, Context{Purpose: ForMessage, Sender: source}, nil},
		"edit":            {source, Context{Purpose: ForMessage, Sender: source, Revision: 1}, nil},
		"reply":           {source, Context{Purpose: ForMessage, Sender: source, Thread: 1}, nil},
		"title":           {source, Context{Purpose: ForTitle, Sender: source}, nil},
		"reactions":       {source, Context{Purpose: ForReactions, Sender: source}, nil},
	} {
		var got Message
		data := must.Get(Seal(material.Expose(), c.in, plaintext))(t)
		err := OpenChecked(kmswire.Key{Material: material, User: c.creator, Client: "Alerts"}, c.in, data, &got)
		if (err == nil) != (c.want != nil) || err == nil && !reflect.DeepEqual(got, *c.want) {
			t.Errorf("%s: %+v, %v", name, got, err)
		}
	}
}

func TestOpenCheckedKeepsOnlyTheFilesOfMail(t *testing.T) {
	key := kmswire.Key{Material: must.Get(kmswire.NewMaterial(make([]byte, 32)))(t), User: "src_aaaaaaaaaaaaaaaa@example.org"}
	in := Context{Purpose: ForMessage, Sender: key.User}
	for client, isMail := range map[string]bool{"Inbox": false, "Inbox ": true} {
		key.Client = client // it decides, whatever the message claims
		var got Message
		data := must.Get(Seal(key.Material.Expose(), in, map[string]any{"mail": !isMail, "files": []File{{Name: "a"}}, "meeting": "https://m"}))(t)
		if err := OpenChecked(key, in, data, &got); err != nil || *got.Webhook != (wire.WebhookSender{Name: "Inbox", Mail: isMail}) || (got.Files != nil) != isMail || got.Meeting != "" {
			t.Errorf("mail %t: %+v, %v", isMail, got, err)
		}
	}
}
