package core

import (
	"net/http"

	"github.com/sotto-edge/sotto/control/problem"
)

// BadRequest returns the problem for invalid input.
func BadRequest(err error) *problem.Problem {
	return problem.New(http.StatusBadRequest, err.Error(), "")
}

// Unauthorized returns the problem for every request without a valid session, whatever the cause.
func Unauthorized() *problem.Problem {
	return problem.New(http.StatusUnauthorized, "not signed in, or the session has ended", "refresh the session, or sign in")
}

// Forbidden returns the problem for a caller that lacks a right.
func Forbidden() *problem.Problem {
	return problem.New(http.StatusForbidden, "your roles do not allow that", "")
}

// NotFound returns the problem for an object that does not exist, or that the caller may not see.
func NotFound(what string) *problem.Problem {
	return problem.New(http.StatusNotFound, "no such "+what, "")
}

// Unavailable returns the problem for overload and internal errors.
func Unavailable() *problem.Problem {
	return problem.Coded(http.StatusServiceUnavailable, "busy", "the identity service is temporarily unavailable", "try again in a moment")
}

// ErrBotCredentials returns the problem for an attempt to give a bot credentials or roles.
func ErrBotCredentials() *problem.Problem {
	return problem.New(http.StatusConflict, "a bot has no password and only the role member", "")
}
