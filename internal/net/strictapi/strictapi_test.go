package strictapi

import (
	"io"
	"net/http"
	"net/http/httptest"
	"reflect"
	"strings"
	"testing"
	"unicode/utf8"
)

type paging struct {
	Limit int `json:"limit"`
}

type rules struct {
	Chat *bool `json:"chat,omitempty"`
}

type request struct {
	paging
	Rules   *rules           `json:"rules"`
	List    []rules          `json:"list"`
	ByName  map[string]rules `json:"byName"`
	Free    any              `json:"free"`
	Derived bool             `json:"-"`
}

// expectRefusal compares a refusal with its text, and checks that only its part was counted, once.
func expectRefusal(t *testing.T, part, want string, check func() *Refusal) {
	t.Helper()
	expected := ReadStats()
	got := ""
	if refusal := check(); refusal != nil {
		got = refusal.Error()
		expected.Refused[part]++
	}
	if got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	if after := ReadStats(); !reflect.DeepEqual(after, expected) {
		t.Errorf("%s: counted %v, want %v", want, after, expected)
	}
}

func TestCheckFields(t *testing.T) {
	const known = "use one of: byName, free, limit, list, rules"
	for body, want := range map[string]string{
		`{"limit":1,"rules":{"chat":false},"list":[{}],"byName":{"a":{}},"free":{"any":1}}`: "",
		`{"rules":null,"list":{"a":1},"limit":{"b":1}}`:                                     "",
		`{"rules":`:                                       "",
		`{"chat":false}`:                                  `unknown field "chat"; remove it, or ` + known,
		`{"Limit":1,"Derived":true}`:                      `unknown fields "Derived", "Limit"; remove them, or ` + known,
		`{"-":null}`:                                      `unknown field "-"; remove it, or ` + known,
		`{"free":1e999,"rules":{"mic":false}}`:            `unknown field "rules.mic"; remove it, or use one of: chat`,
		`{"list":[{},{"chatt":false}]}`:                   `unknown field "list[1].chatt"; remove it, or use one of: chat`,
		`{"byName":{"a":{"mic":false}}}`:                  `unknown field "byName.a.mic"; remove it, or use one of: chat`,
		`{"rules":{"chat":false,"chat":true}}`:            `the field "rules.chat" is repeated; send each field once`,
		`{"rules":{"a":1,"b":1,"c":1,"d":1,"e":1,"f":1}}`: `unknown fields "rules.a", "rules.b", "rules.c", "rules.d", "rules.e" and 1 more; remove them, or use one of: chat`,
	} {
		expectRefusal(t, "field", want, func() *Refusal { return CheckFields([]byte(body), reflect.TypeFor[*request]()) })
	}
}

func TestCheckQuery(t *testing.T) {
	in := Input{Query: []string{"encryption", "guarded"}}
	for query, want := range map[string]string{
		"":                            "",
		"encryption=required&guarded": "",
		"encrypt=required":            `unknown query parameter "encrypt"; remove it, or use one of: encryption, guarded`,
		"guarded=true&guarded=false":  `the query parameter "guarded" is repeated; send it once, and separate the items of a list with commas`,
		"guarded=true;encryption=off": "the query is malformed; separate parameters with &, and percent-encode ; and % in their values",
	} {
		expectRefusal(t, "parameter", want, func() *Refusal { return in.Check(httptest.NewRequest(http.MethodGet, "/?"+query, nil)) })
	}
}

func TestARefusedParameterPointsToTheBody(t *testing.T) {
	r := httptest.NewRequest(http.MethodPost, "/?encryption=required", nil)
	const want = `unknown query parameter "encryption"; remove it, and send options as fields of the body`
	expectRefusal(t, "parameter", want, func() *Refusal { return Input{Body: true}.Check(r) })
}

func TestCheckBody(t *testing.T) {
	const remedy = "; send the request without a body, and put options in the query: force"
	for body, want := range map[string]string{
		"": "", " \n": "", "{ }\n": "", "null": "",
		`{"force":"secret"}`: `unexpected body with "force"` + remedy,
		"force=true":         "unexpected body" + remedy,
		"{}{}":               "unexpected body" + remedy,
		strings.Repeat(" ", maxUnexpectedBytes+1) + `{"force":true}`: "unexpected body" + remedy,
	} {
		r := httptest.NewRequest(http.MethodPost, "/", strings.NewReader(body))
		expectRefusal(t, "body", "", func() *Refusal { return Input{Body: true}.Check(r) })
		expectRefusal(t, "body", want, func() *Refusal { return Input{Query: []string{"force"}}.Check(r) })
		if rest, _ := io.ReadAll(r.Body); string(rest) != body {
			t.Errorf("the body %q became %q", body, rest)
		}
	}
}

func TestMuxRefusesBeforeTheHandlerRuns(t *testing.T) {
	mux := NewMux(func(w http.ResponseWriter, _ *Refusal) { w.WriteHeader(http.StatusBadRequest) })
	accept := func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusNoContent) }
	mux.Handle("GET /api", Input{}, accept)
	mux.HandleUnchecked("GET /page", accept)
	for target, want := range map[string]int{"/api": http.StatusNoContent, "/api?a=1": http.StatusBadRequest, "/page?a=1": http.StatusNoContent} {
		w := httptest.NewRecorder()
		if mux.ServeHTTP(w, httptest.NewRequest(http.MethodGet, target, nil)); w.Code != want {
			t.Errorf("%s: status %d, want %d", target, w.Code, want)
		}
	}
}

// FuzzRefusal checks that a refusal stays one short line, whatever the request holds.
func FuzzRefusal(f *testing.F) {
	f.Add("a=1&a=2", `{"rules":{"mic\n":false}}`)
	f.Add("%ff%0a="+strings.Repeat("é", 200), `{"list":[{"`+strings.Repeat("é", 9000)+`":1}]}`)
	f.Fuzz(func(t *testing.T, query, body string) {
		r := httptest.NewRequest(http.MethodPost, "/", strings.NewReader(body))
		for _, refusal := range []*Refusal{Input{Query: []string{"a"}}.checkQuery(query), checkNoBody(r, nil), CheckFields([]byte(body), reflect.TypeFor[request]())} {
			if refusal != nil && (len(refusal.Error()) > 4096 || !utf8.ValidString(refusal.Error()) || strings.ContainsAny(refusal.Error(), "\r\n")) {
				t.Errorf("refusal %q", refusal)
			}
		}
	})
}
