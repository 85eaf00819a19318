package inbound

import (
	"errors"
	"net/http"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/slackformat"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
)

// The outcomes of a request. Each is the body of the response, as at Slack, and a metric label.
const (
	outcomeOK             = "ok"
	outcomeInvalidPayload = "invalid_payload"
	outcomeNoText         = "no_text"
	outcomeProhibited     = "action_prohibited"
	outcomeNoService      = "no_service"
	outcomeNoChannel      = "channel_not_found"
	outcomeWrongMethod    = "method_not_allowed"
	outcomeArchived       = "channel_is_archived"
	outcomeTooLarge       = "payload_too_large"
	outcomeRateLimited    = "rate_limited"
	outcomeUnavailable    = "service_unavailable"
)

var statusOfOutcome = map[string]int{
	outcomeOK:             http.StatusOK,
	outcomeInvalidPayload: http.StatusBadRequest,
	outcomeNoText:         http.StatusBadRequest,
	outcomeProhibited:     http.StatusForbidden,
	outcomeNoService:      http.StatusNotFound,
	outcomeNoChannel:      http.StatusNotFound,
	outcomeWrongMethod:    http.StatusMethodNotAllowed,
	outcomeArchived:       http.StatusGone,
	outcomeTooLarge:       http.StatusRequestEntityTooLarge,
	outcomeRateLimited:    http.StatusTooManyRequests,
	outcomeUnavailable:    http.StatusServiceUnavailable,
}

// classifyResult treats an unknown error as temporary, so that the sender repeats the request.
func classifyResult(err error) string {
	var code string
	if problem, ok := errors.AsType[*wire.Problem](err); ok {
		code = problem.Code
	}
	isRefusal := func(status int) bool { return errors.Is(err, kmswire.Refuse(status, "")) }
	_, isOversized := errors.AsType[*http.MaxBytesError](err)
	switch {
	case err == nil:
		return outcomeOK
	case isOversized, errors.Is(err, slackformat.ErrTooLong), code == wire.CodeTooLarge:
		return outcomeTooLarge
	case errors.Is(err, slackformat.ErrNoText):
		return outcomeNoText
	case errors.Is(err, slackformat.ErrInvalidPayload):
		return outcomeInvalidPayload
	case isRefusal(kmswire.StatusNotFound):
		return outcomeNoService
	case isRefusal(kmswire.StatusForbidden), code == wire.CodeNotFound:
		return outcomeNoChannel
	case isRefusal(kmswire.StatusConflict), code == wire.CodeForbidden, code == wire.CodeFeatureDisabled:
		return outcomeProhibited
	case code == wire.CodeArchived:
		return outcomeArchived
	}
	return outcomeUnavailable
}
