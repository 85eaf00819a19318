package dialin

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/adminaccess"
	"github.com/sotto-edge/sotto/control/httpapi"
	"github.com/sotto-edge/sotto/control/problem"
	sipapi "github.com/sotto-edge/sotto/feature/sip/admin"
	"github.com/sotto-edge/sotto/internal/net/strictapi"
)

const (
	maxSIPRequestBytes = 1 << 20
	maxSIPListBytes    = 32 << 20 // from one gateway
	sipListTimeout     = 10 * time.Second
)

// sipAdmin serves the authenticated requests under sipapi.Prefix. It merges the live state of all
// connected gateways, and passes every other request to one of them.
type sipAdmin struct {
	token    string
	gateways func() []http.RoundTripper // of all nodes
	own      func() []http.RoundTripper // of this node
	// checkRoute checks what a gateway cannot know about the route in a request body.
	checkRoute func(context.Context, []byte) *problem.Problem
}

func (p *Phones) newAdminAPI() adminaccess.API {
	// A gateway can enter any meeting that admits callers.
	readToken := adminaccess.Route{Pattern: "GET /sip/token", Operation: "get-sip-token", Permission: adminaccess.ClusterWrite}
	handler := sipAdmin{p.Token, p.gateways.Gateways, p.hub.Gateways, p.checkRoute}
	return adminaccess.API{Handler: handler, Routes: append(sipapi.ListRoutes(), readToken)}
}

// ServeHTTP implements http.Handler.
func (s sipAdmin) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	resource := strings.TrimPrefix(r.URL.Path, sipapi.Prefix+"/")
	if refusal := checkOwnInput(r, resource); refusal != nil {
		httpapi.RefuseInput(w, refusal)
		return
	}
	var failure *problem.Problem
	switch r.Method + " " + resource {
	case "GET token":
		writeSIPResponse(w, map[string]string{"token": s.token})
	case "GET traces":
		failure = s.mergeTraces(w, r)
	case "GET routes":
		failure = s.listRoutes(w, r)
	case "GET gateways", "GET calls", "GET registrations":
		failure = s.mergeLists(w, r, resource)
	default:
		if concernsAllBlocks(r, resource) {
			failure = s.serveAllBlocks(w, r)
			break
		}
		failure = s.forwardRequest(w, r, strings.HasPrefix(resource, "calls/"))
	}
	if failure != nil {
		failure.Write(w)
	}
}

// checkOwnInput checks what no gateway gets to see of a request. A gateway checks those that reach it whole.
func checkOwnInput(r *http.Request, resource string) *strictapi.Refusal {
	switch operation := r.Method + " " + resource; {
	case operation == "GET traces":
		return strictapi.Input{Query: []string{"failed", "gateway", "id", "limit", "method", "search"}}.Check(r)
	case slices.Contains([]string{"GET token", "GET gateways", "GET calls", "GET registrations"}, operation), concernsAllBlocks(r, resource):
		return strictapi.Input{Query: []string{"gateway"}}.Check(r)
	}
	return nil
}

func writeSIPResponse(w http.ResponseWriter, body any) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(body) // the client may have left
}

func describeGatewayFailure(err error) *problem.Problem {
	return problem.Coded(http.StatusServiceUnavailable, "unavailable", "a SIP gateway did not respond: "+err.Error(), "try again")
}

// listQueriedGateways returns the gateway that the query names, or else all.
func (s sipAdmin) listQueriedGateways(r *http.Request) ([]http.RoundTripper, *problem.Problem) {
	if name := r.URL.Query().Get("gateway"); name != "" {
		gateway, failure := selectGateway(r.Context(), s.gateways(), name)
		return []http.RoundTripper{gateway}, failure
	}
	return s.gateways(), nil
}

func (s sipAdmin) mergeLists(w http.ResponseWriter, r *http.Request, resource string) *problem.Problem {
	gateways, failure := s.listQueriedGateways(r)
	if failure != nil {
		return failure
	}
	merged := []json.RawMessage{}
	for _, gateway := range gateways {
		list, err := fetchSIPList[json.RawMessage](r.Context(), gateway, resource)
		if err != nil {
			return describeGatewayFailure(err)
		}
		merged = append(merged, list...)
	}
	writeSIPResponse(w, map[string]any{resource: merged})
	return nil
}

// fetchSIPList returns the list that a gateway serves under the name of the resource.
func fetchSIPList[T any](ctx context.Context, gateway http.RoundTripper, resource string) ([]T, error) {
	ctx, cancel := context.WithTimeout(ctx, sipListTimeout)
	defer cancel()
	response, err := sendToGateway(ctx, gateway, http.MethodGet, sipapi.Prefix+"/"+resource, nil)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("list %s: %s", resource, response.Status)
	}
	var body map[string][]T
	err = json.NewDecoder(io.LimitReader(response.Body, maxSIPListBytes)).Decode(&body)
	return body[resource], err
}

