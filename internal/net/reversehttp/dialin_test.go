package reversehttp_test

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/internal/net/reversehttp"
)

func TestDialerServesAndReconnects(t *testing.T) {
	auth := reversehttp.Authenticator{Matches: func(token string) bool { return token == "secret" }}
	conns := make(chan *reversehttp.Conn, 8)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !auth.Authenticate(w, r) {
			w.WriteHeader(http.StatusUnauthorized)
		} else if conn, err := reversehttp.Accept(w, r); err == nil {
			conns <- conn
		}
	}))
	defer server.Close()
	var dialing sync.WaitGroup
	defer dialing.Wait()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	dialer := reversehttp.Dialer{
		URL: server.URL, Token: "secret", Client: server.Client(), Timeout: time.Minute,
		Unauthorized: errors.New("refused"), OnError: func(err error) { t.Error(err); close(conns) },
	}
	echo := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { _, _ = io.WriteString(w, r.URL.Path) })
	dialing.Go(func() { dialer.Run(ctx, func(conn *reversehttp.Conn) { reversehttp.Serve(ctx, conn, echo) }) })
	for _, path := range []string{"/first", "/second"} {
		conn, ok := <-conns
		if !ok {
			return
		}
		transport, err := reversehttp.Open(ctx, conn)
		if err != nil {
			t.Fatal(err)
		}
		response, err := (&http.Client{Transport: transport}).Get("http://peer" + path)
		if err != nil {
			t.Fatal(err)
		}
		if body, err := io.ReadAll(response.Body); err != nil || string(body) != path {
			t.Errorf("got %q, %v; want %q", body, err, path)
		}
		_, _ = response.Body.Close(), conn.Close()
	}
}

type refusingTransport struct{ attempts int }

func (r *refusingTransport) RoundTrip(*http.Request) (*http.Response, error) {
	r.attempts++
	return &http.Response{StatusCode: http.StatusUnauthorized, Body: io.NopCloser(strings.NewReader(""))}, nil
}

func TestDialerBacksOffAndReportsOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		transport, refused := &refusingTransport{}, errors.New("refused")
		var reported []error
		reversehttp.Dialer{
			URL: "https://peer", Token: "wrong", Client: &http.Client{Transport: transport}, Timeout: time.Second,
			Unauthorized: refused, OnError: func(err error) { reported = append(reported, err) },
		}.Run(ctx, func(*reversehttp.Conn) { t.Error("connected") })
		if len(reported) != 1 || !errors.Is(reported[0], refused) {
			t.Errorf("reported %v", reported)
		}
		if transport.attempts < 20 || transport.attempts > 66 { // five short waits, then 1 to 3 s each
			t.Errorf("%d attempts in a minute", transport.attempts)
		}
	})
}

func TestAuthenticatorRefuses(t *testing.T) {
	matches := func(token string) bool { return token == "secret" }
	for header, auth := range map[string]*reversehttp.Authenticator{
		"": {Matches: matches}, "Bearer wrong": {Matches: matches}, "Basic secret": {Matches: matches}, "Bearer secret": {},
	} {
		w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "/", nil)
		r.Header.Set("Authorization", header)
		if auth.Authenticate(w, r) || auth.Refused.Load() != 1 || w.Header().Get("WWW-Authenticate") != "Bearer" {
			t.Errorf("%q: refused %d, header %v", header, auth.Refused.Load(), w.Header())
		}
	}
}
