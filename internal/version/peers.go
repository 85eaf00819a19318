package version

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"sync"
)

// Header has the sender's version in the requests and responses between Sotto's programs.
const Header = "Sotto-Version"

// unreported is the version of a peer that sends no Header.
const unreported = "1.3.0"

// ErrOutdated is in each error of [CheckPeer].
var ErrOutdated = errors.New("upgrade it to " + OldestSupported + " or later")

var own = sync.OnceValue(String)

// CheckPeer refuses a peer, such as "the KMS", that has reported a version before OldestSupported.
func CheckPeer(peer, reported string) error {
	if !IsSupported(reported) {
		return fmt.Errorf("%s has version %.64q, which is too old: %w", peer, reported, ErrOutdated)
	}
	return nil
}

// Report sets the Header of a request or response, and returns h.
func Report(h http.Header) http.Header {
	h.Set(Header, own())
	return h
}

// CheckHeader is CheckPeer for the version in a peer's request or response.
func CheckHeader(peer string, h http.Header) error {
	return CheckPeer(peer, cmp.Or(h.Get(Header), unreported))
}

// CheckRequest reports this version in the response. If the caller is outdated, it answers with 409 and
// returns the reason. On a public port, call it after the authentication.
func CheckRequest(w http.ResponseWriter, r *http.Request) error {
	Report(w.Header())
	err := CheckHeader("the calling program", r.Header)
	if err != nil {
		http.Error(w, err.Error(), http.StatusConflict)
	}
	return err
}

// CheckHandshake takes the result of a WebSocket's handshake with a server that calls CheckRequest. It returns
// the reason if either side is too old for the other, and otherwise err.
func CheckHandshake(response *http.Response, err error) error {
	switch {
	case response == nil || response.Header.Get(Header) == "" && err != nil: // a proxy may have answered
		return err
	case response.StatusCode == http.StatusConflict:
		return fmt.Errorf("version %s is too old for the server, which has %.64q: upgrade this program", own(), response.Header.Get(Header))
	}
	return cmp.Or(CheckHeader("the server", response.Header), err)
}

// Wrap returns a handler that calls CheckRequest first.
func Wrap(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if CheckRequest(w, r) == nil {
			next.ServeHTTP(w, r)
		}
	})
}
