package udp

import (
	"encoding/binary"
	"net/netip"
	"sync/atomic"
)

// The types in this file are shared with bpf/c/fanout.bpf.c.
const (
	fanOutMessages = 64
	fanOutArena    = 128 << 10
	fanOutMaxCopy  = 16 << 10
	portBuckets    = 256
)

// FanOutMemory is the memory that one shard shares with the fan-out programs. They run within the
// shard's system calls, so it needs no lock.
type FanOutMemory struct {
	samplePrefix      uint64
	sample            egress
	nextGroup, groups uint16
	_                 uint32
	first             [fanOutMessages]uint16
	messages          [fanOutMessages]outgoing
	arena             [fanOutArena + fanOutMaxCopy]byte // the excess is for the verifier
}

// The values of outgoing.sent.
const (
	messagePending = iota
	messageSent
	messageRefused // set by the shard
)

// skipRefused marks the message at which the program has stopped, searching from a group. It returns the
// group with which to continue.
func (m *FanOutMemory) skipRefused(group uint16) uint16 {
	for ; group < m.groups; group++ {
		for i := m.first[group]; i < fanOutMessages; i = m.messages[i].next {
			if message := &m.messages[i]; message.sent == messagePending {
				if message.sent, m.first[group] = messageRefused, message.next; message.next == fanOutMessages {
					group++
				}
				return group
			}
		}
	}
	return group
}

// FanOutHost is the memory that all shards share with the fan-out programs.
type FanOutHost struct {
	// Changes counts changes of the host's routes, neighbors and devices.
	Changes   atomic.Uint32
	MediaPort uint32
	tooBig    [portBuckets]atomic.Uint32
}

// outgoing is a message: one datagram, or one GSO batch.
type outgoing struct {
	egress          egress
	offset          uint32
	length, gsoSize uint16
	next, sent      uint16
}

// egress is the result of the network stack's work on a packet: its Ethernet, IP and UDP headers,
// its device, and the metadata by which queueing disciplines classify it.
type egress struct {
	headers [64]byte
	ifindex uint32
	// Only the programs read these, but they count in comparisons.
	Mark, Priority, Hash uint32
}

const (
	ethernetHeader = 14
	ipv4Header     = 20
	ipv6Header     = 40
	udpHeader      = 8

	protocolUDP      = 17
	protocolFragment = 44
	dontFragment     = 0x4000
)

func (e *egress) isIPv6() bool { return e.headers[ethernetHeader]>>4 == 6 }

// split returns the IP header, its two addresses, and the UDP header.
func (e *egress) split() (ip, addresses, udp []byte) {
	b := e.headers[ethernetHeader:]
	if e.isIPv6() {
		return b[:ipv6Header], b[8:ipv6Header], b[ipv6Header:]
	}
	return b[:ipv4Header], b[12:ipv4Header], b[ipv4Header:]
}

// classify returns InKernel if a sample can be the template for packets between two addresses.
func (e *egress) classify(from, to netip.AddrPort) Outcome {
	ip, addresses, udp := e.split()
	protocol, fragmentable := ip[9], binary.BigEndian.Uint16(ip[6:]) != dontFragment
	if e.isIPv6() {
		protocol, fragmentable = ip[6], ip[6] == protocolFragment
	}
	source, _ := netip.AddrFromSlice(addresses[:len(addresses)/2])
	destination, _ := netip.AddrFromSlice(addresses[len(addresses)/2:])
	switch {
	case e.ifindex == 0:
		return NoEthernet
	case fragmentable:
		return SmallMTU
	case protocol != protocolUDP:
		return NoEthernet
	case source != from.Addr().WithZone("") || binary.BigEndian.Uint16(udp) != from.Port(),
		destination != to.Addr().WithZone("") || binary.BigEndian.Uint16(udp[2:]) != to.Port():
		return Translated
	}
	return InKernel
}

// complete sets the lengths, the IPv4 identification and the checksums. The UDP checksum covers only
// the pseudo-header: the device or the kernel adds the rest (CHECKSUM_PARTIAL).
func (e *egress) complete(payload, id uint16) {
	ip, addresses, udp := e.split()
	length := udpHeader + payload
	binary.BigEndian.PutUint16(udp[4:], length)
	binary.BigEndian.PutUint16(udp[6:], sumWords(addresses, protocolUDP+uint64(length)))
	if e.isIPv6() {
		binary.BigEndian.PutUint16(ip[4:], length)
		return
	}
	binary.BigEndian.PutUint16(ip[2:], ipv4Header+length)
	binary.BigEndian.PutUint16(ip[4:], id)
	binary.BigEndian.PutUint16(ip[10:], 0)
	binary.BigEndian.PutUint16(ip[10:], ^sumWords(ip, 0))
}

// sumWords returns the one's complement sum (RFC 1071 §2) of b, whose length is a multiple of 4.
func sumWords(b []byte, sum uint64) uint16 {
	for ; len(b) >= 4; b = b[4:] {
		sum += uint64(binary.BigEndian.Uint32(b))
	}
	for sum > 0xffff {
		sum = sum>>16 + sum&0xffff
	}
	return uint16(sum)
}
