package grants

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"errors"
	"net/http"
	"strings"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/flow"
	"github.com/sotto-edge/sotto/feature/identity/lockout"
	"github.com/sotto-edge/sotto/feature/identity/oauth"
	"github.com/sotto-edge/sotto/feature/identity/provenance"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/feature/identity/secrets"
	"github.com/sotto-edge/sotto/internal/auth/confirmation"
	"github.com/sotto-edge/sotto/internal/net/ratelimit"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	deviceCodeFlow     = "oauth device"
	deviceCodeLifetime = 10 * time.Minute
	pollInterval       = 5 * time.Second

	// At this rate the device codes of an instance stay far below maxAnonymousFlows, so that a
	// flood of them evicts no sign-in.
	deviceCodesPerSecond = 20
	deviceCodeBurst      = 400
	// clientShare divides that rate into the rate of one client, whose ID may be public.
	clientShare       = 4
	maxLimitedClients = 10_000
)

// deviceCodeLimiter limits the device authorizations of each client, and of all together.
type deviceCodeLimiter struct {
	mu      sync.Mutex
	all     *rate.Limiter
	clients *ratelimit.Keyed[string, rate.Limiter]
}

func newDeviceCodeLimiter() *deviceCodeLimiter {
	return &deviceCodeLimiter{
		all:     rate.NewLimiter(deviceCodesPerSecond, deviceCodeBurst),
		clients: ratelimit.NewBuckets[string](maxLimitedClients, deviceCodesPerSecond/clientShare, deviceCodeBurst/clientShare),
	}
}

func (l *deviceCodeLimiter) allowRequest(client string, now time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	bucket := l.clients.Get(client, now)
	return (bucket == nil || bucket.AllowN(now, 1)) && l.all.AllowN(now, 1)
}

// States of a device authorization.
const (
	deviceCodePending  = "pending"
	deviceCodeApproved = "approved"
	deviceCodeDenied   = "denied"
)

// deviceAuthorization is the state of a flow whose ID is the user code.
type deviceAuthorization struct {
	DeviceCode string    `json:"deviceCode"` // keyed hash
	Client     string    `json:"client"`
	Scope      string    `json:"scope"`
	State      string    `json:"state"`
	Expires    time.Time `json:"expires"`
	Polled     time.Time `json:"polled,omitzero"`

	Basis confirmation.Basis `json:"basis,omitzero"` // of the sign-in that has approved it
}

// oauthDevices implements the device authorization grant (RFC 8628).
type oauthDevices struct {
	core         *core.Core
	secrets      secrets.Wrapper
	lockouts     lockout.Tracker
	flows        *flow.Store
	issuer       *grantIssuer
	applianceURL string
}

// begin answers a device authorization request.
func (o *oauthDevices) begin(tx *store.Tx, r *tokenRequest) (out oauth.DeviceResponse, err error) {
	if err := r.client.checkGrantType(wire.GrantDeviceCode, r.entry); err != nil {
		return out, err
	}
	scope, err := oauth.ResolveScope(r.form.Get("scope"), r.client.scope)
	if err != nil {
		return out, refuseOAuth(r.entry, oauth.InvalidScope, err.Error())
	}
	for err == nil { // until the user code is unused
		out.DeviceCode = rand.Text()
		out.UserCode = oauth.DeriveUserCode(out.DeviceCode)
		_, err = o.flows.Load(tx, deviceCodeFlow, out.UserCode, "", new(deviceAuthorization), new(core.Entry))
	}
	if !errors.As(err, new(*core.Refusal)) {
		return out, err
	}
	state := deviceAuthorization{
		DeviceCode: o.secrets.Digest(deviceCodeFlow, out.DeviceCode), Client: r.client.id, Scope: scope,
		State: deviceCodePending, Expires: o.core.Now().Add(deviceCodeLifetime),
	}
	// The flow outlives the code, so that a device learns that its code has expired.
	_, err = o.flows.Begin(tx, flow.Flow{ID: out.UserCode, Kind: deviceCodeFlow, Organisation: r.client.organisation, Expires: state.Expires.Add(flow.Lifetime)}, state)
	out.VerificationURI = o.applianceURL + oauth.DevicePage
	out.VerificationURIComplete = out.VerificationURI + "#user_code=" + out.UserCode // the appliance does not see a fragment
	out.ExpiresIn, out.Interval = int(deviceCodeLifetime/time.Second), int(pollInterval/time.Second)
	return out, err
}

