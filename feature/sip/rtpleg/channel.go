package rtpleg

import (
	"net/netip"
	"slices"
)

const (
	maxDatagramBytes = 2048
	// relatchTicks is how long the latched source must be silent before another may replace it.
	relatchTicks = ticksPerSecond
	// relatchPackets is how many packets in a row that other source must send, unless they are authentic.
	relatchPackets = 3
)

// datagram is one received UDP datagram.
type datagram struct {
	data      []byte
	source    netip.AddrPort
	arrivedNs int64 // Unix time, from the kernel
}

// channel is the RTP or the RTCP port of a leg, with its peer and its keys. It receives from one
// address at a time, within the hosts that signaling has named (RFC 7362 §5). Unless Config.NoLatching
// is set, it also sends there (RFC 4961).
type channel struct {
	socket *socket

	// signaled is the address in the SDP, and invalid if the SDP has no usable one.
	signaled    netip.AddrPort
	destination netip.AddrPort
	symmetric   bool // destination follows source
	suspended   bool // nothing may be sent

	source           netip.AddrPort // of valid packets; invalid until the first
	heardAt          tick           // last valid packet from source
	contender        netip.AddrPort // another address, which has sent the last contenderPackets
	contenderPackets int

	encrypted   bool
	srtp        *srtpSession // nil without encryption and during a DTLS handshake
	association *association
}

// setPeer releases the latch and sends to the signaled address. If that cannot be the peer's, as
// with a private address from a public host, it sends to the same port of the SIP peer. This also
// keeps a caller from directing RTP at the gateway's loopback or private networks.
func (c *channel) setPeer(signaled netip.AddrPort, cfg *Config) {
	host := signaled.Addr()
	c.signaled, c.destination, c.source, c.symmetric = signaled, signaled, netip.AddrPort{}, !cfg.NoLatching
	switch {
	case host == cfg.Peer:
	case host.Is4() != cfg.Peer.Is4(), !host.IsGlobalUnicast() && !(host.IsLoopback() && cfg.Peer.IsLoopback()):
		c.signaled, c.destination = netip.AddrPort{}, netip.AddrPortFrom(cfg.Peer, signaled.Port())
	case cfg.UntrustedSDP, isInternal(host) && !isInternal(cfg.Peer) && !cfg.isMediaNetwork(host):
		c.destination = netip.AddrPortFrom(cfg.Peer, signaled.Port())
	}
}

// sharedAddressSpace is that of carrier-grade NAT (RFC 6598).
var sharedAddressSpace = netip.MustParsePrefix("100.64.0.0/10")

func isInternal(host netip.Addr) bool {
	return host.IsPrivate() || host.IsLoopback() || sharedAddressSpace.Contains(host)
}

func (cfg *Config) isMediaNetwork(host netip.Addr) bool {
	return slices.ContainsFunc(cfg.MediaNetworks, func(p netip.Prefix) bool { return p.Contains(host) })
}

// acceptsSource reports whether a packet from source may be processed.
func (c *channel) acceptsSource(source netip.AddrPort, cfg *Config, now tick) bool {
	if source == c.source || source == c.signaled {
		return true
	}
	if c.source.IsValid() && now-c.heardAt < relatchTicks {
		return false
	}
	host := source.Addr()
	return host == c.signaled.Addr() || host == cfg.Peer || cfg.isMediaNetwork(host)
}

func (c *channel) latchSource(source netip.AddrPort, now tick) {
	if source != c.contender {
		c.contender, c.contenderPackets = source, 0
	}
	c.contenderPackets++
	if c.source.IsValid() && source != c.source && source != c.signaled && !c.encrypted && c.contenderPackets < relatchPackets {
		return
	}
	if c.source, c.heardAt = source, now; c.symmetric {
		c.destination = source
	}
}

// isOpen reports whether the channel has a destination to which it may send.
func (c *channel) isOpen() bool { return c.destination.IsValid() && !c.suspended }

// canSend reports whether the channel is open and, if it needs them, has keys.
func (c *channel) canSend() bool { return c.isOpen() && (!c.encrypted || c.srtp != nil) }

// sendPacket protects a packet in place and reports whether it was sent. canSend must be true.
func (c *channel) sendPacket(packet []byte, isRTCP bool) bool {
	return c.queuePacket(nil, packet, isRTCP)
}

// queuePacket is sendPacket through a batch.
func (c *channel) queuePacket(batch *sendBatch, packet []byte, isRTCP bool) bool {
	if c.encrypted {
		var err error
		if packet, err = c.srtp.protect(packet, isRTCP); err != nil {
			return false
		}
	}
	return batch.send(c.socket, packet, c.destination)
}

// dropKeys ends the channel's SRTP session and DTLS association.
func (c *channel) dropKeys() {
	if c.association != nil {
		c.association.cancel()
	}
	c.srtp, c.association = nil, nil
}
