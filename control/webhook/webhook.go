// Package webhook signs events for external services according to Standard Webhooks 1.0.0
// (https://www.standardwebhooks.com), so that its libraries can verify them.
//
// Read a secret with [ParseSecret], and call [Secret.Sign] for each request. A receiver calls
// [Secret.Verify].
package webhook

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/telemetry/redact"
)

// Secret signs what is sent. It cannot be printed or marshalled.
type Secret struct {
	redact.Guard
	key *[]byte
}

const secretPrefix = "whsec_"

// NewSecret writes a key down as receivers need it.
func NewSecret(key [32]byte) string { return secretPrefix + base64.StdEncoding.EncodeToString(key[:]) }

// ParseSecret reads what NewSecret has written, or somebody else: 24 to 64 bytes.
func ParseSecret(text string) (Secret, error) {
	encoded, ok := strings.CutPrefix(strings.TrimSpace(text), secretPrefix)
	key, err := base64.StdEncoding.DecodeString(encoded)
	if !ok || err != nil || len(key) < 24 || len(key) > 64 {
		return Secret{}, errors.New("webhook: invalid secret: want whsec_ followed by 24 to 64 bytes in base64")
	}
	return Secret{key: &key}, nil
}

// sign returns the signature of a message (Standard Webhooks, Signature scheme).
func (s Secret) sign(id, timestamp string, body []byte) string {
	mac := hmac.New(sha256.New, *s.key)
	_, _ = fmt.Fprintf(mac, "%s.%s.%s", id, timestamp, body) // a hash takes everything
	return "v1," + base64.StdEncoding.EncodeToString(mac.Sum(nil))
}

// Sign returns one entry of the Webhook-Signature header for a message that is sent at a time.
func (s Secret) Sign(id string, at time.Time, body []byte) string {
	return s.sign(id, strconv.FormatInt(at.Unix(), 10), body)
}

// Verify checks the signature of a received request, and that its timestamp is within five minutes
// of the present. The body must be the bytes as they arrived.
func (s Secret) Verify(header http.Header, body []byte) error {
	if s.key == nil {
		return errors.New("webhook: the secret is not set")
	}
	timestamp := header.Get("Webhook-Timestamp")
	seconds, err := strconv.ParseInt(timestamp, 10, 64)
	if err != nil || time.Since(time.Unix(seconds, 0)).Abs() > 5*time.Minute {
		return errors.New("webhook: the timestamp is missing, or over five minutes from this machine's clock")
	}
	want := []byte(s.sign(header.Get("Webhook-Id"), timestamp, body))
	for signature := range strings.FieldsSeq(header.Get("Webhook-Signature")) {
		if hmac.Equal([]byte(signature), want) {
			return nil
		}
	}
	return errors.New("webhook: no signature matches the secret and the body")
}

// Stats are figures for operators, from the start on.
type Stats struct {
	Delivered int64 `metric:"delivered_total" help:"Webhook events delivered, counted once per receiver."`
	Failures  int64 `metric:"failures_total" help:"Failed webhook delivery attempts."`
	Refused   int64 `metric:"refused_total" help:"Webhook events that a receiver rejected with a status that is not retried."`
	GivenUp   int64 `metric:"given_up_total" help:"Webhook events dropped because a receiver was too slow or unreachable for too long."`
}
