package turn

import (
	"net/netip"
	"slices"

	"github.com/sotto-edge/sotto/internal/net/tunnel"
)

// isNodeMedia reports whether a is the media port of another node.
func (t *topology) isNodeMedia(a netip.AddrPort) bool {
	return slices.ContainsFunc(t.nodes, func(n Node) bool { return slices.Contains(n.Media, a) })
}

// hasNodeMediaAt reports whether another node has a media port at an address.
func (t *topology) hasNodeMediaAt(a netip.Addr) bool {
	return slices.ContainsFunc(t.nodes, func(n Node) bool {
		return slices.ContainsFunc(n.Media, func(m netip.AddrPort) bool { return m.Addr() == a })
	})
}

// classifyMedia reports whether a datagram from the media port of another node is video. It learns
// the audio payload types from the responses to the client's connectivity checks.
func (r *relayed) classifyMedia(b []byte) (isVideo bool) {
	if types, ok := tunnel.ParseAudioTypes(b); ok {
		r.audioTypes.Store(new(types))
	}
	types := r.audioTypes.Load()
	return types != nil && types.IsVideo(b)
}
