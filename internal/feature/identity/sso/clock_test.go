package sso

import (
	"testing"
	"time"

	"github.com/crewjam/saml"
)

func TestConnectorKeepsLibraryLimits(t *testing.T) {
	NewSAML(SAMLConfig{})
	if saml.MaxIssueDelay != 90*time.Second || saml.MaxClockSkew != 3*time.Minute {
		t.Errorf("the program's limits are %v and %v, want the library's defaults", saml.MaxIssueDelay, saml.MaxClockSkew)
	}
}
