package content

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/envelope"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
)

const (
	// maxRecentRequests bounds the requests of one account that are remembered against replay.
	maxRecentRequests = 10_000
	maxActiveRequests = 4 // of one account
)

// channelServer answers the encrypted requests to one service
// (docs/reference/messaging-services.md#request-channel).
type channelServer struct {
	name       string
	env        Env
	operations map[string]Operation
	guard      requestGuard
}

// answer returns an error only for a request that cannot be authenticated.
func (s *channelServer) answer(ctx context.Context, request contentlink.ForwardedRequest) (response wire.ServiceResponse, err error) {
	key, err := s.fetchChannelKey(ctx, request)
	switch {
	case errors.Is(err, errNoConsent):
		return response, wire.NoConsent()
	case errors.Is(err, ErrUnreadable):
		return response, wire.StaleChannel("the KMS does not release the key")
	case err != nil:
		return response, err
	}
	defer key.Wipe()
	in := envelope.ChannelContext(envelope.ForRequest, key.Resource.String(), key.URI.String(), request.Account, s.name, request.ID)
	var call wire.Call
	if envelope.Open(key.Material.Expose(), in, request.Content.Data, &call) != nil {
		return response, wire.Errorf(wire.CodeBadRequest, "the request cannot be decrypted, or is malformed")
	}
	if delay := time.Since(key.Created).Seconds() - float64(call.Age); max(delay, -delay) > wire.MaxRequestDelay.Seconds() {
		return response, wire.StaleChannel("the age of the request is wrong")
	}
	release, err := s.guard.admit(request.Account, request.ID, time.Now())
	if err != nil {
		return response, err
	}
	defer release()
	in.Purpose = envelope.ForResponse
	response.Data, err = envelope.Seal(key.Material.Expose(), in, s.execute(ctx, request.Account, call))
	return response, err
}

func (s *channelServer) fetchChannelKey(ctx context.Context, request contentlink.ForwardedRequest) (kmswire.Key, error) {
	key, err := s.env.Keys.fetchKey(ctx, request.Content.Key)
	if err != nil {
		return key, err
	}
	resource, err := s.env.Keys.FetchResource(ctx, key.Resource.ID.String())
	if err == nil {
		err = checkChannel(key, resource, request.Account, time.Now())
	}
	if err != nil {
		key.Wipe()
	}
	return key, err
}

// checkChannel verifies that no other user has ever had access to a key. The KMS adds a key to a
// resource whenever it loses a member, so a resource with one key has lost none.
func checkChannel(key kmswire.Key, resource kmswire.Resource, account string, now time.Time) error {
	switch {
	case qualifyAccount(key.User, key.URI.Host) != account || !IsMember(resource, account):
		return wire.Errorf(wire.CodeForbidden, "the key of the channel belongs to another account")
	case len(resource.Authorizations) != 1 || len(resource.Keys) != 1:
		return wire.StaleChannel("the resource must have one member and one key")
	case now.Sub(key.Created) > wire.ChannelLifetime:
		return wire.StaleChannel("the key has expired")
	}
	return nil
}

func (s *channelServer) execute(ctx context.Context, account string, call wire.Call) (result wire.Result) {
	operation := s.operations[call.Operation]
	if operation == nil {
		return wire.Result{Error: wire.Errorf(wire.CodeNotFound, "the service has no such operation")}
	}
	output, err := operation(ctx, account, call.Input)
	if err == nil {
		result.Output, err = json.Marshal(output)
	}
	problem, refused := errors.AsType[*wire.Problem](err)
	switch {
	case refused:
	case errors.Is(err, errNoConsent):
		problem = wire.NoConsent()
	case err != nil:
		if ctx.Err() == nil {
			s.env.Log.Warn("request failed", "operation", call.Operation, "err", err)
		}
		problem = wire.Errorf(wire.CodeUnavailable, "temporary failure; repeat the request")
	case len(result.Output) > wire.MaxServiceResponseBytes-1024:
		problem = wire.Errorf(wire.CodeTooLarge, "the response exceeds %d bytes; request less", wire.MaxServiceResponseBytes)
	default:
		return result
	}
	return wire.Result{Error: problem}
}

// requestGuard refuses replayed requests, and keeps one account from occupying the service.
type requestGuard struct {
	mu       sync.Mutex
	accounts map[string]*accountRequests
	swept    time.Time
}

type accountRequests struct {
	active int
	recent map[string]time.Time // arrival by ID
}

func (g *requestGuard) admit(account, id string, now time.Time) (release func(), err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if now.Sub(g.swept) > time.Minute {
		g.swept = now
		maps.DeleteFunc(g.accounts, func(_ string, a *accountRequests) bool {
			maps.DeleteFunc(a.recent, func(_ string, at time.Time) bool { return now.Sub(at) > 2*wire.MaxRequestDelay })
			return a.active == 0 && len(a.recent) == 0
		})
	}
	if g.accounts == nil {
		g.accounts = map[string]*accountRequests{}
	}
	if g.accounts[account] == nil {
		g.accounts[account] = &accountRequests{recent: map[string]time.Time{}}
	}
	a := g.accounts[account]
	if _, replayed := a.recent[id]; replayed {
		return nil, wire.Errorf(wire.CodeConflict, "the request ID has been used")
	}
	if a.active >= maxActiveRequests || len(a.recent) >= maxRecentRequests {
		return nil, wire.Errorf(wire.CodeRateLimited, "too many requests; at most %d may be in progress", maxActiveRequests)
	}
	a.recent[id] = now
	a.active++
	return func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		a.active--
	}, nil
}
