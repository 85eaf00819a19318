package relay_test

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/internal/net/tunnel"
	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/turn/relay"
)

// shared is a port at all addresses, of which local is the one that is spoken to.
type shared struct {
	*net.UDPConn
	local netip.Addr
}

func (s shared) Read(b []byte) (int, udp.Path, error) {
	n, from, err := s.ReadFromUDPAddrPort(b)
	return n, udp.Path{Remote: netip.AddrPortFrom(from.Addr().Unmap(), from.Port()), Local: s.local}, err
}

func (s shared) Write(b []byte, to udp.Path) error {
	if to.Local != s.local {
		return fmt.Errorf("from %s", to.Local)
	}
	_, err := s.WriteToUDPAddrPort(b, to.Remote)
	return err
}

func (shared) SetChannelHandler(tunnel.ChannelHandler) {}

func (s shared) LocalAddr() netip.AddrPort { return addr(s.UDPConn) }

// Flows of clients that speak to a port of somebody else's are relayed; all else that comes there is the server's.
func TestBatchShares(t *testing.T) {
	for name, f := range families {
		t.Run(name, func(t *testing.T) {
			e := batch(t, 2)
			c, err := net.ListenUDP("udp", nil)
			if err != nil {
				t.Fatal(err)
			}
			port, err := e.Share(shared{c, f[0]})
			if err != nil {
				t.Fatal(err)
			}
			relayed, err := e.ListenPeers(netip.AddrPortFrom(f[1], 0))
			if err != nil {
				t.Fatal(err)
			}
			client, peer := open(t, f[0]), open(t, f[1])
			at := netip.AddrPortFrom(f[0], port.LocalAddr().Port())
			flow := relay.Flow{Client: addr(client), Server: at, Relayed: addr(relayed), Peer: addr(peer), Channel: 0x4001}
			if err := e.Add(flow); err != nil {
				t.Fatal(err)
			}
			left := make(chan []byte)
			go func() {
				b := make([]byte, 2048)
				for {
					n, from, err := port.Read(b)
					if err != nil {
						if !errors.Is(err, net.ErrClosed) {
							t.Error(err)
						}
						close(left)
						return
					}
					if from != (udp.Path{Remote: flow.Client, Local: f[0]}) {
						t.Errorf("from %+v", from)
					}
					left <- bytes.Clone(b[:n])
				}
			}()
			var want relay.Counters
			for _, sizes := range [][]int{{0}, {1}, {1200}, slices.Repeat([]int{700}, 20)} {
				for _, n := range sizes {
					write(t, client, append(channelData(flow.Channel, make([]byte, n)), make([]byte, n%2)...), at) // some padded
					write(t, peer, make([]byte, n), flow.Relayed)
					want.Packets, want.Bytes = want.Packets+1, want.Bytes+uint64(n)
				}
				for _, n := range sizes {
					expect(t, peer, make([]byte, n), flow.Relayed)
					expect(t, client, channelData(flow.Channel, make([]byte, n)), at)
				}
			}
			if up, down, ok := e.Count(flow); !ok || up != want || down != want {
				t.Errorf("%+v up, %+v down, %t; want %+v", up, down, ok, want)
			}
			frame := channelData(flow.Channel, []byte("xyz"))
			for _, b := range [][]byte{{0, 1, 0, 0}, channelData(0x4002, nil), frame[:6], {}} {
				write(t, client, b, at)
				if got := <-left; !bytes.Equal(got, b) {
					t.Errorf("%x is left, want %x", got, b)
				}
			}
			if err := port.Write([]byte("answer"), udp.Path{Remote: flow.Client, Local: f[0]}); err != nil {
				t.Error(err)
			}
			expect(t, client, []byte("answer"), at)
			e.Remove(flow)
			write(t, client, frame, at)
			if got := <-left; !bytes.Equal(got, frame) {
				t.Errorf("%x is left", got)
			}
			if err := port.Close(); err != nil {
				t.Error(err)
			}
			<-left
			if err := e.Add(flow); !errors.Is(err, relay.ErrUnsupported) {
				t.Errorf("a flow of a port that is closed: %v", err)
			}
		})
	}
}
