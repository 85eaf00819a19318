package sso

import (
	"context"
	"crypto/x509"
	"errors"
	"io"
	"net/http"
	"net/netip"
	"net/url"
	"time"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/internal/net/egress"
)

const (
	requestTimeout   = 8 * time.Second
	maxDocumentBytes = 1 << 20
	maxClockOffset   = time.Minute
)

// NewHTTPClient returns the client for requests to a provider. It speaks only HTTPS, follows no
// redirect, and reaches only port 443 of public addresses unless the settings allow more.
//
// For the first organisation, whose administrators may allow more anyway, a proxy alone decides
// which names are reachable.
func NewHTTPClient(settings wire.ProviderSettings, firstOrganisation bool) (*http.Client, error) {
	roots, err := certfile.ParsePool(settings.CACertificates)
	if err != nil {
		return nil, errors.New("caCertificates: want certificates in PEM")
	}
	guard := egress.Guard{Roots: roots, Unrestricted: settings.PrivateNetwork, TrustProxy: firstOrganisation}
	return &http.Client{
		Transport: limitedTransport{guard.NewTransport()}, Timeout: requestTimeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}, nil
}

// limitedTransport bounds the size of response bodies.
type limitedTransport struct{ next http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (t limitedTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := t.next.RoundTrip(r)
	if err == nil {
		response.Body = http.MaxBytesReader(nil, response.Body, maxDocumentBytes)
	}
	return response, err
}

type reply struct {
	status int
	header http.Header
	body   []byte
}

func send(client *http.Client, r *http.Request) (reply, error) {
	response, err := client.Do(r)
	if err != nil {
		return reply{}, explainRequestError(r.URL, err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return reply{}, explainRequestError(r.URL, err)
	}
	return reply{response.StatusCode, response.Header, body}, nil
}

func get(ctx context.Context, client *http.Client, target, bearerToken string) (reply, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, target, nil)
	if err != nil {
		return reply{}, newError(Unavailable, "", "%q is not a URL", target)
	}
	if bearerToken != "" {
		r.Header.Set("Authorization", "Bearer "+bearerToken)
	}
	return send(client, r)
}

// getDocument is get for a resource that must exist.
func getDocument(ctx context.Context, client *http.Client, target, bearerToken string) (reply, error) {
	out, err := get(ctx, client, target, bearerToken)
	switch {
	case err != nil, out.status == http.StatusOK:
	case out.header.Get("Location") != "":
		err = newError(Unavailable, "use the final URL; redirects are not followed", "%s redirects to %s", target, out.header.Get("Location"))
	default:
		err = newError(Unavailable, "check the URL and the state of the provider", "%s returned status %d", target, out.status)
	}
	return out, err
}

func explainRequestError(target *url.URL, err error) error {
	hint := "check the URL, the firewall and HTTPS_PROXY of the identity service"
	switch {
	case errors.Is(err, egress.ErrRefused):
		hint = "set --private-network (privateNetwork) if the provider has a private address or another port"
	case errors.As(err, new(x509.UnknownAuthorityError)):
		hint = "add the CA that issued the provider's TLS certificate with --ca-file (caCertificates)"
	case errors.As(err, new(*http.MaxBytesError)):
		hint = "a document can have 1 MiB"
	}
	if wrapped := new(url.Error); errors.As(err, &wrapped) {
		err = wrapped.Err // without the query
	}
	return newError(Unavailable, hint, "request to %s%s: %v", target.Host, target.Path, err)
}

// CheckBrowserURL refuses a URL that a browser must not be sent to. It allows HTTP on loopback.
func CheckBrowserURL(text string) error {
	u, err := url.Parse(text)
	if err == nil && u.Hostname() != "" && u.User == nil && u.Fragment == "" && len(text) <= egress.MaxURLBytes {
		address, _ := netip.ParseAddr(u.Hostname())
		if u.Scheme == "https" || u.Scheme == "http" && (address.IsLoopback() || u.Hostname() == "localhost") {
			return nil
		}
	}
	return errors.New("want an https URL without user information or fragment")
}

// probeAuthorization sends the requests that a browser would. Providers answer an unknown client
// or return URL with an error page.
func probeAuthorization(ctx context.Context, c Connector, client *http.Client, now func() time.Time, requests []Request, hint string) (checks []wire.ProviderCheck) {
	var date time.Time
	for _, r := range requests {
		target, err := c.AuthorizationURL(ctx, r)
		if err != nil {
			return append(checks, Failed("authorization", err))
		}
		got, err := get(ctx, client, target, "")
		if err != nil {
			return append(checks, Warning("authorization", "only browsers need to reach this page; confirm with a test sign-in", "cannot load the sign-in page: %v", err))
		}
		date, _ = http.ParseTime(got.header.Get("Date"))
		switch refusal := readRedirectError(got.header.Get("Location")); {
		case got.status >= 400 && got.status != http.StatusUnauthorized: // 401 asks for Kerberos
			checks = append(checks, Failed("authorization", newError(Denied, hint, "status %d for a request that returns to %s", got.status, r.ReturnURL)))
		case refusal != nil:
			checks = append(checks, Failed("authorization", refusal))
		default:
			checks = append(checks, Passed("authorization", "no error status for a request that returns to %s", r.ReturnURL))
		}
	}
	if offset := date.Sub(now()).Round(time.Second); !date.IsZero() && offset.Abs() > maxClockOffset {
		checks = append(checks, Warning("clock", "synchronize both clocks with NTP", "the provider's clock differs by %s", offset))
	}
	return checks
}

func readRedirectError(location string) error {
	u, err := url.Parse(location)
	if err != nil {
		return nil
	}
	parameters, _ := url.ParseQuery(u.RawQuery + "&" + u.EscapedFragment())
	return readAuthorizationError(parameters)
}
