package joincheck

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/net/reversehttp"
	"github.com/sotto-edge/sotto/internal/net/rpc"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/kms/door"
)

// Client asks any of the connected appliances. It is safe for concurrent use.
type Client struct {
	started  time.Time
	attached run.Bell

	mu         sync.Mutex
	appliances []*appliance // the one that answered last comes first
}

type appliance struct {
	url  string
	send func(*http.Request) (*http.Response, error)
}

// NewClient returns a Client without appliances.
func NewClient() *Client { return &Client{started: time.Now()} }

// AttachRemote uses the appliance behind a relay connection until the context ends. It does not block.
func (c *Client) AttachRemote(ctx context.Context, relay door.Relay) {
	url := relay.URL + "/joiners"
	if rest, isWebSocket := strings.CutPrefix(url, "ws"); isWebSocket {
		url = "http" + rest
	}
	context.AfterFunc(ctx, c.attachAppliance(&appliance{url, func(r *http.Request) (*http.Response, error) {
		r.Header.Set("Authorization", "Bearer "+relay.Bearer)
		return relay.Client.Do(r)
	}}))
}

// AcceptLocal wraps the handler of the accounts socket, to accept Responder.ServeLocal until the context ends.
func (c *Client) AcceptLocal(ctx context.Context, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Host != localHost {
			next.ServeHTTP(w, r)
			return
		}
		conn, err := reversehttp.Accept(w, r)
		if err != nil {
			return
		}
		defer conn.Close()
		peer, err := reversehttp.Open(ctx, conn)
		if err != nil {
			return // the appliance connects again
		}
		defer c.attachAppliance(&appliance{"http://appliance/joiners", peer.RoundTrip})()
		select {
		case <-conn.Closed():
		case <-ctx.Done():
		}
	})
}

func (c *Client) attachAppliance(a *appliance) (detach func()) {
	c.mu.Lock()
	c.appliances = append(c.appliances, a)
	c.mu.Unlock()
	c.attached.Ring()
	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.appliances = slices.DeleteFunc(c.appliances, func(other *appliance) bool { return other == a })
	}
}

func (c *Client) listAppliances() []*appliance {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.appliances)
}

func (c *Client) preferAppliance(a *appliance) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if i := slices.Index(c.appliances, a); i > 0 {
		c.appliances[0], c.appliances[i] = a, c.appliances[0]
	}
}

// ListRefused returns the joiners that may not join.
func (c *Client) ListRefused(ctx context.Context, in Request) ([]string, error) {
	if attached := c.attached.Wait(); len(c.listAppliances()) == 0 {
		select { // the appliance may not have found this process yet
		case <-attached:
		case <-time.After(timeout - time.Since(c.started)):
		case <-ctx.Done():
		}
	}
	err := errors.New("no appliance is connected")
	for _, a := range c.listAppliances() {
		var out response
		client := rpc.Client{Send: a.send, MaxResponseBytes: maxBodyBytes, Timeout: timeout}
		if err = client.Call(ctx, http.MethodPost, a.url, in, &out); err == nil {
			c.preferAppliance(a)
			return out.Refused, nil
		}
	}
	return nil, fmt.Errorf("joincheck: ask the appliance: %w", err)
}
