// Package sfu benchmarks the media node: audio and video are forwarded to many receivers over real
// ICE, DTLS and SRTP on one machine.
//
// It guarantees that:
//   - the server's cost is read from the server's process alone;
//   - every receiver accounts for every sequence number, with retransmissions counted separately;
//   - every target server is loaded through the same sockets in the same way;
//   - nothing is left running when Run returns.
//
// Receivers read the cleartext headers and decrypt one packet in fifty, so that the load generator
// is not the bottleneck. Browser encoders are not simulated: all packets of a frame have the same
// size. They are paced over half the frame interval, unless the scenario or -burst says otherwise.
package sfu

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/sotto-edge/sotto/bench/internal/runner"
	"github.com/sotto-edge/sotto/bench/internal/terminal"
)

// Command is `sotto bench sfu`. Numbers that are negative are the scenario's.
type Command struct {
	Scenario     string        `enum:"fan,fan-4m,fan-8m,meeting,gallery,tcp,pairs,audio,rooms,simulcast,idle,storm,large,residence" default:"fan" help:"Load to apply: fan (1 to 50 at 1 Mbit/s), fan-4m (1 to 20, bursts), fan-8m (1 to 50, bursts), meeting (10 participants, all to all), gallery (10 meetings of 10 cameras at 200 kbit/s and 3 voices), tcp (the gallery over ICE-TCP), pairs (20 rooms of 2), audio (3 speakers to 60, no video), rooms (8 rooms of 4), simulcast (three layers over changing links), idle (100 participants without media), storm (60 joins in 6 s), large (1 to 500), residence (packet time in the server at half a core)."`
	Target       string        `enum:"sotto,mediasoup,plain-pion,bare-pion,janus" default:"sotto" help:"Server to measure: sotto; mediasoup, plain-pion or bare-pion (see --peer); or janus (from apt; requires root)."`
	Rooms        int           `default:"-1" placeholder:"N" help:"Number of rooms, each with the same load."`
	Publishers   int           `default:"-1" placeholder:"N" help:"Publishers per room."`
	Receivers    int           `default:"-1" placeholder:"N" help:"Receivers per room; each subscribes to all publishers."`
	VideoBitrate int           `default:"-1" placeholder:"N" help:"Video bitrate of each publisher in bit/s; 0 disables video."`
	FPS          int           `default:"30" help:"Video frames per second."`
	Audio        bool          `default:"true" negatable:"" help:"Also publish audio: 50 packets of 90 bytes per second."`
	Paced        bool          `help:"Pace the packets of a frame over half the frame interval, as browsers do. This is the default, except in fan-4m and fan-8m."`
	Burst        bool          `help:"Send the packets of a frame at once."`
	Veth         bool          `help:"Send media over a veth pair instead of loopback (requires root)."`
	Protected    bool          `help:"Use end-to-end encryption and a cluster with a hot standby (requires PostgreSQL). Frames are sent as bursts, and latency is not measured."`
	Unprivileged bool          `help:"If started by root, run the server as the user nobody, so that it sends through sockets."`
	Duration     time.Duration `default:"0s" placeholder:"D" help:"Measurement time after all participants have joined (default: 20s, or the scenario's)."`
	Warmup       time.Duration `default:"3s" help:"Time for which media flows before the measurement."`
	Joining      int           `default:"-1" placeholder:"N" help:"Concurrent joins (default: 4, or the scenario's)."`
	Over         time.Duration `default:"-1s" placeholder:"D" help:"Spread the receivers' joins evenly over this time, regardless of how long each takes; 0 joins them sequentially."`
	SRTP         string        `name:"srtp" enum:"gcm,cm" default:"gcm" help:"SRTP cipher: gcm (AES-128-GCM) or cm (AES-CM-SHA1)."`
	MaxLoss      float64       `default:"-1" help:"Fail if the packet loss ratio exceeds this value; a negative value disables the check."`
	runner.Flags
	Profile string `placeholder:"F.pprof" help:"Write a CPU profile of the server to this file, covering the measurement or the joins of the storm scenario."`
	Peer    string `type:"path" placeholder:"FILE" help:"Binary of the pion SFU to compare with, built with go build ./bench/peer (default: sotto-peer next to this program), or the script of mediasoup's signaling server (default: bench/mediasoup/server.ts)."`
	Workers int    `placeholder:"N" help:"Worker processes of mediasoup (default: one for every 20 000 forwarded packets a second, and at most one per core and per room)."`

	Ticket string `hidden:"" help:"Only publish, in a room that another process created, and take commands from standard input."`
}

