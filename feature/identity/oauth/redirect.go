package oauth

import (
	"errors"
	"net/url"
	"slices"
	"strings"
)

const maxRedirectURIBytes = 512

// ValidateRedirectURI accepts an HTTPS URL, an HTTP URL on loopback, or a private-use scheme in
// reverse domain notation (RFC 8252 §7). The dot excludes schemes such as javascript and data.
func ValidateRedirectURI(text string) error {
	u, err := url.Parse(text)
	switch {
	case err != nil || len(text) > maxRedirectURIBytes || strings.ContainsFunc(text, func(r rune) bool { return r <= ' ' || r > '~' || r == '\\' }):
		return errors.New("want an ASCII URI of at most 512 characters")
	case strings.ContainsAny(text, "#*") || u.User != nil:
		return errors.New("a redirect URI cannot have a fragment, a wildcard or a user name")
	case u.Scheme == "https" && u.Hostname() != "", isLoopback(u), strings.Contains(u.Scheme, "."):
		return nil
	}
	return errors.New("want https://, http:// on 127.0.0.1, [::1] or localhost, or a scheme such as org.example.app")
}

func isLoopback(u *url.URL) bool {
	return u.Scheme == "http" && slices.Contains([]string{"127.0.0.1", "::1", "localhost"}, u.Hostname())
}

// MatchRedirectURI reports whether a URI equals a registered one. Only the port of a loopback URI
// may differ (RFC 8252 §7.3).
func MatchRedirectURI(registered []string, requested string) bool {
	return ValidateRedirectURI(requested) == nil &&
		slices.ContainsFunc(registered, func(uri string) bool { return trimLoopbackPort(uri) == trimLoopbackPort(requested) })
}

func trimLoopbackPort(uri string) string {
	u, err := url.Parse(uri)
	if err != nil || !isLoopback(u) {
		return uri
	}
	return strings.Replace(uri, "//"+u.Host, "//"+strings.TrimSuffix(u.Host, ":"+u.Port()), 1)
}

// DescribeRedirectURI returns the part of a valid URI that tells a user where it leads: its host, or
// its private-use scheme.
func DescribeRedirectURI(uri string) string {
	u, err := url.Parse(uri)
	switch {
	case err != nil:
		return ""
	case u.Scheme == "https" || u.Scheme == "http":
		return u.Host
	}
	return u.Scheme
}

// AppendQuery adds response parameters to a redirect URI, and keeps its query (RFC 6749 §3.1.2).
func AppendQuery(uri string, parameters url.Values) string {
	if strings.Contains(uri, "?") {
		return uri + "&" + parameters.Encode()
	}
	return uri + "?" + parameters.Encode()
}
