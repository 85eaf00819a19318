package streamlink

import (
	"encoding/base64"

	"github.com/sotto-edge/sotto/internal/auth/token"
)

// Service is a kind of connector that uses this link.
type Service struct {
	// Name is that of the service, its configuration section and its KMS type.
	Name string
	// Command is the group of `sotto ctl` that prints its token.
	Command string
}

// The services.
var (
	Streaming = Service{Name: "streaming", Command: "stream"}
	Captions  = Service{Name: "captions", Command: "captions"}
)

// Pattern returns the route of the service's Hub on the appliance's HTTPS port.
func (s Service) Pattern() string { return "/" + s.Name + "/v1/" }

// DeriveToken returns the connector token of the appliance or cluster with that seed.
func (s Service) DeriveToken(seed token.Seed) string {
	key := seed.Derive(s.Name + " connector").Key()
	return s.Command + "_" + base64.RawURLEncoding.EncodeToString(key[:])
}
