package admin

import (
	"errors"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/problem"
)

// UnavailableError reports a temporary condition, such as overload or an unreachable database. The
// API answers with status 503 and Retry-After.
type UnavailableError struct {
	Reason     string // shown to the operator
	RetryAfter time.Duration
}

// Error implements error.
func (e *UnavailableError) Error() string { return e.Reason }

// Write answers a request that has not reached an operation.
func (e *UnavailableError) Write(w http.ResponseWriter) {
	w.Header().Set("Retry-After", e.retryAfterSeconds())
	e.toProblem(e.Reason).Write(w)
}

func (e *UnavailableError) toResponse(doing string) error {
	return huma.ErrorWithHeaders(e.toProblem(doing+": "+e.Reason), http.Header{"Retry-After": {e.retryAfterSeconds()}})
}

func (e *UnavailableError) toProblem(detail string) *problem.Problem {
	return problem.Coded(http.StatusServiceUnavailable, "unavailable", detail, "try again later; /readyz and the log describe the state of the node")
}

func (e *UnavailableError) retryAfterSeconds() string {
	return strconv.Itoa(max(1, int((e.RetryAfter+time.Second-1)/time.Second)))
}

// PartialError accompanies a list that lacks the items of some nodes of a cluster. The API returns
// the list together with the names of those nodes.
type PartialError struct{ Unreachable []string }

// Error implements error.
func (e *PartialError) Error() string { return "no answer from " + strings.Join(e.Unreachable, ", ") }

// splitPartial separates a PartialError from the errors that fail a request.
func splitPartial(err error) (unreachable []string, _ error) {
	if partial := (*PartialError)(nil); errors.As(err, &partial) {
		return partial.Unreachable, nil
	}
	return nil, err
}
