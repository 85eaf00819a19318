package reversehttp_test

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/net/reversehttp"
	"github.com/sotto-edge/sotto/internal/version"
)

// renumber replaces the versions that the two sides of a link report.
type renumber struct{ dialer, server string }

func (n renumber) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Header.Get(version.Header) != version.String() {
		return nil, errors.New("the dialer reports no version")
	}
	r.Header.Set(version.Header, n.dialer)
	response, err := http.DefaultTransport.RoundTrip(r)
	if err != nil || response.Header.Get(version.Header) != version.String() {
		return nil, errors.Join(errors.New("the server reports no version"), err)
	}
	response.Header.Set(version.Header, n.server)
	return response, nil
}

func TestBothSidesOfALinkRefuseAnOutdatedPeer(t *testing.T) {
	for versions, want := range map[renumber]string{
		{"", ""}:           "",
		{"1.4.0", "1.3.0"}: "",
		{"1.2.0", "1.4.0"}: "upgrade this program",
		{"1.4.0", "1.2.0"}: `the server has version "1.2.0", which is too old`,
	} {
		var refusals reversehttp.Refusals
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if conn, err := refusals.Accept(w, r, slog.New(slog.DiscardHandler)); err == nil {
				_ = conn.Close()
			}
		}))
		ctx, stop := context.WithCancel(t.Context())
		var got string
		reversehttp.Dialer{
			URL: server.URL, Client: &http.Client{Transport: versions}, Timeout: time.Minute, OnError: func(err error) { got = err.Error(); stop() },
		}.Run(ctx, func(*reversehttp.Conn) { stop() })
		stop()
		server.Close()
		if (got == "") != (want == "") || !strings.Contains(got, want) {
			t.Errorf("%+v: the dialer says %q, want %q", versions, got, want)
		}
		if err := refusals.FindRecent(); errors.Is(err, version.ErrOutdated) != (versions.dialer == "1.2.0") {
			t.Errorf("%+v: the server has recorded %v", versions, err)
		}
	}
}
