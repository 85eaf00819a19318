package messaging

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/envelope"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
)

// ErrNoConsent is the error of a call to a plaintext service that the organization has not enabled.
var ErrNoConsent = errors.New("messaging: the organization has not consented to this service")

// Services calls the organization's plaintext services. Requests and responses are encrypted under a
// KMS key that only this account and consented services can fetch.
type Services struct{ client *Client }

// Services returns the caller of plaintext services.
func (c *Client) Services() Services { return Services{c} }

// serviceChannels has a separate channel for the assistant, which gets only keys that are reserved for it.
type serviceChannels struct{ shared, assistant serviceChannel }

func (c *serviceChannels) selectChannel(service string) (channel *serviceChannel, reservedFor string) {
	if service == "assistant" {
		return &c.assistant, "summarizer"
	}
	return &c.shared, ""
}

// serviceChannel holds the key of a request channel.
type serviceChannel struct {
	mu       sync.Mutex // held while the resource is created
	resource kmswire.Resource
	created  time.Time // by the wall clock, which also runs while the machine sleeps
}

// List returns the names of the services that have consent and are running, such as "search".
func (s Services) List(ctx context.Context) ([]string, error) {
	var running wire.Services
	err := s.client.api.call(ctx, http.MethodGet, "/services", nil, &running)
	return running.Services, err
}

// Call runs an operation of a service. Input and output are JSON values; both may be nil. It repeats
// the request while the service is unavailable, so the operation must be idempotent.
func (s Services) Call(ctx context.Context, service, operation string, input, output any) error {
	call := wire.Call{Operation: operation}
	var err error
	if call.Input, err = json.Marshal(input); err != nil {
		return err
	}
	var result json.RawMessage
	err = retry(ctx, func() (err error) {
		if result, err = s.attemptCall(ctx, service, call); hasCode(err, wire.CodeStaleChannel) {
			result, err = s.attemptCall(ctx, service, call)
		}
		return err
	})
	if hasCode(err, wire.CodeNoConsent) {
		return fmt.Errorf("%w: %s", ErrNoConsent, service)
	}
	if err != nil || output == nil {
		return err
	}
	return json.Unmarshal(result, output)
}

func (s Services) openChannel(ctx context.Context, service string) (resource kmswire.Resource, age time.Duration, err error) {
	channel, reservedFor := s.client.services.selectChannel(service)
	channel.mu.Lock()
	defer channel.mu.Unlock()
	if time.Since(channel.created) > wire.ChannelLifetime-wire.MaxRequestDelay {
		if channel.resource, err = s.client.createResource(ctx, kmswire.NewResource{Moderated: true, Count: 1, ReservedFor: reservedFor}); err != nil {
			return resource, 0, err
		}
		channel.created = time.Now().Round(0)
	}
	return channel.resource, time.Since(channel.created), nil
}

func (s Services) discardChannel(service string, resource kmswire.URI) {
	channel, _ := s.client.services.selectChannel(service)
	channel.mu.Lock()
	defer channel.mu.Unlock()
	if channel.resource.URI == resource {
		channel.created = time.Time{}
	}
}

func (s Services) attemptCall(ctx context.Context, service string, call wire.Call) (json.RawMessage, error) {
	resource, age, err := s.openChannel(ctx, service)
	if err != nil {
		return nil, err
	}
	call.Age = int64(age.Seconds())
	request := wire.ServiceRequest{ID: rand.Text()}
	in := envelope.ChannelContext(envelope.ForRequest, resource.URI.String(), resource.Current.String(), s.client.account, service, request.ID)
	if request.Content, err = s.client.keys.seal(ctx, in, call); err != nil {
		return nil, err
	}
	var response wire.ServiceResponse
	if err := s.client.api.do(ctx, http.MethodPost, "/services/"+url.PathEscape(service)+"/requests", request, &response); err != nil {
		if hasCode(err, wire.CodeStaleChannel) {
			s.discardChannel(service, resource.URI)
		}
		return nil, err
	}
	var result wire.Result
	in.Purpose = envelope.ForResponse
	if err := s.client.keys.open(ctx, in, wire.Sealed{Key: in.Key, Data: response.Data}, &result); err != nil {
		return nil, permanent{fmt.Errorf("messaging: response of %s: %w", service, err)}
	}
	if p := result.Error; p != nil {
		return nil, convertProblem(p)
	}
	return result.Output, nil
}
