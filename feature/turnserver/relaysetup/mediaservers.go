package relaysetup

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/feature/turnserver"
)

// allowMediaServers lets clients reach the media servers on this machine.
func (p *plan) allowMediaServers(context.Context) error {
	m, err := turnserver.ExamineMachine(p.relay)
	if err != nil {
		return err
	}
	return p.selectPeers(m, findMediaServers(os.DirFS("/")))
}

// selectPeers applies --media-ports. Without that flag it opens the ports of the servers, or only suggests
// them if the operator has written a peer policy for this relay.
func (p *plan) selectPeers(m turnserver.Machine, servers []mediaServer) error {
	var detected, unknown []string
	for _, s := range servers {
		p.report("Media server", "%s: UDP %s", s.description, cmp.Or(s.ports, "ports unknown"))
		if s.ports != "" {
			detected = append(detected, s.ports)
		} else {
			unknown = append(unknown, s.whyUnknown)
		}
	}
	ports := p.MediaPorts
	_, isSet := p.Set["turn.allow_peers"]
	if hasPolicy := p.file.Get("turn.allow_peers") != nil || len(p.relay.TURN.DenyPeers) > 0; len(ports) == 0 && (!hasPolicy || p.isImported && !isSet) {
		const ask = "nothing was changed: %s; pass --media-ports with the UDP ports of the media server on this machine, or with none"
		switch {
		case len(unknown) > 0:
			return fmt.Errorf(ask, unknown[0])
		case len(detected) == 0 && p.isImported: // coturn needs no option to reach its own machine, so its file cannot tell
			return fmt.Errorf(ask, "coturn can relay to every port of this machine, but this relay only to those that you name")
		}
		ports = detected
	}
	if len(ports) > 0 {
		entries := []any{}
		for _, entry := range replaceOwnPeers(m, p.relay.TURN, ports) {
			entries = append(entries, entry)
		}
		p.setValue("turn.allow_peers", entries)
		if err := p.validate(); err != nil {
			return err
		}
	}
	p.report("Peers", "%s", describePeers(m, p.relay.TURN))
	switch {
	case len(ports) > 0:
	case len(detected) == 0:
		p.report("", "--media-ports selects the UDP ports of a media server on this machine, or none")
	case !slices.Equal(p.relay.TURN.AllowPeers, replaceOwnPeers(m, p.relay.TURN, detected)):
		p.report("", "to open just the media ports above, run setup again with --media-ports %s", strings.Join(detected, ","))
	}
	return nil
}
