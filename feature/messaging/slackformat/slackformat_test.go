package slackformat

import (
	"encoding/json"
	"errors"
	"net/url"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/sotto-edge/sotto/client/messaging/envelope"
	"github.com/sotto-edge/sotto/client/messaging/wire"
)

var bodies = []struct{ name, body, want string }{
	{"unknown fields", `{"text":"Deployed","username":"ci","icon_emoji":":x:"}`, "Deployed"},
	{"attachment", `{"channel":"#alerts","attachments":[{"title":"FIRING","text":"disk","fallback":"FIRING disk","color":"danger"}]}`, "🔴 **FIRING**\ndisk"},
	{"blocks replace the text", `{"text":"summary","blocks":[{"type":"section","text":{"type":"mrkdwn","text":"x"}}]}`, "x"},
	{"unknown blocks", `{"text":"summary","blocks":[{"type":"carousel"},{"type":"divider"},7,null]}`, "summary"},
	{"wrong types", `{"text":12345678901234567890,"blocks":{},"attachments":"none","username":[]}`, "12345678901234567890"},
	{"fallback", `{"attachments":[{"fallback":"only this","footer":"cron"}]}`, "only this\ncron"},
	{"markup off", `{"text":"~a~ <https://a.example|b>","mrkdwn":false}`, "~a~ <https://a.example|b>"},
	{
		"title with brackets", `{"attachments":[{"title":"[FIRING:1] Disk ","title_link":"http://am:9093/#/alerts?q=(a b)"}]}`,
		"**[[FIRING:1] Disk](http://am:9093/#/alerts?q=%28a%20b%29)**",
	},
	{
		"fields", "{\"attachments\":[{\"pretext\":\"p\",\"fields\":[{\"title\":\"Count\",\"value\":3},{\"title\":\"Log\",\"value\":\"```x```\"}]}]}",
		"p\n**Count:** 3\n**Log:**\n```\nx\n```",
	},
	{"layout", `{"blocks":[{"type":"header","text":{"type":"plain_text","text":"Build :tada:"}},
		{"type":"section","fields":[{"type":"mrkdwn","text":"*Env:*\nprod"}]},
		{"type":"image","image_url":"https://a.example/g.png","alt_text":"graph"},
		{"type":"actions","elements":[{"type":"button","text":{"text":"Approve"}},{"type":"button","text":{"text":"Open"},"url":"https://a.example"},
		{"type":"button","text":{"text":"Run"},"url":"javascript:alert(1)"}]}]}`, "**Build 🎉**\n**Env:**\nprod\n[graph](https://a.example/g.png)\n[Open](https://a.example) · Run"},
	{"rich text", `{"blocks":[{"type":"rich_text","elements":[
		{"type":"rich_text_section","elements":[{"type":"text","text":"Done ","style":{"bold":true}},{"type":"emoji","name":"x"}]},
		{"type":"rich_text_list","style":"ordered","indent":1,"elements":[{"elements":[{"type":"link","url":"https://a.example"}]}]},
		{"type":"rich_text_quote","elements":[{"type":"text","text":"a\nb"}]},
		{"type":"rich_text_preformatted","elements":[{"type":"text","text":"*c*"}]}]}]}`, "**Done** ❌\n  1. <https://a.example>\n> a\n> b\n```\n*c*\n```"},
	{"table", `{"blocks":[{"type":"table","rows":[[null,{"type":"raw_text","text":"a|b"}],[{"type":"raw_text","text":"1"}]]}]}`, "|  | a\\|b |\n|---|---|\n| 1 |"},
	{"markdown", `{"blocks":[{"type":"markdown","text":"[a](https://a.example) <@all@mention.invalid>"}]}`, "[a](https://a.example) < @all@mention.invalid>"},
	{"alerts", `{"version":"4","truncatedAlerts":2,"alerts":[{"status":"resolved","labels":{"alertname":"Disk","job":"db"},
		"annotations":{"summary":"full","runbook":"see wiki"},"generatorURL":"http://p/g"}]}`, "🟢 **[RESOLVED: Disk](http://p/g)**\nfull\n**runbook:** see wiki\n`job=db`\n\n… +2"},
	{"message card", `{"title":"Build","text":"failed","sections":[{"activityTitle":"main","facts":[{"name":"Job","value":"7"}]}]}`, "**Build**\nfailed\n\nmain\n**Job:** 7"},
	{"Apprise", `{"version":"1.0","title":"Backup","message":"disk full","attachments":[],"type":"failure"}`, "🔴 **Backup**\ndisk full"},
	{"Apprise without a title", `{"version":"1.0","title":"","message":"done","attachments":[],"type":"info"}`, "done"},
	{"Grafana", `{"status":"resolved","alerts":[{"labels":{"alertname":"Disk"}}],"title":"Disk","message":"at 40%"}`, "🟢 **Disk**\nat 40%"},
	{"hexadecimal colors", `{"attachments":[{"text":"a","color":"#D63232"},{"text":"b","color":"daa038"},{"text":"c","color":"#36a64f"},
		{"text":"d","color":"#439FE0"},{"text":"e","color":"#cccccc"}]}`, "🔴 a\n\n🟡 b\n\n🟢 c\n\nd\n\ne"},
	{"command output", "{\"text\":\"a\r\n\t\x1b[31mb\x1b[0m\xff\"}", "a\n\tb\ufffd"},
	{"unpaired bracket", `{"text":"<http://a/b|c]> [:x:]"}`, "c] ([a](http://a/b)) [❌]"},
	{"plain text", "[db1] C++ at 100% &amp; :x:\r\n[a]\x01(http://b)\r\n", "[db1] C++ at 100% &amp; :x:\n[a] (http://b)"},
	{"Discord", `{"content":"**Down**","embeds":[{"title":"db1","url":"http://a","description":"d","fields":[{"name":"n","value":"v"}]}]}`, "**Down**\n\n**[db1](http://a)**\nd\n**n:** v"},
	{"byte order mark", "\ufeff{\"text\":\"障害\"}\r\n", "障害"},
	{"form", "token=x&payload=" + url.QueryEscape(`{"text":"a & b+c"}`), "a & b+c"},
	{"unencoded form", `payload={"text":"C++ at 100% & rising"}`, "C++ at 100% & rising"},
	{"partly encoded form", `payload={"text":"a %26 b"}`, "a & b"},
	{"multipart form", "--b\r\nContent-Disposition: form-data; name=\"payload\"\r\n\r\n{\"text\":\"x\"}\r\n--b--\r\n", "x"},
}

