package federation

import (
	"net/http"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/version"
)

// checkVersion refuses a request or response of an outdated peer. Its code makes both sides keep what they
// have yet to send.
func (p *peer) checkVersion(h http.Header) error {
	err := version.CheckHeader("the installation of "+p.domain, h)
	if err == nil {
		return nil
	}
	p.outdatedRefusals.Add(1)
	return wire.Errorf(wire.CodeUnavailable, "%v", err)
}
