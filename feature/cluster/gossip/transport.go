package gossip

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"
)

const (
	streamProtocol = "gossip"
	maxDatagram    = 2048 // memberlist sends at most 1400 bytes
	// encryptionVersion is memberlist's AES-GCM without padding.
	encryptionVersion = 1
)

// transport carries memberlist's datagrams over the UDP port and its streams over links.
type transport struct {
	m        *Members
	header   []byte // of every valid datagram
	listener net.Listener
	packets  chan *memberlist.Packet
	streams  chan net.Conn
	ctx      context.Context
	cancel   context.CancelFunc
	wg       sync.WaitGroup
}

func startTransport(m *Members, label string) (*transport, error) {
	header, err := memberlist.AddLabelHeaderToPacket([]byte{encryptionVersion}, label)
	if err != nil {
		return nil, err
	}
	t := &transport{
		m: m, header: header, listener: m.cfg.Links.Listen(streamProtocol),
		packets: make(chan *memberlist.Packet), streams: make(chan net.Conn),
	}
	t.ctx, t.cancel = context.WithCancel(context.Background())
	m.cfg.Socket.SetReadDeadline(time.Time{})
	t.wg.Go(t.readDatagrams)
	t.wg.Go(t.acceptStreams)
	return t, nil
}

func (t *transport) readDatagrams() {
	buf := make([]byte, maxDatagram)
	for {
		n, from, err := t.m.cfg.Socket.ReadFromUDP(buf)
		switch {
		case t.ctx.Err() != nil || errors.Is(err, net.ErrClosed):
			return
		case err != nil:
		case !bytes.HasPrefix(buf[:n], t.header):
			// memberlist does not authenticate the version byte, and can panic on the padding of
			// a datagram whose version was changed to 0.
			t.m.dropMalformed(fmt.Sprintf("datagram from %s is not gossip of this cluster", from))
		default:
			t.m.news.record()
			select {
			case t.packets <- &memberlist.Packet{Buf: bytes.Clone(buf[:n]), From: from, Timestamp: time.Now()}:
			case <-t.ctx.Done():
			}
		}
	}
}

func (t *transport) acceptStreams() {
	for {
		c, err := t.listener.Accept()
		if err != nil {
			return
		}
		select {
		case t.streams <- c:
		case <-t.ctx.Done():
			c.Close()
		}
	}
}

// FinalAdvertiseAddr implements memberlist.Transport.
func (t *transport) FinalAdvertiseAddr(string, int) (net.IP, int, error) {
	addr := t.m.cfg.Self.Link
	return addr.Addr().AsSlice(), int(addr.Port()), nil
}

// WriteTo implements memberlist.Transport.
func (t *transport) WriteTo(b []byte, addr string) (time.Time, error) {
	return t.WriteToAddress(b, memberlist.Address{Addr: addr})
}

// WriteToAddress implements memberlist.NodeAwareTransport. A datagram that cannot be sent counts as
// lost: memberlist would abandon the probe, and never suspect a node to which there is no route.
func (t *transport) WriteToAddress(b []byte, addr memberlist.Address) (time.Time, error) {
	to, err := netip.ParseAddrPort(addr.Addr)
	if err == nil && t.ctx.Err() == nil {
		t.m.news.record()
		_, _ = t.m.cfg.Socket.WriteToUDPAddrPort(b, to)
	}
	return time.Now(), err
}

// DialTimeout implements memberlist.Transport.
func (t *transport) DialTimeout(addr string, timeout time.Duration) (net.Conn, error) {
	return t.DialAddressTimeout(memberlist.Address{Addr: addr}, timeout)
}

// DialAddressTimeout implements memberlist.NodeAwareTransport.
func (t *transport) DialAddressTimeout(addr memberlist.Address, timeout time.Duration) (net.Conn, error) {
	to, err := netip.ParseAddrPort(addr.Addr)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(t.ctx, timeout)
	defer cancel()
	c, err := t.m.cfg.Links.DialAddr(ctx, to, "", streamProtocol)
	if err != nil {
		return nil, err
	}
	return c, nil
}

// PacketCh implements memberlist.Transport.
func (t *transport) PacketCh() <-chan *memberlist.Packet { return t.packets }

// StreamCh implements memberlist.Transport.
func (t *transport) StreamCh() <-chan net.Conn { return t.streams }

// Shutdown implements memberlist.Transport. It leaves the UDP port open.
func (t *transport) Shutdown() error {
	t.cancel()
	t.m.cfg.Socket.SetReadDeadline(time.Unix(1, 0))
	t.listener.Close()
	t.wg.Wait()
	return nil
}
