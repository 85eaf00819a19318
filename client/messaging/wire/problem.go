package wire

import (
	"fmt"
	"net/http"
	"strings"
)

// Stable error codes.
const (
	CodeBadRequest   = "bad_request"
	CodeUnauthorized = "unauthorized"
	CodeNonce        = "use_dpop_nonce"
	CodeForbidden    = "forbidden"
	CodeNotFound     = "not_found"
	CodeConflict     = "conflict"
	CodeStaleEpoch   = "stale_epoch"
	CodeTooLarge     = "too_large"
	CodeRateLimited  = "rate_limited"
	CodeUnavailable  = "unavailable"
	CodeInternal     = "internal"

	CodeInsufficientScope = "insufficient_scope"
	CodeDailyLimit        = "daily_limit"

	CodeUnknownAccount = "unknown_account"
	CodeAccountGone    = "account_gone"
	CodeArchived       = "archived"

	CodeFeatureDisabled  = "feature_disabled"
	CodeDeviceRestricted = "device_restricted"
	CodeFilePolicy       = "file_policy"
	CodeQuotaExceeded    = "quota_exceeded"
	CodeNoFileStorage    = "no_file_storage"
	CodeUploadMissing    = "upload_missing"
)

var statusOfCode = map[string]int{
	CodeBadRequest: http.StatusBadRequest, CodeUnauthorized: http.StatusUnauthorized, CodeNonce: http.StatusUnauthorized,
	CodeForbidden: http.StatusForbidden, CodeNotFound: http.StatusNotFound, CodeConflict: http.StatusConflict,
	CodeStaleEpoch: http.StatusConflict, CodeTooLarge: http.StatusRequestEntityTooLarge,
	CodeRateLimited: http.StatusTooManyRequests, CodeUnavailable: http.StatusServiceUnavailable,
	CodeInternal: http.StatusInternalServerError, CodeInsufficientScope: http.StatusForbidden, CodeDailyLimit: http.StatusForbidden,

	CodeUnknownAccount: http.StatusBadRequest, CodeAccountGone: http.StatusConflict, CodeArchived: http.StatusForbidden,

	CodeFilePolicy: http.StatusForbidden, CodeQuotaExceeded: http.StatusForbidden, CodeNoFileStorage: http.StatusForbidden,
	CodeUploadMissing: http.StatusConflict, CodeFeatureDisabled: http.StatusForbidden, CodeDeviceRestricted: http.StatusForbidden,
}

// Problem is an error response (RFC 9457).
type Problem struct {
	Status  int    `json:"status"`
	Title   string `json:"title"`
	Code    string `json:"code"`
	Detail  string `json:"detail"`
	Cause   string `json:"cause,omitempty" doc:"Tells apart refusals that share a code; see docs/reference/causes.md."`
	Subject string `json:"subject,omitempty" doc:"What the cause concerns."`
}

// Errorf returns a Problem with one of the stable codes.
func Errorf(code, format string, args ...any) *Problem {
	status := statusOfCode[code]
	return &Problem{Status: status, Title: http.StatusText(status), Code: code, Detail: fmt.Sprintf(format, args...)}
}

// WithCause returns a copy of the problem with a cause and, optionally, what it concerns.
func (p *Problem) WithCause(cause string, subjects ...string) *Problem {
	refined := *p
	refined.Cause, refined.Subject = cause, strings.Join(subjects, ",")
	return &refined
}

// Error implements error.
func (p *Problem) Error() string { return p.Detail }

// GetStatus implements huma.StatusError.
func (p *Problem) GetStatus() int { return p.Status }

// ContentType implements huma.ContentTypeFilter.
func (p *Problem) ContentType(string) string { return "application/problem+json" }
