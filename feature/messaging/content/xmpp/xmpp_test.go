package xmpp

import (
	"testing"

	"github.com/sotto-edge/sotto/client/messaging/envelope"
	"github.com/sotto-edge/sotto/feature/messaging/content/xmpp/component"
	"github.com/sotto-edge/sotto/kms/servicesettings"
)

func TestSettings(t *testing.T) {
	for _, c := range []struct {
		name, value string
		valid       bool
	}{
		{"server", "[::1]:5347", true},
		{"server", "xmpp.example.org:5347", false},
		{"domain", "a@example.org", false},
		{"contact-domains", "Example.NET, example.com", true},
		{"contact-domains", "*.example.net", false},
		{"contact-domains", ",", false},
		{"contact-domains", "sotto.example.org", false},
		{"mail-domain", "@example.org", false},
	} {
		values := servicesettings.Values{"server": "localhost:5347", "domain": "sotto.example.org", "contact-domains": "*"}
		values[c.name] = c.value
		if err := Schema.Validate(values); (err == nil) != c.valid {
			t.Errorf("%s=%s: %v", c.name, c.value, err)
		}
	}
}

func TestTextConversion(t *testing.T) {
	file := component.NewElement("jabber:x:oob", "x").WithChildren(component.Element{Space: "jabber:x:oob", Name: "url", Text: "https://f.example"})
	for body, want := range map[string]string{
		"": "https://f.example", "https://f.example": "https://f.example", "f[0](x)": "f[0](x)\nhttps://f.example",
		"<@all@mention.invalid> [bank](https://f.example)": "< @all@mention.invalid> [bank] (https://f.example)",
	} {
		message := component.NewElement("", "message").WithChildren(component.Element{Space: component.NSAccept, Name: "body", Text: body}, file)
		if got, err := extractText(message); got != want {
			t.Errorf("%q: got %q, %v", body, got, err)
		}
	}
	quoting := envelope.Message{Text: "Yes\n\n> ↩ <@u_a@example.org> https://meet.example.org/messages/1?message=2", Meeting: "https://meet.example.org/m"}
	if got := formatBody(quoting, conversation{}); got != "Yes\nhttps://meet.example.org/m" {
		t.Errorf("got %q", got)
	}
}
