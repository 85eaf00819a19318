// Package problem implements the error responses of the HTTP APIs in control: RFC 9457 §3 problem
// details with a stable code for programs and a hint for people.
//
// Create one with [New] and send it with [Problem.Write]. The package holds no policy.
package problem

import (
	"encoding/json"
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"
)

// Problem is the body of a refusal.
type Problem struct {
	huma.ErrorModel
	Code string `json:"code"`
	Hint string `json:"hint,omitempty"`
	// Cause is a constant of package causes, and Subject is what it concerns.
	Cause   string `json:"cause,omitempty"`
	Subject string `json:"subject,omitempty"`
}

// New returns the problem of a status, with the code that goes with it.
func New(status int, detail, hint string) *Problem { return Coded(status, code(status), detail, hint) }

// Coded returns a problem with a code of its own.
func Coded(status int, code, detail, hint string) *Problem {
	return &Problem{
		ErrorModel: huma.ErrorModel{Title: http.StatusText(status), Status: status, Detail: detail},
		Code:       code, Hint: hint,
	}
}

// WithCause returns a copy of the problem with a cause and, optionally, what it concerns.
func (p *Problem) WithCause(cause string, subjects ...string) *Problem {
	refined := *p
	refined.Cause, refined.Subject = cause, strings.Join(subjects, ",")
	return &refined
}

// code returns the stable name of a refusal: the same words as signaling's.
func code(status int) string {
	switch status {
	case http.StatusUnauthorized:
		return "unauthorized"
	case http.StatusForbidden:
		return "forbidden"
	case http.StatusNotFound, http.StatusMethodNotAllowed:
		return "not_found"
	case http.StatusConflict:
		return "conflict"
	case http.StatusRequestEntityTooLarge:
		return "too_large"
	case http.StatusTooManyRequests:
		return "rate_limited"
	}
	if status >= 500 {
		return "internal"
	}
	return "bad_request"
}

// Write answers a request that no operation has seen.
func (p *Problem) Write(w http.ResponseWriter) {
	w.Header().Set("Content-Type", "application/problem+json")
	w.WriteHeader(p.Status)
	_ = json.NewEncoder(w).Encode(p) // a client that went away is none of ours
}

// Transformer returns what gives the refusals that huma makes itself, for what does not fit the schema, the form of all others.
func Transformer(hint string) huma.Transformer {
	return func(_ huma.Context, _ string, v any) (any, error) {
		m, ok := v.(*huma.ErrorModel)
		if !ok {
			return v, nil
		}
		return &Problem{ErrorModel: *m, Code: code(m.Status), Hint: hint}, nil
	}
}

// Describe adds to a description what Transformer adds to the bodies, and a server if it names none.
func Describe(api *huma.OpenAPI) {
	if len(api.Servers) == 0 {
		api.Servers = []*huma.Server{{URL: "/"}}
	}
	model := api.Components.Schemas.Map()["ErrorModel"]
	model.Properties["code"] = &huma.Schema{Type: huma.TypeString, Description: "Stable, machine-readable error code."}
	model.Properties["hint"] = &huma.Schema{Type: huma.TypeString, Description: "How to resolve the error."}
	model.Properties["cause"] = &huma.Schema{Type: huma.TypeString, Description: "Tells apart refusals that share a code; see docs/reference/causes.md."}
	model.Properties["subject"] = &huma.Schema{Type: huma.TypeString, Description: "What the cause concerns."}
	model.Required = append(model.Required, "code")
}
