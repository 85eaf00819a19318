package providers

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/devices"
	"github.com/sotto-edge/sotto/feature/identity/flow"
	"github.com/sotto-edge/sotto/feature/identity/input"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/feature/identity/samlpost"
	"github.com/sotto-edge/sotto/feature/identity/secrets"
	"github.com/sotto-edge/sotto/feature/identity/signin"
	"github.com/sotto-edge/sotto/feature/identity/sso"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	ssoFlowKind     = "sso"
	flowPartPurpose = "flow part"
	// maxFlowParts bounds what anonymous clients can store to about 32 MB. The oldest part is evicted.
	maxFlowParts = 512

	causeProviderChanged core.Cause = "identity provider was changed during the sign-in"
)

// The purposes of a flow, which are also its audit events.
const (
	ssoSignIn = "sso.sign-in"
	ssoRenew  = "sso.renew"
	ssoLink   = "sso.link"
	ssoTest   = "sso.test"
)

var (
	upsertFlowPart  = core.Domain.Query(`INSERT INTO id_flow_part (flow, part, number, data) VALUES (?, ?, ?, ?) ON CONFLICT (flow, part) DO UPDATE SET number = excluded.number, data = excluded.data`)
	selectFlowParts = core.Domain.Query(`SELECT data FROM id_flow_part WHERE flow = ? AND part < ? ORDER BY part`)
	evictFlowParts  = core.Domain.Query(`DELETE FROM id_flow_part WHERE number <= ?`)
)

// roundTrips runs the round trip of a browser through an identity provider.
type roundTrips struct {
	core        *core.Core
	secrets     secrets.Wrapper
	flows       *flow.Store
	sessions    *devices.Sessions
	finisher    *signin.Finisher
	providers   *registry
	directories Directories
}

type ssoFlowState struct {
	Purpose  string      `json:"purpose"`
	Provider string      `json:"provider"`
	Revision int64       `json:"revision"`
	Device   string      `json:"device,omitempty"` // the signed-in device that renews, links or tests
	Request  sso.Request `json:"request"`
}

type providerOrigin struct {
	Provider string `path:"provider" pattern:"^[A-Za-z0-9_-]{1,64}$"`
	Body     wire.SSOOrigin
}

func (f *roundTrips) register(api huma.API, mux *http.ServeMux) {
	device := route.Needs{Level: route.DeviceKey, Secret: true}
	huma.Register(api, route.Describe("begin-sso", http.MethodPost, "/v1/sso/flows", "Begin a sign-in at an identity provider", device, 201, 400, 404, 502),
		func(ctx context.Context, in *route.Body[wire.SSOStart]) (*route.Body[wire.SSOFlow], error) {
			return route.Respond(f.beginSignIn(ctx, core.CallerOf(ctx), in.Body))
		})
	huma.Register(api, route.Describe("begin-link", http.MethodPost, "/v1/me/links", "Begin linking your account to your identity provider", route.Needs{Level: route.SignedIn, Secret: true}, 201, 400, 404, 502),
		func(ctx context.Context, in *route.Body[wire.SSOOrigin]) (*route.Body[wire.SSOFlow], error) {
			c := core.CallerOf(ctx)
			p, err := f.selectProvider(ctx, wire.SSOStart{Email: c.Account.Email})
			if err != nil {
				return nil, err
			}
			return route.Respond(f.beginSignedIn(ctx, c, p, ssoLink, in.Body.Origin))
		})
	huma.Register(api, route.Describe("begin-test-sign-in", http.MethodPost, "/v1/providers/{provider}/test-sign-in", "Begin a test sign-in, which changes nothing", route.Needs{Level: route.SignedIn, Right: policy.Settings, Secret: true}, 201, 400, 404, 502),
		func(ctx context.Context, in *providerOrigin) (*route.Body[wire.SSOFlow], error) {
			c := core.CallerOf(ctx)
			p, err := f.providers.load(ctx, c, in.Provider)
			if err != nil {
				return nil, err
			}
			return route.Respond(f.beginSignedIn(ctx, c, p, ssoTest, in.Body.Origin))
		})
	f.registerResponses(api, "sso", "/v1/sso", "a sign-in", device)
	f.registerResponses(api, "my-sso", "/v1/me/sso", "linking or a test", route.Needs{Level: route.SignedIn, Secret: true})
	mux.HandleFunc("POST "+samlpost.Path, f.forwardAssertion)
}

