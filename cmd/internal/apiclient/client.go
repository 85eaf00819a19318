// Package apiclient has the HTTP clients of the command-line tools: for the admin API of an
// appliance, and for the operator sockets of the identity service and the KMS.
package apiclient

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/internal/format/textfile"
	"github.com/sotto-edge/sotto/internal/net/egress"
	"github.com/sotto-edge/sotto/internal/net/unixsock"
)

// requestTimeout limits one request to the admin API or the identity service.
const requestTimeout = 30 * time.Second

// absent, in Client.Versions, stands for a document that did not exist.
const absent = "*"

// Client calls the admin API of an appliance or the operator API of an identity service.
type Client struct {
	// Timeout limits one request; 0 selects 30 seconds.
	Timeout time.Duration
	// Versions, unless nil, records the ETag of each path that is read. The next PUT of that path,
	// with any query, sends it in If-Match, so that a command cannot undo a change that it has not seen.
	Versions map[string]string

	base, token string
	http        *http.Client
}

// Admin returns a client of the admin API at base. It authenticates with the token in tokenFile and
// trusts only the certificates in caFile.
func Admin(base, tokenFile, caFile string) (*Client, error) {
	token, err := textfile.ReadToken(tokenFile)
	if err != nil {
		return nil, fmt.Errorf("ctl: read the admin token: %w (has `sotto serve` run on this machine, as this user?)", err)
	}
	roots, err := certfile.LoadPool(caFile)
	if err != nil {
		return nil, fmt.Errorf("ctl: read the admin certificate: %w", err)
	}
	return &Client{
		base: strings.TrimSuffix(base, "/"), token: token,
		http: &http.Client{Transport: egress.NewDirectTransport(&tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS13})},
	}, nil
}

// Identity returns a client of the identity service's operator socket.
func Identity(socket string) *Client {
	return &Client{base: "http://identity", http: &http.Client{Transport: unixsock.Transport(socket)}}
}

// ExpectAbsent makes the next PUT of a path fail if its document exists by then. It needs Versions.
func (c *Client) ExpectAbsent(path string) {
	path, _, _ = strings.Cut(path, "?")
	c.Versions[path] = absent
}

// Get decodes the response to a GET request into out.
func (c *Client) Get(path string, out any) error {
	response, err := c.Do(http.MethodGet, path, nil)
	if err != nil {
		return err
	}
	return json.Unmarshal(response, out)
}

// Do sends a request with an optional JSON body and returns the response body. A status of 400 or
// above is an error.
func (c *Client) Do(method, path string, body any) ([]byte, error) {
	ctx, cancel := context.WithTimeout(context.Background(), cmp.Or(c.Timeout, requestTimeout))
	defer cancel()
	resp, err := c.send(ctx, method, path, body)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	response, err := io.ReadAll(io.LimitReader(resp.Body, 64<<20))
	if err != nil {
		return nil, fmt.Errorf("ctl: %w", err)
	}
	return response, nil
}

// send returns a response with a status below 400.
func (c *Client) send(ctx context.Context, method, path string, body any) (*http.Response, error) {
	var in io.Reader
	if body != nil {
		text, err := json.Marshal(body)
		if err != nil {
			return nil, fmt.Errorf("ctl: %w", err)
		}
		in = bytes.NewReader(text)
	}
	r, err := http.NewRequestWithContext(ctx, method, c.base+path, in)
	if err != nil {
		return nil, fmt.Errorf("ctl: %w", err)
	}
	if c.token != "" {
		r.Header.Set("Authorization", "Bearer "+c.token)
	}
	if body != nil {
		r.Header.Set("Content-Type", "application/json")
	}
	path, _, _ = strings.Cut(path, "?")
	switch version := c.Versions[path]; {
	case method != http.MethodPut || version == "":
	case version == absent:
		r.Header.Set("If-None-Match", "*")
	default:
		r.Header.Set("If-Match", version)
	}
	resp, err := c.http.Do(r)
	var unreachable *net.OpError
	if errors.As(err, &unreachable) {
		return nil, fmt.Errorf("ctl: cannot connect to %s; is `sotto serve` running? `sotto doctor` checks it and its services: %w", c.base, err)
	}
	if err != nil {
		return nil, fmt.Errorf("ctl: %w", err)
	}
	if resp.StatusCode < 400 {
		if version := resp.Header.Get("ETag"); version != "" && c.Versions != nil {
			c.Versions[path] = version
		} else {
			delete(c.Versions, path)
		}
		return resp, nil
	}
	defer resp.Body.Close()
	var p problem.Problem
	if json.NewDecoder(io.LimitReader(resp.Body, 1<<20)).Decode(&p) != nil || p.Code == "" {
		return nil, fmt.Errorf("ctl: %s responded with %s", c.base, resp.Status)
	}
	for _, detail := range p.Errors {
		if detail == nil || detail.Location == "" {
			continue
		}
		// Without the value, which may be a secret.
		if cause := strings.TrimPrefix(detail.Location, "body.") + ": " + detail.Message; !strings.Contains(p.Detail, cause) {
			p.Detail += "; " + cause
		}
	}
	if p.Hint != "" {
		return nil, fmt.Errorf("ctl: %s (%s): %s", p.Detail, p.Code, p.Hint)
	}
	return nil, fmt.Errorf("ctl: %s (%s)", p.Detail, p.Code)
}
