package faults

import (
	"errors"
	"net"
	"net/netip"

	"golang.org/x/net/bpf"
	"golang.org/x/net/ipv4"
)

// A sink is the socket of a client that is not measured. The kernel can discard its media, which
// costs the client several times what it costs the server. ICE and DTLS always pass.
type sink struct{ *net.UDPConn }

func openSink(host netip.Addr) (sink, error) {
	conn, err := net.ListenUDP("udp", net.UDPAddrFromAddrPort(netip.AddrPortFrom(host, 0)))
	return sink{conn}, err
}

// discardMedia turns the discarding of RTP and RTCP on or off.
func (s sink) discardMedia(on bool) error {
	const udpHeaderSize, firstRTPByte = 8, 128 // RFC 7983 §7
	program := []bpf.Instruction{
		bpf.LoadAbsolute{Off: udpHeaderSize, Size: 1},
		bpf.JumpIf{Cond: bpf.JumpLessThan, Val: firstRTPByte, SkipTrue: 1},
		bpf.RetConstant{Val: 0},
		bpf.RetConstant{Val: 1 << 16},
	}
	if !on {
		program = program[len(program)-1:]
	}
	filter, err := bpf.Assemble(program)
	return errors.Join(err, ipv4.NewPacketConn(s.UDPConn).SetBPF(filter))
}