func (f *roundTrips) registerResponses(api huma.API, name, prefix, purpose string, want route.Needs) {
	huma.Register(api, route.Describe("upload-"+name+"-part", http.MethodPost, prefix+"/parts", "Upload a leading part of a large response, for "+purpose, want, 204, 410),
		func(ctx context.Context, in *route.Body[wire.SSOResponse]) (*route.Empty, error) {
			return nil, f.storePart(ctx, core.CallerOf(ctx), in.Body)
		})
	huma.Register(api, route.Describe("finish-"+name, http.MethodPost, prefix+"/responses", "Submit the response of an identity provider, for "+purpose, want, 200, 403, 409, 410, 502),
		func(ctx context.Context, in *route.Body[wire.SSOResponse]) (*route.Body[wire.SSOResult], error) {
			return route.Respond(f.finish(ctx, core.CallerOf(ctx), in.Body))
		})
}

// callerThumbprint identifies the device key of the caller, who may be signed in.
func callerThumbprint(c *core.Caller) string {
	if c.Device.ID != "" {
		return c.Device.Thumbprint
	}
	return c.Key.Thumbprint()
}

// selectProvider returns the enabled provider of an address, or the only one with an ID or issuer.
func (f *roundTrips) selectProvider(ctx context.Context, in wire.SSOStart) (p providerRow, err error) {
	_, domain, err := input.ParseEmail(in.Email)
	if err != nil && in.Provider == "" {
		return p, core.BadRequest(err)
	}
	err = f.core.View(ctx, func(tx *store.Tx) error {
		if in.Provider != "" {
			name := sso.Truncate(in.Provider, 1024)
			found, err := store.All(tx, selectProvidersByIssuer, []any{name, name}, scanProvider)
			if len(found) == 1 {
				p = found[0]
			}
			return err
		}
		o, err := core.FindOrganisationByMail(tx, domain)
		if err == nil {
			p, err = findProviderByDomain(tx, o.Domain, domain)
		}
		return err
	})
	if errors.Is(err, store.ErrNone) || err == nil && !p.settings.Enabled {
		err = core.NotFound("identity provider")
	}
	return p, f.core.ReportError(ctx, err)
}

func (f *roundTrips) beginSignIn(ctx context.Context, c *core.Caller, in wire.SSOStart) (out wire.SSOFlow, err error) {
	if in.Renew != "" {
		return f.beginRenewal(ctx, c, in)
	}
	name, err := input.ParseDeviceName(in.DeviceName)
	if err != nil {
		return out, core.BadRequest(err)
	}
	p, err := f.selectProvider(ctx, in)
	if err != nil {
		return out, err
	}
	return f.begin(ctx, p, flow.Flow{Thumbprint: c.Key.Thumbprint(), DeviceName: name}, ssoFlowState{Purpose: ssoSignIn}, in)
}

func (f *roundTrips) beginSignedIn(ctx context.Context, c *core.Caller, p providerRow, purpose, origin string) (wire.SSOFlow, error) {
	start := wire.SSOStart{Origin: origin}
	if purpose == ssoLink {
		start.Email = c.Account.Email
	}
	return f.begin(ctx, p, flow.Flow{Thumbprint: c.Device.Thumbprint, Account: c.Account.ID}, ssoFlowState{Purpose: purpose, Device: c.Device.ID}, start)
}

