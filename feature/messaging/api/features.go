package api

import (
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/auth/featureswitch"
)

// RequireFeature refuses a caller for which a feature is turned off.
func (c Caller) RequireFeature(name string) error {
	if featureswitch.IsListed(c.Claims.DisabledFeatures, name) {
		return wire.Errorf(wire.CodeFeatureDisabled, "the feature %s is turned off for this account", name)
	}
	return nil
}

func (s *Server) hasWhiteboards(account string) bool {
	return s.HasWhiteboards != nil && s.HasWhiteboards(wire.DomainOf(account))
}

func isWhiteboardPath(path string) bool {
	rest, inSpace := strings.CutPrefix(path, wire.BasePath+"/spaces/")
	_, collection, _ := strings.Cut(rest, "/")
	return inSpace && strings.HasPrefix(collection, "whiteboards/")
}

// isCompliancePath reports whether a request is for an operation of compliance officers. The
// switches do not apply there, because the administrators whom they oversee set them.
func isCompliancePath(path string) bool {
	collection, rest, _ := strings.Cut(strings.TrimPrefix(path, wire.BasePath+"/"), "/")
	if collection == "services" {
		return slices.Contains([]string{"", wire.DiscoveryService + "/requests", wire.ArchiveService + "/requests"}, rest)
	}
	return slices.Contains([]string{"holds", "alerts", "feeds"}, collection)
}
