// Package calendarfeed serves each user's scheduled meetings as an iCalendar feed with a secret URL
// (docs/use/calendar.md). Start with [Open].
//
// A feed is a grant, and its secret is a MAC of the grant's ID, so the database holds no secret. The
// appliance writes the feed, which therefore has no encrypted title.
package calendarfeed

import (
	"cmp"
	"context"
	"crypto/hmac"
	"encoding/hex"
	"errors"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"golang.org/x/time/rate"

	"github.com/sotto-edge/sotto/control/component"
	"github.com/sotto-edge/sotto/control/httpapi"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/format/ical"
	"github.com/sotto-edge/sotto/internal/net/ratelimit"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/auth"
)

const (
	basePath = "/api/v1/calendar-feeds"
	// The rate limit of each feed, and of each account's new feeds.
	requestInterval = 10 * time.Second
	requestBurst    = 30
)

var errRateLimited = problem.Coded(http.StatusTooManyRequests, "rate_limited", "too many requests", "wait 10 seconds")

// Grants stores the feeds.
type Grants interface {
	Record(context.Context, grant.Caller, grant.Grant) (grant.Grant, error)
	Get(ctx context.Context, id string) (grant.Grant, error)
	List(context.Context, grant.Filter) (grant.GrantPage, error)
	Revoke(ctx context.Context, id string) error
}

// Config configures [Open].
type Config struct {
	URL      string // server.url; if it is empty, links have the host of the request
	Seed     token.Seed
	Grants   Grants
	Accounts *auth.Accounts
	Calendar signaling.Calendar
	// ListMeetings, if not nil, replaces that of the schedule, to add the meetings of an account's spaces.
	ListMeetings func(ctx context.Context, caller signaling.Caller, account string) ([]signaling.CalendarMeeting, error)
	Log          *slog.Logger
	Metrics      *obs.Metrics
}

type stats struct {
	Served  int64 `metric:"served_total" help:"Calendar feeds served."`
	Refused int64 `metric:"refused_total" help:"Requests for a calendar feed that is unknown, has ended or is over its rate limit."`
	Failed  int64 `metric:"failed_total" help:"Requests for a calendar feed that failed, as without the database or the identity service."`
}

type server struct {
	cfg Config

	mu      sync.Mutex
	buckets *ratelimit.Keyed[string, rate.Limiter] // by grant or account
	stats   stats
}

// Open returns the routes that create and serve feeds. The grants API lists and revokes them.
func Open(cfg Config) (parts component.Parts) {
	s := &server{cfg: cfg, buckets: ratelimit.NewBuckets[string](100_000, rate.Every(requestInterval), requestBurst)}
	api := httpapi.New(httpapi.Config{Title: "Sotto calendar feed API", DescriptionPath: basePath + "/openapi.json", Security: httpapi.DPoP})
	httpapi.Register(api, httpapi.Errors{Process: "node", Log: cfg.Log}, huma.Operation{
		OperationID: "create-calendar-feed", Method: http.MethodPost, Path: basePath, Summary: "Create your feed, and revoke the previous one",
		Security: []map[string][]string{{"token": {}, "dpop": {}}},
	}, s.createFeed)
	api.Mux.HandleFunc("GET "+basePath+"/{id}/{secret}/sotto.ics", s.serveFeed)
	parts.AddRoute(cfg.Accounts.Middleware(api.Mux), basePath, basePath+"/")
	obs.Expose(cfg.Metrics, "sotto_calendar_feeds", func() (stats, error) {
		s.mu.Lock()
		defer s.mu.Unlock()
		return s.stats, nil
	})
	return parts
}

func (s *server) deriveSecret(id string) string {
	key := s.cfg.Seed.Derive("calendar feed 1 " + id).Key()
	return hex.EncodeToString(key[:20])
}

func (s *server) allowRequest(key string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	bucket := s.buckets.Get(key, time.Now())
	return bucket != nil && bucket.Allow()
}

func (s *server) countRequest(counter *int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	*counter++
}

type createdFeed struct {
	Body struct {
		ID   string `json:"id" doc:"ID of the grant."`
		Path string `json:"path" doc:"Secret path of the feed. It is shown only once."`
	}
}