const multipartType = "multipart/form-data; boundary=b"

func TestParse(t *testing.T) {
	for _, c := range bodies {
		contentType := "application/x-www-form-urlencoded"
		if strings.HasPrefix(c.body, "--") {
			contentType = multipartType
		}
		if got, err := Parse(contentType, []byte(c.body)); err != nil || got.Text != c.want {
			t.Errorf("%s: got %q, %v\nwant %q", c.name, got.Text, err, c.want)
		}
	}
}

func parseText(t *testing.T, text string) Message {
	t.Helper()
	body, _ := json.Marshal(map[string]string{"text": text, "username": text})
	m, err := Parse("", body)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func TestMrkdwn(t *testing.T) {
	for text, want := range map[string]string{
		"*bold*, _italic_ ~gone~ 「*重要*」":                     "**bold**, _italic_ ~~gone~~ 「**重要**」",
		"*<https://a.example/?a=1&amp;b=5%|PR #1>*":          "**[PR #1](https://a.example/?a=1&b=5%)**",
		"<mailto:a@b.example> <https://a.example>":           "[a@b.example](mailto:a@b.example) <https://a.example>",
		"<!here> <@U1|kim> <#C1|ops> <!date^1^{date}|today>": "@here @kim #ops today",
		"<@u_1@example.org> &lt;@u_1@example.org&gt;":        "@u_1@example.org < @u_1@example.org>",
		"&amp;lt; &lt;https://a.example|b&gt;":               "&lt; <https://a.example|b>",
		"[sign in](https://a.example)":                       "[sign in] (https://a.example)",
		"log:```a *b* &lt;```end":                            "log:\n```\na *b* <\n```\nend",
		"&gt;quoted":                                         "> quoted",
		":fire::+1::skin-tone-2: :large_green_circle:":       "🔥👍 🟢",
	} {
		if got := parseText(t, text).Text; got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
	for _, text := range []string{
		"2*3*4 and 5 * 6 * 7", "*/5 * * * *", "rm *.log /tmp/*", "~/a ~/b ~5 s", "`*a* :x: f[0](1)`", ">= 3", "**bold**", ":custom:", "a[:x:] b[1, :100:] [[:x:]]",
		"<script>alert(1)</script> <!DOCTYPE html> <javascript:alert(1)|x>", "root:x:0 2001:db8:100:a::1 https://a.example/:x:/~a~",
	} {
		if got := parseText(t, text).Text; got != text {
			t.Errorf("%q became %q", text, got)
		}
	}
}

func TestLongTextFitsAMessage(t *testing.T) {
	for _, unit := range []string{`"`, "あ", "a\u2028", "a\n"} {
		m := parseText(t, strings.Repeat(unit, 50_000))
		sealed, err := envelope.Seal(make([]byte, 32), envelope.Context{}, envelope.Message{Text: m.Text + m.Username})
		if err != nil || len(sealed) > wire.MaxMessageBytes || m.Text+strings.Join(m.Continued, "") != strings.TrimSuffix(strings.Repeat(unit, 50_000), "\n") || !utf8.ValidString(m.Text+m.Username) {
			t.Errorf("%q: %d bytes, %v", unit, len(sealed), err)
		}
	}
}

func TestSplitText(t *testing.T) {
	texts := splitText(formatCodeBlock(strings.Repeat("a line\n", MaxBodyBytes/7)))
	if last := texts[len(texts)-1]; len(texts) > maxMessages || !strings.HasPrefix(last, fence+"\na line\n") || strings.Count(strings.Join(texts, ""), "a line") != MaxBodyBytes/7 {
		t.Errorf("%d messages, the last is %.20q", len(texts), last)
	}
}

func TestRefusals(t *testing.T) {
	for want, inputs := range map[error][]string{
		ErrNoText:  {`{}`, `{"text":" \u0000"}`, `{"attachments":[{"color":"good"}]}`, `{"alerts":[{}]}`},
		ErrTooLong: {`{"text":"` + strings.Repeat(strings.Repeat("a", maxTextBytes*2/3)+" ", maxMessages+1) + `"}`},
		ErrInvalidPayload: {
			``, `secret`, `[]`, `{"text":secret}`, `{"text":"a"}{"text":"b"}`, `{"text":"a"`,
			`{"text":"a","x":` + strings.Repeat("[", maxDepth) + strings.Repeat("]", maxDepth) + `}`,
			`{"text":"a","x":[` + strings.Repeat("0,", maxValues) + `0]}`,
			`{"text":"` + strings.Repeat("a", MaxBodyBytes) + `"}`,
		},
	} {
		for _, body := range inputs {
			if _, err := Parse("application/json", []byte(body)); !errors.Is(err, want) || strings.Contains(err.Error(), "secret") {
				t.Errorf("%.40q: got %v, want %v", body, err, want)
			}
		}
	}
}

func TestOnlyTextIsPlainText(t *testing.T) {
	for _, body := range []string{"token=secret&text=a b", `{"text":`, `[{"text":"a"}]`, "\x89PNG", "a\x00b\x00"} {
		if m, err := Parse("application/x-www-form-urlencoded", []byte(body)); !errors.Is(err, ErrInvalidPayload) {
			t.Errorf("%q: got %q, %v", body, m.Text, err)
		}
	}
	if m, err := Parse("text/plain; charset=utf-8", []byte("load=5")); m.Text != "load=5" {
		t.Errorf("got %q, %v", m.Text, err)
	}
}

func FuzzParse(f *testing.F) {
	for _, c := range bodies {
		f.Add(c.body)
	}
	f.Fuzz(func(t *testing.T, input string) {
		quoted, _ := json.Marshal(map[string]string{"text": input})
		for contentType, body := range map[string]string{"": input, multipartType: input, "application/json": string(quoted)} {
			m, err := Parse(contentType, []byte(body))
			if err == nil && (m.Text == "" || len(m.Text) > maxTextBytes || !utf8.ValidString(m.Text) || wire.MentionSyntax.MatchString(m.Text)) {
				t.Errorf("got %q", m.Text)
			}
		}
	})
}