func (f *roundTrips) begin(ctx context.Context, p providerRow, stored flow.Flow, state ssoFlowState, in wire.SSOStart) (out wire.SSOFlow, err error) {
	e := core.Entry{Organisation: p.organisation, Event: state.Purpose, Actor: stored.Account, Object: p.id}
	if normalized, err := normalizeWebOrigin(in.Origin); err == nil {
		in.Origin = normalized
	}
	origin := slices.Index(p.settings.Origins, in.Origin)
	if origin < 0 {
		e.Object += fmt.Sprintf(": %q", in.Origin)
		response := problem.Coded(http.StatusBadRequest, wire.CodeSSOOrigin, fmt.Sprintf("%q is not an origin of the identity provider", in.Origin), "an administrator can add it")
		return out, f.reportFailure(ctx, p.id, core.Refuse(e, causeOrigin, response))
	}
	connector, err := f.providers.connectors.get(p)
	if err != nil {
		return out, f.core.ReportError(ctx, err)
	}
	stored.ID, stored.Kind, stored.Organisation = rand.Text(), ssoFlowKind, p.organisation
	out = wire.SSOFlow{Flow: stored.ID, State: fmt.Sprintf("%s.%d.%s", p.id, origin, rand.Text())} // forwardAssertion reads it
	if in.LoopbackPort != 0 {
		out.State += fmt.Sprintf(".loopback-%d", in.LoopbackPort) // the callback page reads it
	}
	state.Provider, state.Revision, state.Request = p.id, p.revision, sso.NewRequest(p.returnURL(in.Origin), out.State)
	state.Request.LoginHint = strings.TrimSpace(in.Email)
	if out.URL, err = connector.AuthorizationURL(ctx, state.Request); err != nil {
		finding := &sso.Error{Reason: sso.Unavailable, Detail: err.Error()}
		errors.As(err, &finding)
		f.providers.recordOutcome(p, finding)
		return out, f.reportFailure(ctx, p.id, refuseWithDetail(e, core.Cause(finding.Reason), finding, errProviderUnavailable()))
	}
	return out, f.core.ReportError(ctx, f.core.Update(ctx, func(tx *store.Tx) error {
		_, err := f.flows.Begin(tx, stored, state)
		return err
	}))
}

// forwardAssertion is the assertion consumer service on the service's own listener. The RelayState
// is not authenticated, so it only selects among the origins of a provider.
func (f *roundTrips) forwardAssertion(w http.ResponseWriter, r *http.Request) {
	samlpost.Forward(w, r, func(relayState string) (string, bool) {
		provider, rest, _ := strings.Cut(sso.Truncate(relayState, 128), ".")
		number, _, _ := strings.Cut(rest, ".")
		index, _ := strconv.Atoi(number) // 0 if the provider began the sign-in
		var p providerRow
		err := f.core.View(r.Context(), func(tx *store.Tx) (err error) {
			p, err = core.QueryOne(tx, selectProvider, scanProvider, provider)
			return err
		})
		// Another organisation's origin must not receive the assertion.
		if err != nil || p.organisation != f.core.Name || p.settings.SAML == nil || p.settings.SAML.ConsumerBase == "" || index < 0 || index >= len(p.settings.Origins) {
			return "", false
		}
		return p.settings.Origins[index], true
	})
}

func (f *roundTrips) storePart(ctx context.Context, c *core.Caller, in wire.SSOResponse) error {
	return f.core.ReportError(ctx, f.core.Update(ctx, func(tx *store.Tx) error {
		if _, err := f.flows.Load(tx, ssoFlowKind, in.Flow, callerThumbprint(c), new(ssoFlowState), &core.Entry{Event: ssoSignIn}); err != nil {
			return err
		}
		number, err := core.IncrementCounter(tx, "flow part")
		if err != nil {
			return err
		}
		if _, err := tx.Exec(evictFlowParts, number-maxFlowParts); err != nil {
			return err
		}
		digest := f.flows.HashID(in.Flow)
		_, err = tx.Exec(upsertFlowPart, digest, in.Part, number, f.secrets.Wrap(flowPartPurpose, digest, []byte(in.Response)))
		return err
	}))
}

// joinParts returns the whole response. A missing part makes it malformed.
func (f *roundTrips) joinParts(tx *store.Tx, last wire.SSOResponse) (url.Values, error) {
	digest := f.flows.HashID(last.Flow)
	parts, err := store.All(tx, selectFlowParts, []any{digest, last.Part}, core.ScanText)
	if err != nil {
		return nil, err
	}
	var whole []byte
	for _, wrapped := range parts {
		part, err := f.secrets.Unwrap(flowPartPurpose, digest, wrapped)
		if err != nil {
			return nil, err
		}
		whole = append(whole, part...)
	}
	response, _ := url.ParseQuery(string(whole) + last.Response) // verification misses what does not parse
	return response, nil
}

// ssoAttempt is a flow that has been consumed, with the provider's response.
type ssoAttempt struct {
	flow.Flow
	ssoFlowState
	provider providerRow
	response url.Values
	entry    core.Entry
}

