// Package rest makes the JSON calls of the meeting API.
package rest

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strconv"

	"github.com/sotto-edge/sotto/signaling/wire"
)

// maxBody bounds a response. The longest is the participant list of a full meeting.
const maxBody = 16 << 20

// Post is Call with the method POST.
func Post(ctx context.Context, client *http.Client, target, bearer string, body, out any) error {
	return Call(ctx, client, http.MethodPost, target, bearer, body, out)
}

// Call sends body, unless it is nil, and decodes the response into out. A refusal is a *wire.Error.
func Call(ctx context.Context, client *http.Client, method, target, bearer string, body, out any) (err error) {
	var text []byte
	if body != nil {
		if text, err = json.Marshal(body); err != nil {
			return fmt.Errorf("client: %w", err)
		}
	}
	r, err := http.NewRequestWithContext(ctx, method, target, bytes.NewReader(text))
	if err != nil {
		return fmt.Errorf("client: %w", err)
	}
	r.Header.Set("Content-Type", "application/json")
	if bearer != "" {
		r.Header.Set("Authorization", "Bearer "+bearer)
	}
	resp, err := client.Do(r)
	if err != nil {
		return fmt.Errorf("client: %w", err)
	}
	defer resp.Body.Close()
	answer, err := io.ReadAll(io.LimitReader(resp.Body, maxBody))
	if err != nil {
		return fmt.Errorf("client: read response from %s: %w", r.URL.Path, err)
	}
	if resp.StatusCode >= 400 {
		if refused := ParseRefusal(resp.Header, answer); refused != nil {
			return fmt.Errorf("client: %w", refused)
		}
		return fmt.Errorf("client: %s returned %s", r.URL.Path, resp.Status)
	}
	if err := json.Unmarshal(answer, out); err != nil {
		return fmt.Errorf("client: decode response from %s: %w", r.URL.Path, err)
	}
	return nil
}

// ParseRefusal returns the *wire.Error in the body of an HTTP response, or nil if there is none.
// The Retry-After header applies if the error names no delay, and alone stands for "too_many".
func ParseRefusal(header http.Header, body []byte) error {
	var parsed wire.HTTPError
	seconds, _ := strconv.ParseUint(header.Get("Retry-After"), 10, 16)
	if json.Unmarshal(body, &parsed) != nil || parsed.Error.Code == "" {
		if seconds == 0 {
			return nil
		}
		parsed.Error = wire.Error{Code: wire.TooMany, Message: "the server is unavailable"}
	}
	if parsed.Error.RetryAfterMs == 0 {
		parsed.Error.RetryAfterMs = int(seconds) * 1000
	}
	return &parsed.Error
}
