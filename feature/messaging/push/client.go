package push

import (
	"bytes"
	"context"
	"crypto/ecdh"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/calls"
)

const (
	requestTimeout   = 10 * time.Second
	maxResponseBytes = 16 << 10
	// timeToLive is how long a push service keeps a message for a device that is offline.
	timeToLive = 24 * time.Hour
	// paddedBytes is the length of every plaintext, so that the size does not reveal a mention.
	paddedBytes = 160
)

// client posts to push services (RFC 8030).
type client struct {
	vapid     vapid
	transport http.RoundTripper
}

// post sends one message, and returns the status and the delay that Retry-After asks for. It follows
// no redirect. Its errors omit the endpoint's path, which is a credential.
func (c client) post(ctx context.Context, d delivery) (status int, retryAfter time.Duration, err error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	request, err := c.newRequest(ctx, d)
	if err != nil {
		return 0, 0, err
	}
	response, err := c.transport.RoundTrip(request)
	if err != nil {
		return 0, 0, err
	}
	defer response.Body.Close()
	_, _ = io.CopyN(io.Discard, response.Body, maxResponseBytes) // only so that the connection is reused
	if seconds, err := strconv.ParseUint(response.Header.Get("Retry-After"), 10, 31); err == nil {
		retryAfter = time.Duration(seconds) * time.Second
	}
	return response.StatusCode, retryAfter, nil
}

func (c client) newRequest(ctx context.Context, d delivery) (*http.Request, error) {
	body, err := sealMessage(d.to, d.message)
	if err != nil {
		return nil, err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, d.to.endpoint, bytes.NewReader(body))
	if parsing, ok := errors.AsType[*url.Error](err); ok {
		err = parsing.Err
	}
	if err != nil {
		return nil, err
	}
	lifetime := timeToLive
	if d.message.Call != "" && d.message.Call != wire.PartyMissed {
		lifetime = calls.RingTime
	}
	authorization, err := c.vapid.authorize(request.URL, time.Now())
	request.Header.Set("Authorization", authorization)
	request.Header.Set("Content-Encoding", "aes128gcm")
	request.Header.Set("Content-Type", "application/octet-stream")
	request.Header.Set("TTL", strconv.Itoa(int(lifetime.Seconds())))
	request.Header.Set("Urgency", "high") // RFC 8030 §5.3: a device in power saving defers lower ones
	if d.collapsible {
		request.Header.Set("Topic", deriveTopic(d.to, d.message.Space))
	}
	return request, err
}

func sealMessage(to subscription, message wire.PushMessage) ([]byte, error) {
	plaintext, err := json.Marshal(message)
	if err != nil {
		return nil, err
	}
	ephemeral, err := ecdh.P256().GenerateKey(rand.Reader)
	if err != nil {
		return nil, err
	}
	salt := make([]byte, saltBytes)
	_, _ = rand.Read(salt) // never fails
	return encrypt(to, ephemeral, salt, plaintext, max(0, paddedBytes-len(plaintext)))
}

// deriveTopic lets a push service replace the undelivered message of a space (RFC 8030 §5.4). It
// differs for each subscription, so the service cannot tell which devices share a space.
func deriveTopic(to subscription, space string) string {
	mac := hmac.New(sha256.New, to.auth)
	mac.Write([]byte("sotto push topic " + space))
	return encodeBase64(mac.Sum(nil)[:24])
}
