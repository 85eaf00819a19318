// Package strictapi refuses the parts of an HTTP request that its operation would ignore: an unknown
// or repeated query parameter, an unknown or repeated JSON field, and an unexpected body.
//
// It serves the APIs that users call. Package httpapi applies it to all of its operations, and any
// other API registers its routes on a [Mux]. Standard protocols, page URLs, incoming webhooks and
// links between programs do not use it.
//
// Guarantees:
//   - A route accepts nothing that it has not declared.
//   - A refusal names the part and its remedy, never repeats a value, and is counted.
package strictapi

import (
	"bytes"
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
)

// Input is what an operation reads of a request besides its path and header. The zero value is nothing.
type Input struct {
	Query []string
	// Choices has the allowed values of the query parameters that must not be empty.
	Choices map[string][]string
	// Body means that the handler reads the body. It must pass a JSON body to [CheckFields].
	Body bool
}

// Check returns the refusal of a request that has more than the input, or nil. The body stays readable.
func (in Input) Check(r *http.Request) *Refusal {
	if refusal := in.checkQuery(r.URL.RawQuery); refusal != nil || in.Body {
		return refusal
	}
	return checkNoBody(r, in.Query)
}

func (in Input) checkQuery(raw string) *Refusal {
	if raw == "" {
		return nil
	}
	query, err := url.ParseQuery(raw)
	if err != nil {
		return refuse(&parameters, "the query is malformed", "separate parameters with &, and percent-encode ; and % in their values")
	}
	names := slices.Sorted(maps.Keys(query))
	if unknown := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(in.Query, name) }); len(unknown) > 0 {
		refusal := refuseUnknown(&parameters, "query parameter", "", unknown, in.Query)
		if in.Body && len(in.Query) == 0 {
			refusal.Remedy += ", and send options as fields of the body"
		}
		return refusal
	}
	for _, name := range names {
		if len(query[name]) > 1 {
			return refuse(&parameters, "the query parameter "+quoteName(name)+" is repeated", "send it once, and separate the items of a list with commas")
		}
		if choices := in.Choices[name]; choices != nil && query.Get(name) == "" {
			return refuse(&parameters, "the query parameter "+quoteName(name)+" is empty", "remove it, or set it to one of: "+strings.Join(choices, ", "))
		}
	}
	return nil
}

// maxUnexpectedBytes bounds what is read of an unexpected body in order to name its fields.
const maxUnexpectedBytes = 4 << 10

// checkNoBody accepts {} and null, which ask for nothing, and which many clients send with every request.
func checkNoBody(r *http.Request, query []string) *Refusal {
	if r.Body == nil || r.Body == http.NoBody {
		return nil
	}
	body, err := io.ReadAll(io.LimitReader(r.Body, maxUnexpectedBytes+1))
	if len(body) == 0 && err == nil {
		return nil
	}
	r.Body = struct {
		io.Reader
		io.Closer
	}{io.MultiReader(bytes.NewReader(body), r.Body), r.Body}
	var object map[string]json.RawMessage
	isComplete := err == nil && len(body) <= maxUnexpectedBytes
	if isComplete && (len(bytes.TrimSpace(body)) == 0 || json.Unmarshal(body, &object) == nil && len(object) == 0) {
		return nil
	}
	problem, remedy := "unexpected body", "send the request without a body"
	if len(object) > 0 {
		problem += " with " + quoteNames("", slices.Sorted(maps.Keys(object)))
	}
	if len(query) > 0 {
		remedy += ", and put options in the query: " + strings.Join(query, ", ")
	}
	return refuse(&bodies, problem, remedy)
}

// Responder writes a refusal in the error format of an API.
type Responder func(http.ResponseWriter, *Refusal)

// Guard returns a handler that passes to next only the requests that fit the input.
func (in Input) Guard(next http.Handler, respond Responder) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if refusal := in.Check(r); refusal != nil {
			respond(w, refusal)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// Mux is a router whose operations refuse what they have not declared.
type Mux struct {
	routes  *http.ServeMux
	respond Responder
}

// NewMux returns a Mux without routes.
func NewMux(respond Responder) *Mux { return &Mux{http.NewServeMux(), respond} }

// Handle adds an operation, with a pattern of [http.ServeMux].
func (m *Mux) Handle(pattern string, in Input, handle http.HandlerFunc) {
	m.routes.Handle(pattern, in.Guard(handle, m.respond))
}

// HandleUnchecked adds a route that is no operation of the API, such as a WebSocket handshake, a CORS
// preflight, or the response to an unknown path.
func (m *Mux) HandleUnchecked(pattern string, handle http.HandlerFunc) {
	m.routes.Handle(pattern, handle)
}

// ServeHTTP implements http.Handler.
func (m *Mux) ServeHTTP(w http.ResponseWriter, r *http.Request) { m.routes.ServeHTTP(w, r) }
