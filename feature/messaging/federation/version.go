package federation

import (
	"context"
	"net/http"
	"strings"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/version"
)

// versionProbe is a batch that tells an outdated peer from a supported one, because peers report no
// version. Version 1.2.0 added the member "reactions", so it rejects this value as malformed. An earlier
// version ignores the member, and accepts the batch. Neither delivers anything, whatever its policy.
const versionProbe = `{"deliveries":[{"event":{"reactions":0}}]}`

// What the last probe has shown of a peer's version.
const (
	versionUnknown int32 = iota
	versionSupported
	versionOutdated
)

// probeVersion updates p.version. It fails only if the peer does not answer.
func (p *peer) probeVersion(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	request, err := p.newRequest(ctx, http.MethodPost, "/events", "", strings.NewReader(versionProbe))
	if err != nil {
		return err
	}
	response, err := p.cfg.Transport.RoundTrip(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	switch response.StatusCode {
	case http.StatusBadRequest:
		p.version.Store(versionSupported)
	case http.StatusNoContent:
		if p.version.Swap(versionOutdated) != versionOutdated {
			p.cfg.Log.Error("federated installation refused", "peer", p.domain, "err", p.describeOutdated())
		}
	default: // a refusal stands, and otherwise the next request reports the failure
		p.version.CompareAndSwap(versionSupported, versionUnknown)
	}
	return nil
}

func (p *peer) describeOutdated() error { return version.RefusePeer("the installation of " + p.domain) }

// refuseOutdated fails if the last probe has found the peer outdated. Its code makes both sides keep what
// they have yet to send.
func (p *peer) refuseOutdated() error {
	if p.version.Load() != versionOutdated {
		return nil
	}
	p.outdatedRefusals.Add(1)
	return wire.Errorf(wire.CodeUnavailable, "%v", p.describeOutdated())
}

// recheckVersion is refuseOutdated for a request from the peer, which may have been upgraded since the
// last probe.
func (p *peer) recheckVersion(ctx context.Context) error {
	if p.version.Load() == versionOutdated {
		_ = p.probeVersion(ctx) // without an answer, the last one stands
	}
	return p.refuseOutdated()
}
