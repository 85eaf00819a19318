package relaysetup

import (
	"context"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
)

const selfPrefix = "self:" // of this machine's ports in turn.allow_peers

// allowMediaServers lets clients reach the media servers on this machine. It looks for them only until the
// file has turn.allow_peers.
func (p *plan) allowMediaServers(context.Context) error {
	ports := p.MediaPorts
	if len(ports) == 0 && p.file.Get("turn.allow_peers") == nil {
		for _, s := range findMediaServers(os.DirFS("/")) {
			p.report("Media server", "%s", s.description)
			ports = append(ports, s.ports)
		}
	}
	peers := []any{}
	var configured []string
	for _, peer := range p.relay.TURN.AllowPeers {
		if own, ok := strings.CutPrefix(peer, selfPrefix); ok {
			configured = append(configured, own)
		} else {
			peers = append(peers, peer)
		}
	}
	if len(ports) > 0 {
		configured = slices.DeleteFunc(slices.Clone(ports), func(s string) bool { return s == "none" })
		for _, own := range configured {
			peers = append(peers, selfPrefix+own)
		}
		p.setValue("turn.allow_peers", peers)
	}
	if len(configured) > 0 {
		p.report("Peers", "clients can reach UDP %s of this machine; --media-ports changes that", strings.Join(configured, ", "))
	} else {
		p.report("Peers", "if a media server runs on this machine, name its UDP ports with --media-ports")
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
