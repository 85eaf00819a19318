// Package route declares the operations of the identity API: what each requires of its caller, and
// the shared shapes of inputs and outputs.
package route

import (
	"encoding/json"
	"io"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/httpapi"
	"github.com/sotto-edge/sotto/control/policy"
)

// MaxBodyBytes is the maximum size of a request body.
const MaxBodyBytes = 64 << 10

// Level is how an operation authenticates its caller.
type Level int

// The levels.
const (
	Public             Level = iota // no authentication
	DeviceKey                       // a DPoP proof of any key
	SignedIn                        // a token and its proof
	SignedInOrOperator              // the same, or the operator socket
)

// Needs is what an operation requires of a request.
type Needs struct {
	Level  Level
	Right  policy.Right
	Secret bool // the request or response holds a password, a code or a KMS token
}

// NeedsKey is the key of Needs in the Metadata of an operation.
const NeedsKey = "needs"

// Describe returns an operation. errors lists the statuses besides those that follow from want.
func Describe(id, method, path, summary string, want Needs, status int, errors ...int) huma.Operation {
	op := huma.Operation{
		OperationID: id, Method: method, Path: path, Summary: summary, DefaultStatus: status, Errors: errors, MaxBodyBytes: MaxBodyBytes,
		Metadata: map[string]any{NeedsKey: want}, Security: []map[string][]string{}, // empty: public
	}
	switch want.Level {
	case DeviceKey:
		op.Security = []map[string][]string{{"dpop": {}}}
	case SignedIn, SignedInOrOperator:
		op.Security = []map[string][]string{{"dpop": {}, "token": {}}}
		op.Errors = append(op.Errors, http.StatusUnauthorized)
	}
	if want.Right != "" {
		op.Errors = append(op.Errors, http.StatusForbidden)
	}
	return op
}

// Respond returns the output of an operation with a JSON body.
func Respond[T any](v T, err error) (*Body[T], error) {
	if err != nil {
		return nil, err
	}
	return &Body[T]{v}, nil
}

// RespondText returns the output of an operation with one line of plain text.
func RespondText(line string, err error) (*Text, error) {
	if err != nil {
		return nil, err
	}
	return &Text{"text/plain; charset=utf-8", []byte(line + "\n")}, nil
}

// WriteJSON writes a response. It ignores errors, which mean that the client has gone.
func WriteJSON(w io.Writer, v any) { _ = json.NewEncoder(w).Encode(v) }

// The inputs and outputs that huma reads: parameters by tag, and a Body.
type (
	Empty       struct{}
	Body[T any] struct{ Body T }
	Text        struct {
		ContentType string `header:"Content-Type"`
		Body        []byte
	}
)

// The inputs that several parts share.
type (
	OrganisationQuery struct {
		Organisation string `query:"organisation" maxLength:"253" doc:"Domain of the organisation. For operators; other users see their own organisation."`
	}
	UserPath struct {
		User string `path:"user" maxLength:"64"`
	}
	IDPage struct {
		Organisation string `query:"organisation" maxLength:"253" doc:"Domain of the organisation. For operators; other users see their own organisation."`
		After        string `query:"after" pattern:"^[a-z0-9_]{0,64}$" doc:"Last ID on the previous page."`
		Limit        int    `query:"limit" minimum:"1" maximum:"100" default:"100"`
	}
	IDPath struct {
		ID string `path:"id" pattern:"^[a-z0-9_]{1,64}$"`
	}
	IDPathWith[T any] struct {
		ID   string `path:"id" pattern:"^[a-z0-9_]{1,64}$"`
		Body T
	}
	IDChange[T any] struct {
		httpapi.Precondition
		IDPath
		Body T
	}
	Creation[T any] struct {
		Key  string `header:"Idempotency-Key" maxLength:"64"`
		Body T
	}
)
