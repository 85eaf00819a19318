package samlpost

import (
	"bytes"
	"encoding/base64"
	"html"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
)

func post(response, relayState string) *httptest.ResponseRecorder {
	r := httptest.NewRequest(http.MethodPost, Path, strings.NewReader(url.Values{"SAMLResponse": {response}, "RelayState": {relayState}}.Encode()))
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	w := httptest.NewRecorder()
	Handler().ServeHTTP(w, r)
	return w
}

func TestHandler(t *testing.T) {
	const relayState = `"><script>//other.example`
	page := post("PFJlc3Bv\r\nbnNlLz4=", relayState).Body.String()
	_, rest, _ := strings.Cut(page, `content="0;url=`+CallbackPath+"#")
	fragment, _, _ := strings.Cut(rest, `"`)
	parameters, _ := url.ParseQuery(html.UnescapeString(fragment))
	if got, err := Decode(parameters.Get("SAMLResponse")); err != nil || string(got) != "<Response/>" || parameters.Get("RelayState") != relayState || strings.Contains(page, "<script") {
		t.Errorf("%s: %q, %v", page, got, err)
	}
}

func TestLimits(t *testing.T) {
	large := make([]byte, MaxResponseBytes+1)
	for response, want := range map[string]int{"": 400, "not base64!": 400, base64.StdEncoding.EncodeToString(large): 413, strings.Repeat("A", maxFormBytes): 413} {
		if got := post(response, "").Code; got != want {
			t.Errorf("%d bytes: status %d, want %d", len(response), got, want)
		}
	}
	if _, err := Decode(Encode(large)); err == nil {
		t.Error("decoded a response beyond the limit")
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(Encode([]byte("<Response/>")))
	f.Fuzz(func(t *testing.T, encoded string) {
		if response, err := Decode(encoded); err == nil {
			if again, err := Decode(Encode(response)); err != nil || !bytes.Equal(again, response) {
				t.Errorf("round trip: %v", err)
			}
		}
	})
}
