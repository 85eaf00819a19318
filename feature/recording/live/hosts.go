package live

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/feature/recording/hostapi"
	"github.com/sotto-edge/sotto/feature/recording/streamlink"
	"github.com/sotto-edge/sotto/internal/auth/featureswitch"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/auth"
	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/wire"
)

var validID = lazyregexp.New(`^[\w-]{0,32}$`)

// Callers applies feature switches to the accounts of requests, as an *auth.Accounts does.
type Callers interface {
	Middleware(next http.Handler) http.Handler
	AuthorizeCaller(ctx context.Context, caller signaling.Caller, feature string) error
}

type hostRequest struct {
	HostToken   string `json:"hostToken"`
	Destination string `json:"destination"`
	Key         string `json:"key"`
	Layout      string `json:"layout"`
	// Stream is an ID of the client's choice, with which it can continue the stream: see Resume.
	Stream string `json:"stream"`
	Resume bool   `json:"resume"`
	// Pass is the host's rejoin token. The stream then ends when that participant is removed or revoked.
	Pass string `json:"pass"`
	// Participant and Admission ask for an encrypted stream, whose key follows in Order.
	Participant string `json:"participant"`
	Admission   string `json:"admission"`
	Order       []byte `json:"order"`
}

func (in hostRequest) validate() error {
	switch {
	case !validID().MatchString(in.Stream) || !validID().MatchString(in.Participant) || !validID().MatchString(in.Admission):
		return &wire.Error{Code: wire.BadRequest, Message: "fields stream, participant and admission: want at most 32 characters of base64url"}
	case !slices.Contains([]string{"", "grid", "speaker"}, in.Layout):
		return &wire.Error{Code: wire.BadRequest, Message: "field layout: want grid or speaker"}
	case in.Participant != "" && (in.Stream == "" || in.Admission == "" || in.Key != ""):
		return &wire.Error{Code: wire.BadRequest, Message: "an encrypted stream needs the fields stream and admission, and takes its key only in an order"}
	}
	return nil
}

type hostResponse struct {
	Destinations []hostDestination `json:"destinations"`
	Stream       *admin.LiveStream `json:"stream,omitempty"`
	// Awaited is the destination of a stream that has lost its connector and may still continue.
	Awaited string `json:"awaited,omitempty"`
}

type hostDestination struct {
	streamlink.Destination
	// Certified means that a certified connector offers it, so that the meeting can stay encrypted.
	Certified bool `json:"certified"`
}

func listDestinations(connectors []streamlink.Connector) []hostDestination {
	list := []hostDestination{}
	for _, c := range connectors {
		for _, d := range c.Destinations {
			if i := slices.IndexFunc(list, func(known hostDestination) bool { return known.Name == d.Name }); i < 0 {
				list = append(list, hostDestination{d, c.Certified})
			} else if c.Certified && !list[i].Certified {
				list[i] = hostDestination{d, true}
			}
		}
	}
	return list
}

// MountHostAPI registers the calls of hosts. wrap is applied to each handler.
func (m *Manager) MountHostAPI(mux *http.ServeMux, wrap func(http.Handler) http.Handler) {
	checker := credential.Checker{Grants: m.cfg.Credentials.Grants, CheckIssuers: m.cfg.Credentials.CheckIssuers, ReadLinks: m.Connectors.readLinks}
	for _, action := range []string{"status", "start", "order", "stop"} {
		hasSwitch := action == "start" && m.cfg.Callers != nil
		handler := hostapi.Guard(hostapi.Handle(m.cfg.Log, func(r *http.Request, in hostRequest) (any, error) {
			host, err := hostapi.VerifyHost(r.Context(), m.cfg.Tokens.Signer, checker, in.HostToken)
			if err != nil && action == "status" && len(m.cfg.Destinations) == 0 {
				return hostResponse{Destinations: listDestinations(nil)}, nil
			}
			if err == nil {
				err = in.validate()
			}
			caller := auth.GetCaller(r.Context())
			if err == nil && hasSwitch {
				err = m.cfg.Callers.AuthorizeCaller(r.Context(), caller, featureswitch.Broadcasts)
			}
			if err != nil {
				return nil, err
			}
			return m.serveHost(r.Context(), caller.Issuer, action, host, in)
		}))
		if hasSwitch {
			handler = m.cfg.Callers.Middleware(handler)
		}
		mux.Handle("POST /api/v1/stream/"+action, wrap(handler))
	}
}

func (m *Manager) serveHost(ctx context.Context, caller grant.Caller, action string, host token.Claims, in hostRequest) (out hostResponse, err error) {
	var started admin.LiveStream
	if action == "start" {
		if started, err = m.start(ctx, request{
			Room: host.Room, Destination: in.Destination, Key: in.Key, ID: in.Stream, Layout: in.Layout, Host: in.Participant, Admission: in.Admission, Resume: in.Resume,
			Credential: m.deriveCredential(caller.Lineage, host, in.Pass),
		}, host.ID); err != nil {
			return out, err
		}
	}
	if action == "stop" {
		a, _ := m.stop(ctx, host.Room)
		return hostResponse{Destinations: listDestinations(a.Connectors)}, nil
	}
	a := m.Connectors.Ask(ctx, Query{Room: host.Room})
	out = hostResponse{Destinations: listDestinations(a.Connectors), Stream: a.Stream}
	switch running := a.findRunning(); {
	case action == "start" && out.Stream == nil:
		out.Stream = &started
	case action == "status" && a.findAwaited() != nil:
		out.Awaited = a.findAwaited().Destination
	case action == "order" && running == nil:
		return out, admin.ErrNotFound
	case action == "order":
		err = m.Connectors.Call(ctx, *running, streamlink.OrderPath, streamlink.SealedOrder{Room: host.Room, Sealed: in.Order}, nil)
	}
	if s := out.Stream; s != nil {
		s.Detail, s.Node, s.Connector = "", "", "" // for the operator
	}
	return out, err
}

// deriveCredential returns the credential of a host's stream. Beside the host token, it ends with the
// participant of the rejoin token, and with the signed-in caller.
func (m *Manager) deriveCredential(caller grant.Lineage, host token.Claims, pass string) credential.Credential {
	c := credential.FromClaims(host)
	if claims := credential.ReadClaims(m.cfg.Tokens.Signer, pass, token.Pass); claims.Room == host.Room {
		c.Admission = credential.ParseAdmission(claims.Name)
	}
	if c.Admission.AtMs == 0 && caller.Account != "" {
		c.Admission = credential.Admission{User: credential.HashAccount(caller.Account), AtMs: time.Now().UnixMilli()}
	}
	if inherited, ok := c.Inherit(caller); ok {
		return inherited
	}
	return c
}
