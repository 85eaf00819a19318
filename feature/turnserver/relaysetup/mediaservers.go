package relaysetup

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/feature/turnserver"
	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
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
	var detected []string
	for _, s := range servers {
		p.report("Media server", "%s: UDP %s", s.description, cmp.Or(s.ports, "ports unknown"))
		if s.ports != "" {
			detected = append(detected, s.ports)
		}
	}
	ports := p.MediaPorts
	_, isSet := p.Set["turn.allow_peers"]
	if hasPolicy := p.file.Get("turn.allow_peers") != nil || len(p.relay.TURN.DenyPeers) > 0; len(ports) == 0 && (!hasPolicy || p.isImported && !isSet) {
		const ask = "nothing was changed: %s; pass --media-ports with the UDP ports of the media server on this machine, or with none"
		switch {
		case len(detected) < len(servers):
			return fmt.Errorf(ask, "Janus may use any port until you set rtp_port_range in janus.jcfg")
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

type mediaServer struct {
	description string
	ports       string // empty: unknown
}

var (
	janusRange = lazyregexp.New(`(?m)^[^#/\n]*\brtp_port_range\s*[=:]\s*"(\d+-\d+)"`)
	// videobridge.ice.udp.port, in nested or dotted HOCON.
	bridgePort = lazyregexp.New(`(?m)^[^#/\n]*\budp(?:\.|\s*[=:]?\s*\{(?:[^}]*\n)?\s*)port\s*[=:]\s*(\d+)`)
)

func findMediaServers(root fs.FS) (found []mediaServer) {
	if text, err := fs.ReadFile(root, "etc/jitsi/videobridge/jvb.conf"); err == nil {
		found = append(found, mediaServer{"Jitsi Videobridge", "10000"})
		if m := bridgePort().FindSubmatch(text); m != nil {
			found[0].ports = string(m[1])
		}
	}
	for _, prefix := range []string{"", "usr/local/", "opt/janus/"} {
		text, err := fs.ReadFile(root, prefix+"etc/janus/janus.jcfg")
		if err != nil {
			continue
		}
		if m := janusRange().FindSubmatch(text); m != nil {
			found = append(found, mediaServer{"Janus", string(m[1])})
		} else {
			found = append(found, mediaServer{description: "Janus"})
		}
	}
	return found
}
