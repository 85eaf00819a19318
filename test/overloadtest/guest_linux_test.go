package overloadtest

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/coder/websocket"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/probe"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// The node takes its budgets from GOMEMLIMIT, which does not keep it from holding more.
const nodeMemory, maxGuestPeak = "GOMEMLIMIT=512MiB", 320 << 20

// smallWindows connects with a receive buffer that fills at once.
var smallWindows = &http.Client{Transport: &http.Transport{
	TLSClientConfig: appliancelab.InsecureTLS(),
	DialContext: (&net.Dialer{Control: func(_, _ string, raw syscall.RawConn) error {
		return raw.Control(func(fd uintptr) { _ = syscall.SetsockoptInt(int(fd), syscall.SOL_SOCKET, syscall.SO_RCVBUF, 16<<10) })
	}}).DialContext,
}}

// rawGuest is a signaling connection that reads only when it is told to.
type rawGuest struct {
	t      *testing.T
	conn   *websocket.Conn
	lastID int64
	joined *wire.JoinOK
}

func (n *limitedNode) dialGuest() *rawGuest {
	conn, _, err := websocket.Dial(must.Context(n.t), n.url+"/ws", &websocket.DialOptions{HTTPClient: smallWindows, Subprotocols: []string{wire.Subprotocol}})
	must.Succeed(n.t, err)
	n.t.Cleanup(func() { _ = conn.CloseNow() })
	conn.SetReadLimit(8 << 20)
	return &rawGuest{t: n.t, conn: conn}
}

func (n *limitedNode) joinGuest(room string) *rawGuest {
	response := must.Get(smallWindows.Post(n.url+"/api/v1/meetings/"+room+"/token", "application/json", strings.NewReader("{}")))(n.t)
	defer response.Body.Close()
	var token wire.TokenReply
	must.Succeed(n.t, json.NewDecoder(response.Body).Decode(&token))
	g := n.dialGuest()
	g.joined = g.ask(&wire.Join{Version: wire.Version, Token: token.Token, Name: "Guest"}).(*wire.JoinOK)
	return g
}

// send ignores errors, because the node may have closed the connection.
func (g *rawGuest) send(r wire.Request) {
	g.lastID++
	_ = g.conn.Write(must.Context(g.t), websocket.MessageText, must.Get(wire.EncodeRequest(g.lastID, r))(g.t))
}

func (g *rawGuest) readFrame() wire.ServerFrame {
	_, frame, err := g.conn.Read(must.Context(g.t))
	must.Succeed(g.t, err)
	return must.Get(wire.DecodeServer(frame))(g.t)
}

func (g *rawGuest) ask(r wire.Request) wire.Reply {
	g.t.Helper()
	for g.send(r); ; {
		f := g.readFrame()
		if failure, ok := f.Reply.(*wire.Failure); ok {
			g.t.Fatalf("%s: %v", r.Kind(), &failure.Error)
		}
		if f.Re == g.lastID {
			return f.Reply
		}
	}
}

// fillChat sends messages that grow sixfold in JSON, from guests who then leave.
func (n *limitedNode) fillChat(room string, guests int) {
	for range guests {
		g := n.joinGuest(room)
		for range 20 {
			g.ask(&wire.Chat{Text: strings.Repeat("<", wire.MaxChatBytes)})
		}
		g.ask(&wire.Leave{})
	}
}

// deafConn loses the DTLS application data that it receives while a flag is set.
type deafConn struct {
	net.PacketConn
	deaf *atomic.Bool
}

func (c deafConn) ReadFrom(b []byte) (int, net.Addr, error) {
	const applicationData = 23
	for {
		if n, from, err := c.PacketConn.ReadFrom(b); err != nil || b[0] != applicationData || !c.deaf.Load() {
			return n, from, err
		}
	}
}

func replayWithoutReading(n *limitedNode, room string) {
	first := n.joinGuest(room)
	_ = first.conn.CloseNow()
	n.fillChat(room, 16)
	for range 200 {
		n.dialGuest().ask(&wire.Resume{Version: wire.Version, Session: first.joined.Session, ResumeToken: first.joined.ResumeToken})
	}
}

func requestWithoutReading(n *limitedNode, room string) {
	n.joinGuest(room) // keeps the meeting
	n.fillChat(room, 7)
	var guests []*rawGuest
	for range 98 {
		guests = append(guests, n.joinGuest(room))
	}
	for range 4 {
		for _, g := range guests {
			g.send(&wire.History{})
		}
		time.Sleep(time.Second)
	}
}

func receiveWithoutAcknowledging(n *limitedNode, room string) {
	const receivers, senders = 40, 3
	var deaf atomic.Bool
	for range receivers {
		conn := must.Get(net.ListenPacket("udp4", "127.0.0.1:0"))(n.t)
		n.t.Cleanup(func() { _ = conn.Close() })
		must.Get(n.join(room, probe.Config{NoAudio: true, NoVideo: true, Client: client.Config{Data: true, Conn: deafConn{conn, &deaf}}}))(n.t)
	}
	var channels []*client.DataChannel
	for range senders {
		p := must.Get(n.join(room, probe.Config{NoAudio: true, NoVideo: true, Client: client.Config{Data: true}}))(n.t)
		for i := range 30 {
			channels = append(channels, must.Get(p.OpenData(must.Context(n.t), fmt.Sprint(i), client.DataOptions{}))(n.t))
		}
	}
	must.WaitFor(n.t, "all associations", func() bool { return n.readMetric("sotto_sfu_data_members") == receivers+senders })
	deaf.Store(true)
	for round := 1; round <= 5; round++ { // each fits into SCTP's window
		for _, c := range channels {
			must.Succeed(n.t, c.Send(make([]byte, 30_000)))
		}
		must.WaitFor(n.t, "the messages", func() bool { return n.readMetric("sotto_sfu_data_messages_in_total") == float64(round*len(channels)) })
	}
}

func (n *limitedNode) readPeakMemory() (bytes int) {
	_, rest, _ := strings.Cut(string(must.Get(os.ReadFile(fmt.Sprintf("/proc/%d/status", n.PID())))(n.t)), "VmHWM:")
	must.Get(fmt.Sscan(rest, &bytes))(n.t)
	return bytes << 10
}

// The holder of one link makes the node hold as much as it can, while another meeting goes on.
func TestGuestCannotExhaustMemory(t *testing.T) {
	suite.SkipIfShort(t)
	for name, misbehave := range map[string]func(*limitedNode, string){
		"replays": replayWithoutReading, "replies": requestWithoutReading, "data": receiveWithoutAcknowledging,
	} {
		t.Run(name, func(t *testing.T) {
			node := lab.Start(t, lab.Config{Env: []string{nodeMemory}}).Nodes[0]
			n := &limitedNode{Node: node, t: t, url: "https://" + node.HTTPS().String()}
			other := n.createRoom()
			ann, ben := must.Get(n.join(other, probe.Config{NoVideo: true}))(t), must.Get(n.join(other, probe.Config{NoVideo: true}))(t)

			misbehave(n, n.createRoom())

			newcomer := must.Get(n.join(other, probe.Config{NoVideo: true}))(t)
			for _, p := range []*probe.Participant{ann, ben, newcomer} {
				awaitMedia(t, p, time.Now())
			}
			peak := n.readPeakMemory()
			if t.Logf("the node has held %d MiB", peak>>20); peak > maxGuestPeak {
				t.Errorf("want at most %d MiB", maxGuestPeak>>20)
			}
		})
	}
}
