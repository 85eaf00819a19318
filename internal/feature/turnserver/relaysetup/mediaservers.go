package relaysetup

import (
	"context"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/internal/feature/turnserver"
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
// them if the file has a peer policy.
func (p *plan) selectPeers(m turnserver.Machine, servers []mediaServer) error {
	var detected []string
	for _, s := range servers {
		p.report("Media server", "%s: UDP %s", s.description, s.ports)
		detected = append(detected, s.ports)
	}
	ports := p.MediaPorts
	if len(ports) == 0 && p.file.Get("turn.allow_peers") == nil && len(p.relay.TURN.DenyPeers) == 0 {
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

type mediaServer struct{ description, ports string }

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
		} else if ephemeral, err := fs.ReadFile(root, "proc/sys/net/ipv4/ip_local_port_range"); err == nil {
			found = append(found, mediaServer{"Janus, on any ephemeral port because it has no rtp_port_range", strings.Join(strings.Fields(string(ephemeral)), "-")})
		}
	}
	return found
}
