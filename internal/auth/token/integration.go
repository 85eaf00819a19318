package token

import "strings"

// IntegrationDevicePrefix starts the ID of a device through which an integration acts for an account.
const IntegrationDevicePrefix = "di_"

// IsIntegration reports whether the token was issued to an integration that the subject has approved.
func (c Claims) IsIntegration() bool { return strings.HasPrefix(c.Device, IntegrationDevicePrefix) }
