package rpc_test

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/internal/net/rpc"
)

const url = "http://peer/double"

func connect(h http.Handler) rpc.Client {
	return rpc.Client{MaxResponseBytes: 16, Send: func(r *http.Request) (*http.Response, error) {
		w := httptest.NewRecorder()
		h.ServeHTTP(w, r)
		return w.Result(), nil
	}}
}

func double(_ context.Context, s string) (string, error) {
	if s == "" {
		return "", errors.New("empty")
	}
	return s + s, nil
}

func TestHandlerWireFormat(t *testing.T) {
	h := rpc.NewHandler(rpc.Server{MaxRequestBytes: 8, Header: http.Header{"Cache-Control": {"no-store"}}}, double)
	for _, c := range []struct {
		request  string
		status   int
		response string
	}{
		{`"abcdef"`, 200, `"abcdefabcdef"`},
		{`"abcdefg"`, 400, "http: request body too large"},
		{`"a`, 400, "unexpected EOF"},
		{`""`, 500, "empty"},
	} {
		w := httptest.NewRecorder()
		h.ServeHTTP(w, httptest.NewRequest(http.MethodPost, url, strings.NewReader(c.request)))
		if w.Code != c.status || w.Body.String() != c.response+"\n" || c.status == 200 && w.Header().Get("Cache-Control") != "no-store" {
			t.Errorf("%s: got %d %q %v, want %d %q", c.request, w.Code, w.Body, w.Header(), c.status, c.response)
		}
	}
}

func TestCallLimitsResponse(t *testing.T) {
	client := connect(rpc.NewHandler(rpc.Server{MaxRequestBytes: 64}, double))
	var out string
	if err := client.Call(t.Context(), http.MethodPost, url, "ab", &out); err != nil || out != "abab" {
		t.Errorf("got %q, %v", out, err)
	}
	err := client.Call(t.Context(), http.MethodPost, url, "abcdefg", &out)
	if _, ok := errors.AsType[*http.MaxBytesError](err); !ok {
		t.Errorf("oversized response: got %v", err)
	}
}

func TestCallReportsErrors(t *testing.T) {
	refused := errors.New("refused")
	client := connect(rpc.NewHandler(rpc.Server{MaxRequestBytes: 64, WriteError: func(w http.ResponseWriter, _ *http.Request, status int, _ error) {
		w.WriteHeader(status)
		_, _ = io.WriteString(w, http.StatusText(status))
	}}, double))
	client.DecodeError = func(body []byte) error {
		if string(body) == "Bad Request" {
			return refused
		}
		return nil
	}
	if err := client.Call(t.Context(), http.MethodPost, url, 1, nil); !errors.Is(err, refused) {
		t.Errorf("known error: got %v", err)
	}
	err := client.Call(t.Context(), http.MethodPost, url, "", nil)
	if got, ok := errors.AsType[*rpc.StatusError](err); !ok || *got != (rpc.StatusError{Path: "/double", Status: 500, Body: "Internal Server Error"}) {
		t.Errorf("unknown error: got %v", err)
	}
}

func TestCallWithoutBodies(t *testing.T) {
	client := connect(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodDelete || r.Body != nil {
			t.Errorf("got %s with body %v", r.Method, r.Body)
		}
		w.WriteHeader(http.StatusNoContent)
	}))
	if err := client.Call(t.Context(), http.MethodDelete, url, nil, nil); err != nil {
		t.Error(err)
	}
}

func TestCallTimesOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client := rpc.Client{Timeout: time.Minute, Send: func(r *http.Request) (*http.Response, error) {
			<-r.Context().Done()
			return nil, r.Context().Err()
		}}
		start := time.Now()
		if err := client.Call(t.Context(), http.MethodGet, url, nil, nil); !errors.Is(err, context.DeadlineExceeded) || time.Since(start) != time.Minute {
			t.Errorf("got %v after %v", err, time.Since(start))
		}
	})
}