// How many join at once and how long is measured, where nobody says.
const (
	defaultJoining  = 4
	defaultDuration = 20 * time.Second
)

// load resolves the scenario and the flags.
func (c *Command) load() (load, error) {
	l, ok := scenarios[c.Scenario]
	if !ok {
		return l, fmt.Errorf("unknown scenario %q", c.Scenario)
	}
	for _, n := range []struct {
		to   *int
		flag int
	}{{&l.rooms, c.Rooms}, {&l.publishers, c.Publishers}, {&l.receivers, c.Receivers}, {&l.bitrate, c.VideoBitrate}, {&l.joining, c.Joining}} {
		if n.flag >= 0 {
			*n.to = n.flag
		}
	}
	if c.Over >= 0 {
		l.over = c.Over
	}
	if l.joining == 0 && c.Joining < 0 {
		l.joining = defaultJoining
	}
	l.scenario, l.fps, l.audio, l.srtp = c.Scenario, c.FPS, c.Audio, c.SRTP
	if c.Paced && (c.Burst || c.Protected) {
		return l, errors.New("--paced cannot be combined with --burst or --protected")
	}
	if l.tcp && (c.Protected || c.Target != "sotto" && c.Target != "mediasoup") {
		return l, errors.New("--scenario tcp requires --target sotto or mediasoup, and cannot be combined with --protected")
	}
	if c.Protected && c.Target != "sotto" {
		return l, errors.New("--protected requires --target sotto")
	}
	if c.Unprivileged && (c.Target != "sotto" || c.Protected || c.Profile != "") {
		return l, errors.New("--unprivileged requires --target sotto, and cannot be combined with --protected or --profile")
	}
	if c.Workers < 0 || c.Workers > max(0, l.rooms) || c.Workers > 0 && c.Target != "mediasoup" {
		return l, errors.New("--workers requires --target mediasoup, and must be between 1 and the number of rooms")
	}
	l.paced, l.veth, l.protected = c.Paced || !(l.burst || c.Burst || c.Protected), c.Veth, c.Protected
	l.duration, l.warmup = cmp.Or(c.Duration, l.duration, defaultDuration), c.Warmup
	return l, l.validate()
}

// Validate implements what kong asks for.
func (c *Command) Validate() error {
	_, err := c.load()
	return err
}

// findBinary returns the program of the target server.
func (c *Command) findBinary() (string, error) {
	switch {
	case c.Target == "mediasoup":
		return c.Peer, nil
	case c.Target != "plain-pion" && c.Target != "bare-pion":
		return c.Server, nil
	case c.Peer != "":
		return c.Peer, nil
	}
	self, err := os.Executable()
	if err != nil {
		return "", fmt.Errorf("bench: find this program: %w", err)
	}
	return filepath.Join(filepath.Dir(self), "sotto-peer"), nil
}

// Run measures and prints the result.
func (c *Command) Run(t terminal.Terminal) error {
	if done, err := c.elsewhere(); done || err != nil {
		return err
	}
	l, err := c.load()
	if err != nil {
		return fmt.Errorf("bench: %w", err)
	}
	if c.Ticket != "" {
		ctx, stop := runner.WatchSignals()
		defer stop()
		return publishApart(ctx, l, c.Ticket, os.Stdin, t.Out)
	}
	var r *Result
	err = runner.Run(t, c.Flags, func(ctx context.Context, env runner.Env) (*Result, error) {
		c.Server = env.Server
		binary, err := c.findBinary()
		if err != nil {
			return nil, err
		}
		r, err = measure(ctx, l, subject{name: c.Target, binary: binary, profile: c.Profile, unprivileged: c.Unprivileged, workers: c.Workers, command: c}, env.Progress)
		return r, err
	})
	if err != nil {
		return err
	}
	if c.MaxLoss >= 0 && r.LossRatio > c.MaxLoss {
		return fmt.Errorf("bench: packet loss ratio %g exceeds the limit of %g", r.LossRatio, c.MaxLoss)
	}
	return nil
}

// subject is the server to measure.
type subject struct {
	name, binary, profile string
	unprivileged          bool
	workers               int      // of mediasoup; 0: as many as the load needs
	command               *Command // for processes of its own that the bench starts
}