func sendToGateway(ctx context.Context, gateway http.RoundTripper, method, uri string, body []byte) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, method, "http://gateway"+uri, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Content-Type", "application/json")
	return gateway.RoundTrip(request)
}

// selectGateway returns the named gateway or, without a name, any gateway provided that all share
// one database. Otherwise a change would reach whichever gateway had connected first.
func selectGateway(ctx context.Context, gateways []http.RoundTripper, name string) (http.RoundTripper, *problem.Problem) {
	if len(gateways) == 1 && name == "" {
		return gateways[0], nil
	}
	var names, databases []string
	for _, gateway := range gateways {
		list, err := fetchSIPList[sipapi.GatewayInfo](ctx, gateway, "gateways")
		if err != nil {
			return nil, describeGatewayFailure(err)
		}
		for _, info := range list {
			if name != "" && info.Name == name {
				return gateway, nil
			}
			names, databases = append(names, info.Name), append(databases, info.Database)
		}
	}
	hint := "name one with the parameter gateway, or -gateway in ctl: " + strings.Join(names, ", ")
	switch {
	case name != "":
		return nil, problem.New(http.StatusNotFound, fmt.Sprintf("no connected SIP gateway is named %q", name), "sotto ctl sip status lists the gateways")
	case len(slices.Compact(databases)) > 1:
		return nil, problem.New(http.StatusConflict, "the connected SIP gateways have separate databases", hint)
	}
	return gateways[0], nil
}

// forwardRequest passes a request to one gateway or, if it is about a call, to each until one knows
// the call.
func (s sipAdmin) forwardRequest(w http.ResponseWriter, r *http.Request, aboutCall bool) *problem.Problem {
	return s.askGateway(w, r, aboutCall, relayResponse)
}

// askGateway is forwardRequest with a function that answers the client and closes the gateway's response.
func (s sipAdmin) askGateway(w http.ResponseWriter, r *http.Request, aboutCall bool, respond func(http.ResponseWriter, *http.Response)) *problem.Problem {
	gateways := s.own() // they come first, also if those of other nodes have other databases
	if len(gateways) == 0 || aboutCall || r.URL.Query().Get("gateway") != "" {
		gateways = s.gateways()
	}
	if len(gateways) == 0 {
		return problem.Coded(http.StatusServiceUnavailable, "unavailable", "no SIP gateway is connected", "set sip.enabled, or start a gateway with sotto sip")
	}
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxSIPRequestBytes))
	if err != nil {
		return problem.New(http.StatusRequestEntityTooLarge, "cannot read the request body: "+err.Error(), "the limit is 1 MiB")
	}
	if r.Method == http.MethodPut && strings.HasPrefix(r.URL.Path, sipapi.Prefix+"/routes/") {
		if failure := s.checkRoute(r.Context(), body); failure != nil {
			return failure
		}
	}
	if !aboutCall {
		gateway, failure := selectGateway(r.Context(), gateways, r.URL.Query().Get("gateway"))
		if failure != nil {
			return failure
		}
		gateways = []http.RoundTripper{gateway}
	}
	for i, gateway := range gateways {
		response, err := sendToGateway(r.Context(), conditionalTransport{gateway, r.Header}, r.Method, r.URL.RequestURI(), body)
		if err != nil {
			return describeGatewayFailure(err)
		}
		if response.StatusCode != http.StatusNotFound || i == len(gateways)-1 {
			respond(w, response)
			break
		}
		_ = response.Body.Close() // nothing is read from it
	}
	return nil
}

// conditionalTransport adds the preconditions of a client's request.
type conditionalTransport struct {
	next   http.RoundTripper
	client http.Header
}

// RoundTrip implements http.RoundTripper.
func (t conditionalTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Header["If-Match"], r.Header["If-None-Match"] = t.client["If-Match"], t.client["If-None-Match"]
	return t.next.RoundTrip(r)
}

func relayResponse(w http.ResponseWriter, response *http.Response) {
	defer response.Body.Close()
	for _, name := range []string{"Content-Type", "Content-Disposition", "ETag"} {
		if value := response.Header.Get(name); value != "" {
			w.Header().Set(name, value)
		}
	}
	w.WriteHeader(response.StatusCode)
	if _, err := io.Copy(w, response.Body); err != nil {
		panic(http.ErrAbortHandler) // a truncated export must not look complete
	}
}
