package outbox

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"
)

const maxRetryAfter = 24 * time.Hour

// result is the outcome of a request.
type result struct {
	status     int   // 0: no response
	err        error // nil: delivered
	retryAfter time.Duration
}

func (r result) describe() string {
	if r.err == nil {
		return ""
	}
	return strings.ToValidUTF8(strings.ReplaceAll(fmt.Sprintf("%.300s", r.err), "\x00", ""), "")
}

// ClassifyLastError returns the HTTP status of the last failure, or 0 if there was no response, and
// reports whether the receiver's certificate was refused. Only the error's text is stored.
func (s Status) ClassifyLastError() (httpStatus int, badCertificate bool) {
	if _, err := fmt.Sscanf(s.LastError, "status %d", &httpStatus); err == nil {
		return httpStatus, false
	}
	return 0, strings.Contains(s.LastError, "certificate") || strings.Contains(s.LastError, "x509")
}

// isOverload reports whether the failure concerns the receiver rather than the event.
func (r result) isOverload() bool {
	switch r.status {
	case 0, http.StatusTooManyRequests, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		return true
	}
	return false
}

func (c *courier) timeout() time.Duration {
	if c.isOrdered() {
		return 10 * time.Second
	}
	return 15 * time.Second
}

// post uses the transport directly, which follows no redirect and keeps the URL out of its errors.
func (c *courier) post(ctx context.Context, e event) result {
	ctx, cancel := context.WithTimeout(ctx, c.timeout())
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, c.URL, bytes.NewReader(e.body))
	if err != nil {
		return result{err: errors.New("invalid URL")}
	}
	if user := request.URL.User; user != nil {
		password, _ := user.Password()
		request.SetBasicAuth(user.Username(), password)
	}
	now := time.Now()
	signatures := make([]string, len(c.Secrets))
	for i, secret := range c.Secrets {
		signatures[i] = secret.Sign(e.id, now, e.body)
	}
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("User-Agent", "Sotto")
	request.Header.Set("Webhook-Id", e.id)
	request.Header.Set("Webhook-Timestamp", strconv.FormatInt(now.Unix(), 10))
	request.Header.Set("Webhook-Signature", strings.Join(signatures, " "))
	response, err := c.outbox.cfg.Transport.RoundTrip(request)
	if err != nil {
		return result{err: err}
	}
	defer func() { _ = response.Body.Close() }()
	_, _ = io.Copy(io.Discard, io.LimitReader(response.Body, 4<<10)) // lets the connection be reused
	if response.StatusCode/100 == 2 {
		return result{status: response.StatusCode}
	}
	return result{response.StatusCode, fmt.Errorf("status %d", response.StatusCode), parseRetryAfter(response.Header.Get("Retry-After"), time.Now())}
}

// parseRetryAfter reads both forms of RFC 9110 §10.2.3. Any other value is no delay.
func parseRetryAfter(value string, now time.Time) time.Duration {
	if seconds, err := strconv.ParseUint(value, 10, 31); err == nil || errors.Is(err, strconv.ErrRange) {
		return min(time.Duration(seconds)*time.Second, maxRetryAfter)
	}
	if at, err := http.ParseTime(value); err == nil {
		return max(0, min(at.Sub(now), maxRetryAfter))
	}
	return 0
}
