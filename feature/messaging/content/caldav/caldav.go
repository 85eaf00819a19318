// Package caldav is a CalDAV client (RFC 4791) for one user's events. Start with [Client.Discover].
//
// Guarantees:
//   - Requests go only to the origin of Client.Server, whatever its responses name.
//   - Every write is conditional, so it cannot overwrite a change that the caller has not seen.
//   - Errors contain neither paths nor calendar data, so they may be logged.
//
// The CalDAV client of github.com/emersion/go-webdav v0.8.0 cannot replace it:
//   - It passes every event through go-ical (see package ical), so one malformed invitation makes
//     QueryCalendar panic. A control character in one event fails the whole query.
//   - It cannot request calendar-user-address-set, which tells the user's events from invitations, or
//     getctag. Its general PROPFIND is internal, so discovery would need this package's as well.
//   - It does not limit the size of a multistatus, and its errors quote response bodies.
package caldav

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/format/ical"
)

const (
	maxResponseBytes = 16 << 20
	maxRedirects     = 5
	requestTimeout   = 30 * time.Second
)

// The errors of requests. Any other means that the server is unreachable or faulty.
var (
	ErrUnauthorized = errors.New("caldav: wrong user name or password")
	ErrNoBasicAuth  = errors.New("caldav: the server does not offer Basic authentication")
	ErrNotFound     = errors.New("caldav: no such calendar or event")
	ErrChanged      = errors.New("caldav: the event has changed")
	ErrRefused      = errors.New("caldav: the server refuses the request")
	ErrTooLarge     = errors.New("caldav: the response is too large")
)

// Client makes requests with Basic authentication. Its methods take escaped absolute paths.
type Client struct {
	Transport      http.RoundTripper
	Server         *url.URL
	User, Password string
	ExpandsSeries  *atomic.Bool // set by ListEvents, and shared by all clients of Server
}

// resolvePath returns the URL of a reference, which must be on the server.
func (c Client) resolvePath(base *url.URL, reference string) (*url.URL, error) {
	u, err := base.Parse(strings.TrimSpace(reference))
	if err != nil || u.Scheme != c.Server.Scheme || !strings.EqualFold(strings.TrimSuffix(u.Host, ":443"), strings.TrimSuffix(c.Server.Host, ":443")) {
		return nil, fmt.Errorf("%w: it refers to an address outside the approved server", ErrRefused)
	}
	u.Host = c.Server.Host
	return u, nil
}

// sendRequest follows redirects itself, because http.Client would change the method.
func (c Client) sendRequest(ctx context.Context, method, path string, header http.Header, body []byte, limit int64) (*http.Response, []byte, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	base := c.Server
	for range maxRedirects {
		target, err := c.resolvePath(base, path)
		if err != nil {
			return nil, nil, err
		}
		request, err := http.NewRequestWithContext(ctx, method, target.String(), bytes.NewReader(body))
		if err != nil {
			return nil, nil, ErrNotFound
		}
		request.Header = header.Clone()
		request.Header.Set("Accept-Encoding", "identity") // proxies alter the ETag of what they compress
		request.SetBasicAuth(c.User, c.Password)
		response, err := c.Transport.RoundTrip(request)
		if err != nil {
			return nil, nil, fmt.Errorf("caldav: %s: %w", method, err)
		}
		data, err := io.ReadAll(io.LimitReader(response.Body, limit+1))
		_ = response.Body.Close() // it was only read
		if err != nil {
			return nil, nil, fmt.Errorf("caldav: %s: %w", method, err)
		} else if int64(len(data)) > limit {
			return nil, nil, ErrTooLarge
		}
		if base, path = target, response.Header.Get("Location"); response.StatusCode/100 != 3 {
			return response, data, classifyStatus(method, response)
		}
	}
	return nil, nil, errors.New("caldav: too many redirects")
}

// classifyChallenges tells a wrong password from a server that accepts none with Basic authentication.
func classifyChallenges(fields []string) error {
	err := ErrUnauthorized
	for challenge := range strings.SplitSeq(strings.Join(fields, ","), ",") {
		switch scheme, _, _ := strings.Cut(strings.TrimSpace(challenge), " "); strings.ToLower(scheme) {
		case "basic":
			return ErrUnauthorized
		case "digest", "ntlm", "negotiate":
			err = fmt.Errorf("%w: it asks for %s", ErrNoBasicAuth, scheme)
		}
	}
	return err
}

func classifyStatus(method string, response *http.Response) error {
	status := response.StatusCode
	switch {
	case status/100 == 2:
		return nil
	case status == http.StatusUnauthorized:
		return classifyChallenges(response.Header.Values("WWW-Authenticate"))
	case status == http.StatusNotFound, status == http.StatusGone:
		return ErrNotFound
	case status == http.StatusPreconditionFailed:
		return ErrChanged
	case status/100 == 4 && status != http.StatusTooManyRequests, status == http.StatusInsufficientStorage:
		return fmt.Errorf("%w: %s: status %d", ErrRefused, method, status)
	}
	return fmt.Errorf("caldav: %s: status %d", method, status)
}

// GetObject returns a calendar object and its ETag.
func (c Client) GetObject(ctx context.Context, path string) (data []byte, etag string, _ error) {
	response, data, err := c.sendRequest(ctx, http.MethodGet, path, http.Header{"Cache-Control": {"no-cache"}}, nil, ical.MaxObjectBytes)
	if err != nil {
		return nil, "", err
	}
	if etag = response.Header.Get("ETag"); etag == "" || strings.HasPrefix(etag, "W/") {
		return nil, "", fmt.Errorf("%w: no strong ETag (RFC 4791 §5.3.4)", ErrRefused)
	}
	return data, etag, nil
}

// PutObject replaces the version of an object that has the ETag or, without one, creates the object.
func (c Client) PutObject(ctx context.Context, path, etag string, data []byte) error {
	header := http.Header{"Content-Type": {"text/calendar; charset=utf-8"}}
	if etag == "" {
		header.Set("If-None-Match", "*")
	} else {
		header.Set("If-Match", etag)
	}
	_, _, err := c.sendRequest(ctx, http.MethodPut, path, header, data, maxResponseBytes)
	return err
}

// DeleteObject deletes the version of an object that has the ETag.
func (c Client) DeleteObject(ctx context.Context, path, etag string) error {
	_, _, err := c.sendRequest(ctx, http.MethodDelete, path, http.Header{"If-Match": {etag}}, nil, maxResponseBytes)
	return err
}
