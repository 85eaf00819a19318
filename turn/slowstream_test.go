package turn_test

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"net/netip"
	"runtime/debug"
	"slices"
	"testing"
	"time"

	"github.com/pion/stun/v4"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/net/tunnel"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/turn"
)

// dialStream returns a client over TCP with a small receive buffer, an allocation, and a channel or
// only a permission for a peer.
func dialStream(t *testing.T, s *service, to netip.AddrPort, bindsChannel bool) (c *client, relayed netip.AddrPort) {
	conn := must.Get(net.DialTCP("tcp", nil, net.TCPAddrFromAddrPort(s.tcp)))(t)
	t.Cleanup(func() { _ = conn.Close() })
	must.Succeed(t, conn.SetReadBuffer(32<<10))
	c = &client{t: t, conn: conn, name: name, key: stun.NewLongTermIntegrity(name, realm, password)}
	relayed = c.allocate()
	method, attributes := stun.MethodCreatePermission, []stun.Setter{peer(to)}
	if bindsChannel {
		method, attributes = stun.MethodChannelBind, append(attributes, attr(stun.AttrChannelNumber, 0x40, 0, 0, 0))
	}
	if _, code := c.ask(method, attributes...); code != 0 {
		t.Fatalf("%s: %d", method, code)
	}
	return c, relayed
}

// readPayload returns the peer's datagram in the next ChannelData message or Data indication of a stream.
func readPayload(conn net.Conn) ([]byte, error) {
	frame := make([]byte, 4)
	if _, err := io.ReadFull(conn, frame); err != nil {
		return nil, err
	}
	size, isChannelData := int(binary.BigEndian.Uint16(frame[2:])), frame[0] == 0x40
	rest := size + 16
	if isChannelData {
		rest = (size + 3) &^ 3
	}
	frame = append(frame, make([]byte, rest)...)
	if _, err := io.ReadFull(conn, frame[4:]); err != nil || isChannelData {
		return frame[4:][:size], err
	}
	m := &stun.Message{Raw: frame}
	if err := m.Decode(); err != nil {
		return nil, err
	}
	return m.Get(stun.AttrData)
}

func buildRTP(payloadType uint8, size int) []byte {
	return append(rtp.AppendHeader(nil, false, payloadType, 1, 1, 1, false), make([]byte, size)...)
}

// A client stops reading. Video fills its queue, and audio, RTCP and a consent check follow.
func TestSlowStreamDropsOnlyVideo(t *testing.T) {
	for _, c := range []struct {
		source       string
		audio, video uint8
		statesTypes  bool
	}{
		{"this node", 96, 111, false},
		{"another node", 96, 111, true},
	} {
		for _, bindsChannel := range []bool{true, false} {
			t.Run(fmt.Sprintf("%s, channel %t", c.source, bindsChannel), func(t *testing.T) {
				s := serve(t, nil)
				socket := must.Get(net.ListenUDP("udp4", &net.UDPAddr{IP: loopback4.AsSlice()}))(t)
				defer socket.Close()
				media := socket.LocalAddr().(*net.UDPAddr).AddrPort()
				client, relayed := dialStream(t, s, media, bindsChannel)

				var types tunnel.AudioTypes
				types.Add(c.audio)
				var send func(b []byte)
				if c.source == "this node" {
					to := s.OpenTunnel(relayed, media, nil)
					send = func(b []byte) {
						to.Send(b, types.IsVideo(b))
						to.Flush()
					}
				} else {
					s.SetNodes([]turn.Node{{Media: []netip.AddrPort{media}}})
					sent := uint64(0)
					send = func(b []byte) {
						must.Get(socket.WriteToUDPAddrPort(b, relayed))(t)
						if sent++; sent%50 == 0 { // the relayed socket must not overflow
							must.WaitFor(t, "the relay", func() bool { return s.Allocations()[0].Down.Packets == sent })
						}
					}
				}
				setters := []stun.Setter{stun.TransactionID, stun.BindingSuccess}
				if c.statesTypes {
					setters = append(setters, attr(stun.AttrType(tunnel.AttrAudioTypes), types[:]...))
				}
				send(stun.MustBuild(setters...).Raw)
				audio, video := buildRTP(c.audio, 101), buildRTP(c.video, 1001)
				report, check := append([]byte{0x80, 200}, make([]byte, 26)...), stun.MustBuild(stun.TransactionID, stun.BindingRequest).Raw
				const videoPackets, audioPackets = 1000, 200
				for range videoPackets {
					send(video)
				}
				for range audioPackets {
					send(audio)
				}
				send(report)
				send(check)

				got := map[string]int{}
				must.Succeed(t, client.conn.SetReadDeadline(time.Now().Add(patience)))
				for got[string(check)] == 0 {
					b, err := readPayload(client.conn)
					if err != nil {
						t.Fatalf("after %d audio packets: %v", got[string(audio)], err)
					}
					got[string(b)]++
				}
				if n := got[string(video)]; got[string(audio)] != audioPackets || got[string(report)] != 1 || n == 0 || n > videoPackets/3 {
					t.Errorf("%d audio packets, %d reports and %d video packets arrived", got[string(audio)], got[string(report)], n)
				}
			})
		}
	}
}

func TestIndicationsJoinTheRound(t *testing.T) {
	s := serve(t, nil)
	media := netip.MustParseAddrPort("127.0.0.1:8443")
	client, relayed := dialStream(t, s, media, false)
	to, audio := s.OpenTunnel(relayed, media, nil), buildRTP(111, 101)
	to.Send(audio, false)
	must.Succeed(t, client.conn.SetReadDeadline(time.Now().Add(50*time.Millisecond)))
	if _, err := readPayload(client.conn); err == nil {
		t.Fatal("an indication was written before the end of the round")
	}
	to.Flush()
	must.Succeed(t, client.conn.SetReadDeadline(time.Now().Add(patience)))
	if got := must.Get(readPayload(client.conn))(t); !bytes.Equal(got, audio) {
		t.Errorf("got %x", got)
	}
	if info, _ := debug.ReadBuildInfo(); slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"}) {
		return // instrumented code allocates where the released code does not
	}
	if allocations := testing.AllocsPerRun(100, func() {
		to.Send(audio, false)
		to.Flush()
	}); allocations > 0 {
		t.Errorf("%v allocations for an indication", allocations)
	}
}
