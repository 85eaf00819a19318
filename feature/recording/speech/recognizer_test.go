package speech

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"unicode/utf8"

	"github.com/sotto-edge/sotto/internal/format/e2eeformat"
	"github.com/sotto-edge/sotto/test/lab/audiotest"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestRequest(t *testing.T) {
	pcm, requests := audiotest.Tone(440, SampleRate, 0, 1000), make(chan *http.Request, 1)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.ParseMultipartForm(1<<20) == nil {
			requests <- r
			_, _ = io.WriteString(w, `{"text":""}`)
		}
	}))
	defer server.Close()
	for _, c := range []struct{ path, language, want string }{
		{"", "ja", "/v1/audio/transcriptions [ja]"},
		{"/openai/v1/", "pt-br", "/openai/v1/audio/transcriptions [pt]"},
		{"/inference?x=1", Undetermined, "/inference?x=1 []"},
	} {
		must.Get(must.Get(NewRecognizer(Config{URL: server.URL + c.path, Model: "small"}))(t).Transcribe(t.Context(), pcm, c.language))(t)
		r := <-requests
		if got := fmt.Sprint(r.URL, r.PostForm["language"]); got != c.want || r.FormValue("model") != "small" || r.Header.Get("Authorization") != "" || r.ContentLength < 0 {
			t.Errorf("%s with %v and %v, want %s", got, r.PostForm, r.Header, c.want)
		}
	}
	decoded := audiotest.Unmarshal(audiotest.RunFFmpeg(t, encodeWAV(pcm), "-i", "-", "-ar", "16000", "-ac", "1", "-f", "s16le", "-"))
	if len(decoded) <= SampleRate || !slices.Equal(decoded[:len(pcm)], pcm) {
		t.Errorf("ffmpeg reads %d other samples", len(decoded))
	}
}

func TestErrorsQuoteNoResponse(t *testing.T) {
	for _, c := range []struct {
		status     int
		body, want string
	}{
		{200, `{"error":"secret"}`, "field text"},
		{200, "secret", "field text"},
		{200, `{"text":"` + strings.Repeat("secret", 50000) + `"}`, "256 KiB"},
		{307, "secret", "status 307"},
		{401, "secret", "api-key"},
		{404, "secret", "/inference"},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			_, _ = io.Copy(io.Discard, r.Body)
			w.Header().Set("Location", "/secret")
			w.WriteHeader(c.status)
			_, _ = io.WriteString(w, c.body)
		}))
		_, err := must.Get(NewRecognizer(Config{URL: server.URL}))(t).Transcribe(t.Context(), nil, "en")
		if server.Close(); err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%d %.20s: %v", c.status, c.body, err)
		}
	}
}

func TestBusyRecognizerIsAskedAgain(t *testing.T) {
	for retryAfter, want := range map[string]string{"0": "en", "60": ""} {
		var asked atomic.Bool
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			language := r.FormValue("language")
			if !asked.Swap(true) {
				w.Header().Set("Retry-After", retryAfter)
				w.WriteHeader(http.StatusTooManyRequests)
			}
			fmt.Fprintf(w, `{"text":%q}`, language)
		}))
		got, err := must.Get(NewRecognizer(Config{URL: server.URL}))(t).Transcribe(t.Context(), nil, "en")
		if server.Close(); got != want || (err != nil) != (want == "") {
			t.Errorf("Retry-After %s: %q, %v", retryAfter, got, err)
		}
	}
}

func TestCleanText(t *testing.T) {
	for text, want := range map[string]string{
		" the new reimb\nursement\n rules.\n": "the new reimbursement rules.",
		"経費の精\n算です。\n":                        "経費の精算です。",
		" (wind blow\ning)\n":                 "",
		"two\nlines":                          "two lines",
		" [BLANK_AUDIO]\n":                    "",
		" (wind blowing) *sighs*\n ♪♪ ...\n":  "",
		"（音楽）\nおはようございます。\n":                  "おはようございます。",
		" Hello.\n [ Silence ]\n Goodbye.\n":  "Hello. Goodbye.",
		"<|en|>Our 401(k) is 2 * 3 * 4\u202e": "Our 401(k) is 2 * 3 * 4",
		strings.Repeat("あ", 1000):             strings.Repeat("あ", 682),
	} {
		if got := cleanText(text); got != want {
			t.Errorf("%.40q: %.40q", text, got)
		}
	}
}

func FuzzResponse(f *testing.F) {
	f.Add([]byte(`{"text":" (a)\n[b] c\u0301\u0000"}`))
	f.Fuzz(func(t *testing.T, body []byte) {
		if text, _ := parseResponse(body); len(text) > maxTextBytes || !utf8.ValidString(text) || e2eeformat.Sanitize(text) != text {
			t.Fatalf("%q is no valid caption", text)
		}
	})
}

func TestOnlyWhisperCppIsAskedNotToWrap(t *testing.T) {
	for path, want := range map[string]bool{"/inference": true, "/v1": false} {
		r, err := NewRecognizer(Config{URL: "http://127.0.0.1" + path})
		if err != nil {
			t.Fatal(err)
		}
		if form, _ := r.encodeForm(nil, "en"); strings.Contains(form.String(), "no_timestamps") != want {
			t.Errorf("%s: want no_timestamps: %t", path, want)
		}
	}
}
