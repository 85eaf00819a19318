// Package calendarsync is the calendar connector (docs/use/calendar.md): a content service that writes
// users' meetings to their CalDAV calendars, and gives a link to events whose location is @sotto.
//
// Guarantees:
//   - Plaintext goes only to the server that officers have approved, and there only to the calendar
//     that a member of the space has chosen. The KMS decides both, not the appliance.
//   - In an event that it has not written, it changes nothing but the keyword in LOCATION.
//   - The appliance learns only the next time of an event with the keyword, and nothing of others.
package calendarsync

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/time/rate"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/calendar"
	"github.com/sotto-edge/sotto/feature/messaging/content"
	"github.com/sotto-edge/sotto/feature/messaging/content/caldav"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/internal/net/egress"
	"github.com/sotto-edge/sotto/internal/net/ratelimit"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/servicesettings"
)

const (
	concurrentAccounts = 4
	// signInBurst keeps users from guessing passwords from the connector's address. One attempt a minute follows.
	signInBurst = 10
	// A failed round is retried before it is a fault, because the connector can start before the
	// identity service does.
	roundRetries  = 3
	retryInterval = 5 * time.Second
)

// Schema describes the settings that officers approve.
var Schema = servicesettings.Schema{Service: wire.CalendarService, Type: keyring.CalDAV, Fields: []servicesettings.Field{
	{Name: "url", Kind: servicesettings.URL, Required: true},
	{Name: "roots", Kind: servicesettings.Roots},
	{Name: "interval", Kind: servicesettings.Number, Default: "30", Min: 1, Max: 3600},
}}

// Definition is the calendar connector.
var Definition = content.Definition{Name: wire.CalendarService, Type: keyring.CalDAV, Settings: &Schema, New: newService}

type connector struct {
	env           content.Env
	server        *url.URL
	transport     *http.Transport
	expandsSeries atomic.Bool

	mu      sync.Mutex
	signIns *ratelimit.Keyed[string, rate.Limiter]
}

func newService(env content.Env) (content.Service, error) {
	trust, err := env.Settings.TLSConfig("roots")
	if err != nil {
		return content.Service{}, err
	}
	c := &connector{env: env, transport: egress.NewTransport(trust), signIns: ratelimit.NewBuckets[string](10_000, rate.Every(time.Minute), signInBurst)}
	c.transport.MaxIdleConnsPerHost = concurrentAccounts
	c.server, err = url.Parse(env.Settings["url"])
	return content.Service{Maintain: c.runRounds, Operations: map[string]content.Operation{
		"describe": content.NewOperation(func(context.Context, string, struct{}) (map[string]string, error) {
			return map[string]string{"server": c.getOrigin()}, nil
		}),
		"discover": content.NewOperation(c.discoverCalendars),
	}}, err
}

func (c *connector) getOrigin() string { return c.server.Scheme + "://" + c.server.Host }

// credentials are those of a user for the server with the origin Server.
type credentials struct {
	Server   string `json:"server"`
	User     string `json:"user"`
	Password string `json:"password"`
}

// newClient refuses to send a password to another server than the one that the user has entered it for.
func (c *connector) newClient(in credentials) (caldav.Client, error) {
	if in.Server != c.getOrigin() {
		return caldav.Client{}, errReconnect
	}
	return caldav.Client{Transport: c.transport, Server: c.server, User: in.User, Password: in.Password, ExpandsSeries: &c.expandsSeries}, nil
}

func (c *connector) allowSignIn(account string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	bucket := c.signIns.Get(account, time.Now())
	return bucket != nil && bucket.Allow()
}

// discovery is the output of the operation discover. A failure is a state, because clients repeat
// requests that fail.
type discovery struct {
	State string `json:"state"`
	caldav.Principal
}

func (c *connector) discoverCalendars(ctx context.Context, account string, in credentials) (out discovery, _ error) {
	if !c.allowSignIn(account) {
		return discovery{State: stateRateLimited}, nil
	}
	client, err := c.newClient(in)
	if err == nil {
		out.Principal, err = client.Discover(ctx)
	}
	if out.State = describeState(err); err != nil && out.State != stateUnauthorized {
		c.env.Log.Warn("calendar discovery failed", "account", account, "err", err)
	}
	return out, nil
}

func (c *connector) runRounds(ctx context.Context) error {
	defer c.transport.CloseIdleConnections()
	var known map[string]*accountSync
	server := c.env.Dependencies.Track(contentlink.DescribeServer(wire.CalendarService))
	defer server.Remove() // another process may take over
	c.repeatRound(ctx, server, time.Duration(c.env.Settings.Int("interval"))*time.Second, func() error {
		accounts, err := calendar.ListAccounts.Call(ctx, c.env.Core, struct{}{})
		if err == nil {
			current := make(map[string]*accountSync, len(accounts))
			for _, account := range accounts {
				if current[account] = known[account]; current[account] == nil {
					current[account] = &accountSync{connector: c, account: account}
				}
			}
			known, err = current, syncAccounts(ctx, current)
		}
		return err
	})
	return nil
}

// repeatRound calls round until ctx ends, and records a failure that outlasts the retries.
func (c *connector) repeatRound(ctx context.Context, server *dependency.Tracker, interval time.Duration, round func() error) {
	for retries := 0; ctx.Err() == nil; {
		pause := interval
		switch err := round(); {
		case err == nil:
			retries = 0
			server.Record(nil)
		case retries < roundRetries:
			retries++
			pause = min(interval, retryInterval)
		case ctx.Err() == nil:
			if server.ReadStatus().Error == "" {
				c.env.Log.Warn("calendar synchronization failed", "err", err)
			}
			server.Record(err)
		}
		run.Sleep(ctx, pause)
	}
}

// syncAccounts returns an error for the failures that users cannot repair themselves.
func syncAccounts(ctx context.Context, accounts map[string]*accountSync) error {
	var group errgroup.Group
	var failed atomic.Int64
	group.SetLimit(concurrentAccounts)
	for _, a := range accounts {
		group.Go(func() error {
			if err := a.syncCalendar(ctx); describeState(err) == stateUnavailable {
				failed.Add(1)
				return err
			}
			return nil
		})
	}
	if err := group.Wait(); err != nil {
		return fmt.Errorf("%d of %d calendars are not synchronized: %w", failed.Load(), len(accounts), err)
	}
	return nil
}
