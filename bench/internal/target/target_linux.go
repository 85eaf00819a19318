// Package target gives the load generator one interface to several media servers: Sotto through its
// signaling protocol, the pion SFU of bench/peer and mediasoup through HTTP, and Janus through the
// videoroom API over WebSocket. It works on Linux only.
//
// Each server runs in processes of its own, which ReadUsage measures. Every server is offered the
// same media over the same kind of socket. Stop returns after the process has exited.
package target

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"os/exec"
	"time"

	"github.com/pion/dtls/v3"
	"github.com/pion/rtp"
	"github.com/pion/webrtc/v4"

	"github.com/sotto-edge/sotto/bench/internal/sink"
	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/test/lab/netns"
)

// Names of the servers.
const (
	Sotto     = "sotto"
	PlainPion = "plain-pion" // pion/webrtc with its default interceptors, a socket for each connection
	BarePion  = "bare-pion"  // without interceptors, one socket
	Mediasoup = "mediasoup"  // behind bench/mediasoup
	Janus     = "janus"      // two event loops, ICE-lite
)

// Config says which server to start, and how.
type Config struct {
	Name    string
	Binary  string // of Sotto or bench/peer, or the script of bench/mediasoup; Janus is found by its name
	People  int    // in one room at most
	Profile string // file for a CPU profile of the server; empty: none can be taken
	// Address is where a server other than Janus receives media; the zero value is 127.0.0.1.
	Address netip.Addr
	// Cluster runs Sotto as a cluster, in which the measured node has hot standbys.
	Cluster bool
	// Unprivileged runs a single Sotto node without root.
	Unprivileged bool
	// TCP makes a single Sotto node or mediasoup accept ICE-TCP, at the address that it offers for UDP.
	TCP bool
	// Workers is the number of mediasoup's worker processes.
	Workers int
}

// Server is a media server, running.
type Server interface {
	// Open makes a room.
	Open(ctx context.Context) (Room, error)
	// Local is the address that its clients' sockets are on.
	Local() netip.Addr
	// PID is the main process.
	PID() int
	// Profile begins or ends the CPU profile.
	Profile() error
	// Gone is closed when the process has ended.
	Gone() <-chan struct{}
	// Log returns the end of what it has logged.
	Log() string
	// Stop ends it.
	Stop() error
}

// Room is where what one publishes reaches the others.
type Room interface {
	// Join takes a seat. Media that is published may be written at once; it is lost until the connection stands.
	Join(ctx context.Context, s SeatConfig) (Seat, error)
}

// SeatConfig says who joins, and with what.
type SeatConfig struct {
	Name    string
	Publish Media
	Profile dtls.SRTPProtectionProfile
	Open    func() (*sink.Sink, error) // makes a socket
	Opened  func(Packet)               // is handed each packet that was decrypted, by several goroutines
	Turns   *sink.Turns                // counts the join, if not nil
	E2EE    client.E2EELevel           // only Sotto supports it

	extendEngine func(*webrtc.MediaEngine) error // registers what only this server negotiates; may be nil
	probeType    uint8                           // see sink.Layout
}

// Media is what a seat publishes.
type Media struct{ Sound, Pictures, Simulcast bool }

// None says that nothing is published.
func (m Media) None() bool { return !m.Sound && !m.Pictures }

// Packet is one that pion has decrypted.
type Packet struct {
	*rtp.Packet
	Arrived  time.Time
	Repaired bool
}

// Seat is one participant.
type Seat interface {
	// Connected waits until what is published reaches the server.
	Connected(ctx context.Context) error
	// Sound and Pictures are what is published; nil: it is not.
	Sound() Outlet
	Pictures() Outlet
	// Receive asks for everything that others have published in the room so far, and returns how many streams that is.
	Receive(ctx context.Context) (streams int, err error)
	// Sending and Receiving are its sockets, which may be one; nil: there is none yet.
	Sending() *sink.Sink
	Receiving() *sink.Sink
	// WriteRTCP tells the server about what is received.
	WriteRTCP(b []byte) error
	// Close leaves. It closes the sockets.
	Close() error
}

// Outlet takes the packets of one published track.
type Outlet interface {
	WriteLayer(layer int, p *rtp.Packet) error
	KeyFrames() <-chan struct{}
}

// Start starts a server.
func Start(ctx context.Context, c Config) (Server, error) {
	c.Address = cmp.Or(c.Address, loopback)
	switch c.Name {
	case Sotto, "":
		if c.Cluster {
			return startCluster(ctx, c)
		}
		return startSotto(ctx, c)
	case PlainPion, BarePion:
		return startPion(ctx, c)
	case Mediasoup:
		return startMediasoup(ctx, c)
	case Janus:
		return startJanus(ctx, c)
	}
	return nil, fmt.Errorf("bench: unknown target %q", c.Name)
}

// Missing says what has to be installed or done before a server can be started; nil: nothing.
func Missing(name string) error {
	if name != Janus {
		return nil
	}
	if _, err := exec.LookPath("janus"); err != nil {
		return fmt.Errorf("bench: Janus is not installed (apt-get install janus): %w", err)
	}
	return netns.Possible()
}
