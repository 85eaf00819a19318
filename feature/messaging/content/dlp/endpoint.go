package dlp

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
	"strconv"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/control/webhook"
	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/internal/net/egress"
)

const (
	requestTimeout  = 30 * time.Second
	maxVerdictBytes = 64 << 10
)

// Rules of the alerts that the service raises itself.
const (
	ruleUnreadable = "sotto.unreadable"
	ruleRejected   = "sotto.rejected"
	ruleMalformed  = "sotto.malformed-rule"
)

// check is the body of a request to a provider.
type check struct {
	Organization string        `json:"organization"`
	Space        string        `json:"space"`
	Sequence     int64         `json:"sequence"`
	Revision     int64         `json:"revision"`
	Sender       string        `json:"sender"`
	Created      time.Time     `json:"created"`
	Text         string        `json:"text"`
	Meeting      string        `json:"meeting,omitempty"`
	Files        []checkedFile `json:"files,omitempty"`
}

type checkedFile struct {
	Name    string `json:"name"`
	Type    string `json:"type,omitempty"`
	Size    int64  `json:"size"`
	Content []byte `json:"content,omitzero"`
	Omitted string `json:"omitted,omitempty"` // why there is no content
}

// formatID returns the ID of a check, which is the same in every attempt.
func (c check) formatID() string { return fmt.Sprintf("%s_%d_%d", c.Space, c.Sequence, c.Revision) }

type verdict struct {
	Action string `json:"action"`
	Rule   string `json:"rule"`
}

// endpoint sends checks to one provider.
type endpoint struct {
	url       string
	secret    webhook.Secret
	transport *http.Transport // used without a client, so that no redirect is followed
}

func newEndpoint(p Provider) (*endpoint, error) {
	secret, err := webhook.ParseSecret(p.Secret)
	if err != nil {
		return nil, err
	}
	roots, err := certfile.ParsePool(p.Roots)
	if err != nil {
		return nil, errors.New("the roots contain no PEM certificate")
	}
	return &endpoint{p.URL, secret, egress.NewTransport(&tls.Config{RootCAs: roots})}, nil
}

// requestVerdict fails if the check must be repeated. No error quotes the response, which may contain
// plaintext.
func (e *endpoint) requestVerdict(ctx context.Context, c check) (v verdict, err error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	body, err := json.Marshal(c)
	if err != nil {
		return v, err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, e.url, bytes.NewReader(body))
	if err != nil {
		return v, err
	}
	now := time.Now()
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("Webhook-Id", c.formatID())
	request.Header.Set("Webhook-Timestamp", strconv.FormatInt(now.Unix(), 10))
	request.Header.Set("Webhook-Signature", e.secret.Sign(c.formatID(), now, body))
	response, err := e.transport.RoundTrip(request)
	if err != nil {
		return v, describeTransportError(ctx, err)
	}
	defer response.Body.Close()
	switch response.StatusCode {
	case http.StatusOK:
		return parseVerdict(response.Body)
	case http.StatusRequestEntityTooLarge, http.StatusUnprocessableEntity:
		return verdict{wire.ActionFlag, ruleRejected}, nil
	}
	return v, fmt.Errorf("dlp: the provider answered with status %d", response.StatusCode)
}

// describeTransportError keeps only the causes that cannot quote a malformed response.
func describeTransportError(ctx context.Context, err error) error {
	if cause, ok := errors.AsType[*net.OpError](err); ok {
		return fmt.Errorf("dlp: %w", cause)
	} else if cause, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return fmt.Errorf("dlp: %w", cause)
	}
	return fmt.Errorf("dlp: %w", cmp.Or(ctx.Err(), errors.New("the provider sent no valid HTTP response")))
}

func parseVerdict(body io.Reader) (v verdict, err error) {
	err = json.NewDecoder(io.LimitReader(body, maxVerdictBytes)).Decode(&v)
	if err != nil || v.Action != wire.ActionAllow && v.Action != wire.ActionFlag && v.Action != wire.ActionDelete {
		return verdict{}, errors.New(`dlp: the response is not a JSON object with the action "allow", "flag" or "delete"`)
	}
	if v.Rule != "" && !wire.IsLabel(v.Rule) { // the appliance sees the rule, and free text may quote the message
		v.Rule = ruleMalformed
	}
	return v, nil
}
