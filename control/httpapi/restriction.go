package httpapi

import (
	"net/http"

	"github.com/sotto-edge/sotto/control/problem"
)

// RefuseRestricted returns the response to a device that asks for a lasting credential or an export,
// although the device policy restricts it.
func RefuseRestricted() *problem.Problem {
	return problem.Coded(http.StatusForbidden, "device_restricted", "an unmanaged device cannot authorize applications, issue credentials, export data or change this setting",
		"use a device that your organization manages")
}
