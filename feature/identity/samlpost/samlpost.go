// Package samlpost implements the assertion consumer service of the SAML 2.0 HTTP-POST binding. It
// only hands the response to the sign-in page, which submits it to the identity service.
//
// Mount [Handler] at [Path]. The identity service reads the response with [Decode].
//
// The response is compressed and travels in the URL fragment, which no server receives. An HTML
// refresh carries it, because reverse proxies refuse a Location header of more than a few kilobytes.
package samlpost

import (
	"bytes"
	"compress/flate"
	"encoding/base64"
	"errors"
	"fmt"
	"html"
	"io"
	"net/http"
	"net/url"
	"strings"
)

const (
	// Path is the assertion consumer service on the origin of a sign-in page.
	Path = "/sign-in/saml"
	// CallbackPath is the page that receives the responses of identity providers.
	CallbackPath = "/sign-in/callback"
	// MaxResponseBytes is the size of the largest XML response.
	MaxResponseBytes = 512 << 10

	maxFormBytes       = 2 * MaxResponseBytes // base64, line breaks and percent-encoding
	maxRelayStateBytes = 1024
)

var errTooLarge = fmt.Errorf("the SAML response exceeds %d KiB: configure the identity provider to send fewer groups", MaxResponseBytes>>10)

// Handler hands responses to the page on its own origin.
func Handler() http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		Forward(w, r, func(string) (string, bool) { return "", true })
	})
}

// Forward hands the response in r to the page on the origin that selectOrigin returns for its
// RelayState. That origin receives the assertion, so it must come from the configuration.
func Forward(w http.ResponseWriter, r *http.Request, selectOrigin func(relayState string) (origin string, ok bool)) {
	header := w.Header()
	header.Set("Cache-Control", "no-store")
	header.Set("Content-Security-Policy", "default-src 'none'; frame-ancestors 'none'")
	header.Set("Referrer-Policy", "no-referrer")
	header.Set("X-Content-Type-Options", "nosniff")
	response, relayState, err := readForm(w, r)
	if errors.Is(err, errTooLarge) {
		http.Error(w, err.Error(), http.StatusRequestEntityTooLarge)
		return
	} else if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	origin, ok := selectOrigin(relayState)
	if !ok {
		http.Error(w, "the RelayState names no identity provider: start the sign-in from Sotto", http.StatusBadRequest)
		return
	}
	fragment := url.Values{"SAMLResponse": {Encode(response)}, "RelayState": {relayState}}.Encode()
	header.Set("Content-Type", "text/html; charset=utf-8")
	fmt.Fprintf(w, `<!doctype html><meta name="color-scheme" content="light dark"><meta http-equiv="refresh" content="0;url=%s"><title>Sotto</title>`,
		html.EscapeString(origin+CallbackPath+"#"+fragment))
}

func readForm(w http.ResponseWriter, r *http.Request) (response []byte, relayState string, err error) {
	r.Body = http.MaxBytesReader(w, r.Body, maxFormBytes)
	if err := r.ParseForm(); errors.As(err, new(*http.MaxBytesError)) {
		return nil, "", errTooLarge
	}
	response, err = base64.StdEncoding.DecodeString(strings.Join(strings.Fields(r.PostForm.Get("SAMLResponse")), ""))
	relayState = r.PostForm.Get("RelayState")
	switch {
	case err != nil || len(response) == 0:
		return nil, "", errors.New("want a form with SAMLResponse in base64 (the HTTP-POST binding)")
	case len(response) > MaxResponseBytes:
		return nil, "", errTooLarge
	case len(relayState) > maxRelayStateBytes:
		return nil, "", fmt.Errorf("the RelayState exceeds %d bytes", maxRelayStateBytes)
	}
	return response, relayState, nil
}

// Encode returns a response as the fragment carries it: DEFLATE (RFC 1951) in base64url.
func Encode(response []byte) string {
	var compressed bytes.Buffer
	w, _ := flate.NewWriter(&compressed, flate.DefaultCompression) // fails only for an unknown level
	_, _ = w.Write(response)                                       // a buffer accepts everything
	_ = w.Close()
	return base64.RawURLEncoding.EncodeToString(compressed.Bytes())
}

// Decode reverses Encode.
func Decode(encoded string) ([]byte, error) {
	r := flate.NewReader(base64.NewDecoder(base64.RawURLEncoding, strings.NewReader(encoded)))
	response, err := io.ReadAll(io.LimitReader(r, MaxResponseBytes+1))
	switch {
	case err != nil:
		return nil, fmt.Errorf("decompress the SAML response: %w", err)
	case len(response) > MaxResponseBytes:
		return nil, errTooLarge
	}
	return response, nil
}