func (s *server) createFeed(ctx context.Context, _ *struct{}) (*createdFeed, error) {
	caller := auth.GetCaller(ctx)
	account := caller.GetAccountID()
	switch {
	case account == "":
		return nil, problem.New(http.StatusUnauthorized, "not signed in", "send the cloud token of an account with a DPoP proof")
	case caller.IsApplication():
		return nil, problem.New(http.StatusForbidden, "an application cannot create a calendar feed", "")
	case caller.Account.Restricted:
		return nil, httpapi.RefuseRestricted()
	case !s.allowRequest(account):
		return nil, errRateLimited
	}
	previous, err := s.cfg.Grants.List(ctx, grant.Filter{Account: account, Kind: grant.CalendarFeed, Limit: 1000})
	for _, g := range previous.Grants {
		err = errors.Join(err, s.cfg.Grants.Revoke(ctx, g.ID))
	}
	if err != nil {
		return nil, err
	}
	g, err := s.cfg.Grants.Record(ctx, caller.Issuer, grant.Grant{Kind: grant.CalendarFeed})
	var out createdFeed
	out.Body.ID, out.Body.Path = g.ID, basePath+"/"+g.ID+"/"+s.deriveSecret(g.ID)+"/sotto.ics"
	return &out, err
}

func (s *server) serveFeed(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Cache-Control", "no-store")
	switch feed, err := s.buildFeed(r); {
	case errors.Is(err, grant.ErrNotFound), errors.Is(err, grant.AccountEnded):
		s.countRequest(&s.stats.Refused)
		http.Error(w, "This calendar feed does not exist or was revoked.", http.StatusNotFound)
	case errors.Is(err, errRateLimited):
		s.countRequest(&s.stats.Refused)
		w.Header().Set("Retry-After", "10")
		http.Error(w, "Too many requests.", http.StatusTooManyRequests)
	case err != nil: // a partial feed would delete events from the subscriber's calendar
		s.countRequest(&s.stats.Failed)
		s.cfg.Log.Warn("cannot build a calendar feed", "err", err)
		http.Error(w, "The calendar feed is temporarily unavailable.", http.StatusServiceUnavailable)
	default:
		s.countRequest(&s.stats.Served)
		w.Header().Set("Content-Type", "text/calendar; charset=utf-8")
		w.Header().Set("X-Content-Type-Options", "nosniff")
		_, _ = w.Write(feed) // the client may have disconnected
	}
}

// authenticateFeed returns the ID of the account whose feed is requested.
func (s *server) authenticateFeed(r *http.Request) (string, error) {
	id := r.PathValue("id")
	if !hmac.Equal([]byte(r.PathValue("secret")), []byte(s.deriveSecret(id))) {
		return "", grant.ErrNotFound
	}
	g, err := s.cfg.Grants.Get(r.Context(), id)
	if err == nil && g.Ended != "" {
		err = grant.ErrNotFound
	} else if err == nil && !s.allowRequest(id) {
		err = errRateLimited
	}
	return g.Issuer.Account, err
}

func (s *server) buildFeed(r *http.Request) ([]byte, error) {
	id, err := s.authenticateFeed(r)
	if err != nil {
		return nil, err
	}
	ctx := r.Context()
	caller, err := s.cfg.Accounts.ActFor(ctx, id)
	if err != nil {
		return nil, err
	}
	var meetings []signaling.CalendarMeeting
	if s.cfg.ListMeetings != nil {
		meetings, err = s.cfg.ListMeetings(ctx, caller, id+"@"+caller.GetOrganization())
	} else {
		meetings, err = s.cfg.Calendar.ListMeetings(ctx, caller, nil)
	}
	if err != nil {
		return nil, err
	}
	if err := s.cfg.Calendar.AddLinks(ctx, cmp.Or(strings.TrimRight(s.cfg.URL, "/"), "https://"+r.Host), meetings); err != nil {
		return nil, err
	}
	events := make([]ical.Event, len(meetings))
	for i, m := range meetings {
		if events[i], err = m.BuildEvent(time.Now()); err != nil {
			return nil, err
		}
	}
	return ical.AppendFeed(nil, events), nil
}