// redeem answers a device that polls the token endpoint.
func (o *oauthDevices) redeem(tx *store.Tx, r *tokenRequest) (*wire.Session, error) {
	deviceCode := r.form.Get("device_code")
	var state deviceAuthorization
	f, err := o.flows.Load(tx, deviceCodeFlow, oauth.DeriveUserCode(deviceCode), "", &state, &r.entry)
	now := o.core.Now()
	switch {
	case errors.As(err, new(*core.Refusal)), err == nil && !hmac.Equal([]byte(state.DeviceCode), []byte(o.secrets.Digest(deviceCodeFlow, deviceCode))):
		return nil, refuseOAuth(r.entry, oauth.InvalidGrant, "the device code is unknown or was already used")
	case err != nil:
		return nil, err
	case state.Client != r.client.id:
		return nil, refuseOAuth(r.entry, oauth.InvalidGrant, "the device code belongs to another client")
	case !now.Before(state.Expires):
		return nil, refuseOAuth(r.entry, oauth.ExpiredToken, "the device code has expired")
	case state.State == deviceCodeDenied:
		return nil, problem.Coded(http.StatusBadRequest, oauth.AccessDenied, "the user has denied the request", "")
	case state.State == deviceCodePending && now.Sub(state.Polled) < pollInterval-time.Second: // a second for jitter
		return nil, problem.Coded(http.StatusBadRequest, oauth.SlowDown, "poll less often", "")
	case state.State == deviceCodePending:
		state.Polled = now
		r.deferred = problem.Coded(http.StatusBadRequest, oauth.AuthorizationPending, "the user has not decided yet", "")
		return nil, o.flows.Save(tx, f, state)
	}
	if _, err := o.flows.Take(tx, deviceCodeFlow, f.ID, "", &state, &r.entry); err != nil {
		return nil, err
	}
	return o.issuer.openGrant(tx, r, wire.GrantDeviceCode, f.Account, state.Scope, state.Basis)
}

// loadPending returns the undecided authorization with a typed user code.
func (o *oauthDevices) loadPending(tx *store.Tx, c *core.Caller, typed string) (f flow.Flow, state deviceAuthorization, err error) {
	f, err = o.flows.Load(tx, deviceCodeFlow, oauth.NormalizeUserCode(typed), "", &state, new(core.Entry))
	if errors.As(err, new(*core.Refusal)) || err == nil && (state.State != deviceCodePending || !o.core.Now().Before(state.Expires)) {
		err = core.Refuse(c.NewEntry("oauth.consent", c.Account.Organisation, ""), "user code is unknown, used or expired",
			problem.Coded(http.StatusNotFound, wire.CodeUserCode, "the code is wrong, already used or expired", "get a new code on the device"))
	}
	return f, state, err
}

// checkGuess locks an account out of user codes after several wrong ones (RFC 8628 §5.1). A valid
// code does not clear the count, because anyone can request one.
func (o *oauthDevices) checkGuess(ctx context.Context, c *core.Caller, typed string) error {
	err := o.core.View(ctx, func(tx *store.Tx) error { _, _, err := o.loadPending(tx, c, typed); return err })
	if err != nil && !errors.As(err, new(*core.Refusal)) {
		return o.core.ReportError(ctx, err)
	}
	subject := "user code " + c.Account.ID
	allowed, lockErr := o.lockouts.Check(ctx, subject)
	if err != nil && lockErr == nil {
		allowed, lockErr = o.lockouts.Record(ctx, subject, false)
	}
	if lockErr != nil {
		err = lockErr
	} else if !allowed {
		err = core.Refuse(c.NewEntry("oauth.consent", c.Account.Organisation, ""), core.CauseLocked,
			problem.Coded(http.StatusTooManyRequests, "rate_limited", "too many wrong codes", "try again in a few minutes"))
	}
	return o.core.ReportError(ctx, err)
}

func (o *oauthDevices) describe(ctx context.Context, c *core.Caller, typed string) (wire.ConsentPrompt, error) {
	if err := o.checkGuess(ctx, c, typed); err != nil {
		return wire.ConsentPrompt{}, err
	}
	return core.Read(ctx, o.core, func(tx *store.Tx) (wire.ConsentPrompt, error) {
		f, state, err := o.loadPending(tx, c, typed)
		if err != nil {
			return wire.ConsentPrompt{}, err
		}
		client, err := findConsentClient(tx, c, state.Client)
		return wire.ConsentPrompt{Name: client.name, OwnerEmail: client.ownerEmail, Scopes: strings.Fields(state.Scope), UserCode: f.ID}, err
	})
}

func (o *oauthDevices) decide(ctx context.Context, c *core.Caller, typed string, approve bool) error {
	if err := o.checkGuess(ctx, c, typed); err != nil {
		return err
	}
	_, err := core.Write(ctx, o.core, c, "", nil, func(tx *store.Tx) (_ route.Empty, e core.Entry, err error) {
		f, state, err := o.loadPending(tx, c, typed)
		if err != nil {
			return route.Empty{}, e, err
		}
		client, err := findConsentClient(tx, c, state.Client)
		if err == nil && approve {
			err = c.RequireUnrestricted(tx, newConsentEntry(c, client, state.Scope, approve))
		}
		if err != nil {
			return route.Empty{}, e, err
		}
		if state.Basis, err = provenance.ReadDevice(tx, c.Device); err != nil {
			return route.Empty{}, e, err
		}
		if f.Account, state.State = c.Account.ID, deviceCodeDenied; approve {
			state.State = deviceCodeApproved
		}
		return route.Empty{}, newConsentEntry(c, client, state.Scope, approve), o.flows.Save(tx, f, state)
	})
	return err
}