// consume deletes the flow in a transaction of its own, so that a flow has one attempt whatever its outcome.
func (f *roundTrips) consume(ctx context.Context, c *core.Caller, in wire.SSOResponse) (a ssoAttempt, err error) {
	err = f.core.Update(ctx, func(tx *store.Tx) (err error) {
		a = ssoAttempt{entry: core.Entry{Event: ssoSignIn}}
		if a.response, err = f.joinParts(tx, in); err != nil {
			return err
		}
		if a.Flow, err = f.flows.Take(tx, ssoFlowKind, in.Flow, callerThumbprint(c), &a.ssoFlowState, &a.entry); err != nil {
			return err
		}
		a.entry.Event, a.entry.Device, a.entry.Object = a.Purpose, a.Device, a.Provider
		if err := a.loadProvider(tx); err != nil {
			return err
		}
		a.Request.LinkClaims, err = subjectRules{tx, a.provider}.listLinkClaims()
		return err
	})
	return a, err
}

func (a *ssoAttempt) loadProvider(tx *store.Tx) (err error) {
	a.provider, err = core.QueryOne(tx, selectProvider, scanProvider, a.Provider)
	if errors.Is(err, store.ErrNone) || err == nil && a.provider.revision != a.Revision {
		return core.Refuse(a.entry, causeProviderChanged, flow.ErrExpired())
	}
	return err
}

func (f *roundTrips) finish(ctx context.Context, c *core.Caller, in wire.SSOResponse) (out wire.SSOResult, err error) {
	a, err := f.consume(ctx, c, in)
	if err != nil {
		return out, f.reportFailure(ctx, a.Provider, err)
	}
	connector, err := f.providers.connectors.get(a.provider)
	if err != nil {
		return out, f.core.ReportError(ctx, err)
	}
	user, invalid := connector.Verify(ctx, a.Request, a.response)
	f.providers.recordOutcome(a.provider, invalid)
	if invalid != nil && a.Purpose != ssoTest {
		return out, f.reportFailure(ctx, a.Provider, refuseResponse(a.entry, invalid))
	}
	a.entry.Object = fmt.Sprintf("%s: subject %q, address %q", a.Provider, user.Subject, sso.Truncate(user.Email, 254))
	err = f.core.Update(ctx, func(tx *store.Tx) (err error) {
		if err := a.loadProvider(tx); err != nil {
			return err
		}
		if err := resolveGroupSource(tx, a.Provider, &user); err != nil {
			return err
		}
		mapper := accountMapper{
			core: f.core, sessions: f.sessions, finisher: f.finisher, directories: f.directories,
			tx: tx, provider: a.provider, user: user, entry: a.entry,
		}
		if a.Purpose == ssoSignIn {
			out.SignInStep, err = mapper.signIn(a.Flow)
			return err
		}
		device, signedIn, _, err := core.VerifySession(tx, a.Device, new(a.entry))
		if err != nil {
			return err
		}
		switch a.Purpose {
		case ssoRenew:
			err = mapper.renew(device)
		case ssoLink:
			out.Link, err = mapper.linkSignedIn(signedIn, device)
		default:
			out.Report, err = mapper.report(invalid)
		}
		return err
	})
	if err == nil && a.Purpose == ssoSignIn {
		f.countSignIn(a.provider, user)
	}
	return out, f.reportFailure(ctx, a.Provider, err)
}

func errProviderUnavailable() *problem.Problem {
	return problem.Coded(http.StatusBadGateway, wire.CodeSSOUnavailable, "the identity provider is unavailable", "try again later; administrators can sign in with their password")
}

// refuseResponse puts the details in the audit log, and tells the client only the kind of failure.
func refuseResponse(e core.Entry, err error) error {
	invalid := new(sso.Error)
	if !errors.As(err, &invalid) {
		return err
	}
	response := problem.Coded(http.StatusForbidden, wire.CodeSSORefused, "the identity provider's response was not accepted", "try again; an administrator can find the reason with `sotto ctl sso problems`")
	switch invalid.Reason {
	case sso.Unavailable:
		response = errProviderUnavailable()
	case sso.Denied:
		response = errSSODenied()
	}
	return refuseWithDetail(e, core.Cause(invalid.Reason), invalid, response)
}
