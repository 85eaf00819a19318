package httptunnel

import (
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"testing"
)

func echo(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	if r.URL.Path == "/text" {
		w.Header().Set("Content-Type", "text/plain")
		_, _ = io.WriteString(w, "line\n")
		return
	}
	if r.URL.Path == "/long" {
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, `"`+strings.Repeat("x", MaxResponse)+`"`)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("DPoP-Nonce", "n")
	w.WriteHeader(http.StatusCreated)
	_ = json.NewEncoder(w).Encode([]string{r.Method, r.URL.String(), r.Header.Get("Authorization"), r.Header.Get("DPoP"), string(body)})
}

func roundTrip(t *testing.T, method, url, body string) (*http.Response, string) {
	t.Helper()
	r, err := http.NewRequest(method, url, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Authorization", "DPoP x")
	r.Header.Set("DPoP", "proof")
	r.Header.Set("Cookie", "no business of the service")
	request, err := FromHTTP("1", r)
	if err != nil {
		t.Fatal(err)
	}
	text, err := Text(request)
	if err != nil || len(text)%256 != 0 || strings.Contains(string(text), "business") {
		t.Fatalf("%q, %v", text, err)
	}
	answer := Answer(t.Context(), http.HandlerFunc(echo), text)
	if len(answer)%256 != 0 {
		t.Errorf("%d bytes", len(answer))
	}
	response, err := ParseResponse(answer)
	if err != nil || response.ID != "1" {
		t.Fatalf("%q, %v", answer, err)
	}
	out := response.HTTP(r)
	got, err := io.ReadAll(out.Body)
	if err != nil {
		t.Fatal(err)
	}
	return out, string(got)
}

func TestRoundTrip(t *testing.T) {
	response, body := roundTrip(t, "POST", "http://x/v1/session?a=b", `{"c":1}`)
	if response.StatusCode != 201 || response.Header.Get("DPoP-Nonce") != "n" || body != `["POST","/v1/session?a=b","DPoP x","proof","{\"c\":1}"]` {
		t.Errorf("%v %s", response, body)
	}
	if _, body := roundTrip(t, "GET", "http://x/text", ""); body != "line" {
		t.Errorf("text: %q", body)
	}
	if response, _ := roundTrip(t, "GET", "http://x/long", ""); response.StatusCode != 500 {
		t.Errorf("too long: %v", response)
	}
}

func TestRefused(t *testing.T) {
	reached := func(http.ResponseWriter, *http.Request) { t.Error("the handler is reached") }
	for _, text := range []string{
		"", "[]", `{"id":"1"}`, `{"id":"1","method":"GET","path":"http://x/"}`, `{"id":"1","method":"GET","path":"//x/y"}`, `{"id":"1","method":"CONNECT","path":"/"}`,
		`{"id":"1","method":"GET","path":"/","headers":{"cookie":"x"}}`, `{"id":"1","method":"GET","path":"/","headers":{"dpop":"a\r\nb: c"}}`,
		`{"id":"","method":"GET","path":"/"}`, `{"id":"1","method":"GET","path":"/"}` + strings.Repeat(" ", MaxRequest),
	} {
		var r Response
		if err := json.Unmarshal(Answer(t.Context(), http.HandlerFunc(reached), []byte(text)), &r); err != nil || r.Status != 400 {
			t.Errorf("%.60q: %+v, %v", text, r, err)
		}
	}
}

func FuzzAnswer(f *testing.F) {
	f.Add([]byte(`{"id":"1","method":"GET","path":"/v1/me?x=%zz","headers":{"dpop":"x"},"body":{"a":[1]}}`))
	f.Add([]byte(`{"id":"1","status":200,"headers":{"content-type":"text/plain"},"body":"x"}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		answer := Answer(t.Context(), http.HandlerFunc(echo), text)
		if !json.Valid(answer) {
			t.Errorf("%q is answered %q", text, answer)
		}
		if r, err := ParseResponse(text); err == nil {
			_ = r.HTTP(nil)
		}
	})
}
