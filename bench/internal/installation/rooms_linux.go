package installation

import (
	"bytes"
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"time"

	"github.com/sotto-edge/sotto/bench/internal/runner"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	requestTimeout = 30 * time.Second
	retryWindow    = time.Minute
	maxBodyBytes   = 64 << 10
)

// newClient returns a client with connections of its own, as each user has.
func (in *Installation) newClient() *http.Client {
	return &http.Client{
		Transport:     &http.Transport{TLSClientConfig: in.tls},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

// CreateRoom creates a room with the installation's default policy.
func (in *Installation) CreateRoom(ctx context.Context) (room wire.Meeting, err error) {
	client := in.newClient()
	defer client.CloseIdleConnections()
	err = in.retryRequest(ctx, func() error {
		return in.postJSON(ctx, client, "/api/v1/meetings", wire.MeetingRequest{Unguarded: true}, &room)
	})
	if err == nil {
		return room, nil
	}
	hint := ""
	if _, untrusted := errors.AsType[x509.UnknownAuthorityError](err); untrusted {
		hint = "; pass the certificate or its CA with --ca"
	} else if errors.Is(err, &wire.Error{Code: wire.Unauthorized}) {
		hint = "; pass --token with a token from `sotto ctl tokens opener`"
	}
	return room, fmt.Errorf("create a room: %w%s", err, hint)
}

// retryRequest waits out rate limits, and the brief refusals of a cluster that is placing a meeting.
func (in *Installation) retryRequest(ctx context.Context, request func() error) error {
	for deadline := time.Now().Add(retryWindow); ctx.Err() == nil; in.Waits.Add(1) {
		err := request()
		refusal, ok := errors.AsType[*wire.Error](err)
		if !ok {
			return err
		}
		delay := time.Duration(refusal.RetryAfterMs) * time.Millisecond
		if refusal.Code == wire.RateLimited {
			delay = max(delay, time.Second)
		} else if delay <= 0 || delay >= time.Second {
			return err
		}
		if time.Until(deadline) < delay || runner.Sleep(ctx, delay) != nil {
			return err
		}
	}
	return context.Cause(ctx)
}

func (in *Installation) postJSON(ctx context.Context, client *http.Client, path string, body, out any) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	text, err := json.Marshal(body)
	if err != nil {
		return err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, in.url+path, bytes.NewReader(text))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/json")
	if in.bearer != "" {
		request.Header.Set("Authorization", "Bearer "+in.bearer)
	}
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode >= 300 {
		return readRefusal(response)
	}
	if text, err = io.ReadAll(io.LimitReader(response.Body, maxBodyBytes)); err != nil {
		return err
	}
	return json.Unmarshal(text, out)
}

// readRefusal returns the error in a response of the appliance or of a load balancer.
func readRefusal(response *http.Response) error {
	var body wire.HTTPError
	if json.NewDecoder(io.LimitReader(response.Body, maxBodyBytes)).Decode(&body) != nil || body.Error.Code == "" {
		if response.StatusCode != http.StatusTooManyRequests {
			return fmt.Errorf("HTTP status %s", response.Status)
		}
		body.Error = wire.Error{Code: wire.RateLimited, Message: response.Status}
	}
	if seconds, err := strconv.ParseUint(response.Header.Get("Retry-After"), 10, 16); err == nil && body.Error.RetryAfterMs == 0 {
		body.Error.RetryAfterMs = 1000 * int(seconds)
	}
	return &body.Error
}
