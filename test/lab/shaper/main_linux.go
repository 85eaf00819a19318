// Command shaper joins two TUN devices by an access link, so that media, signaling and TCP flows share it.
//
//	shaper NEAR FAR
//
// Each line of input is a JSON object whose optional members Down and Up are an accesslink.Profile. The
// response is a line with the bytes of UDP that were offered and dropped towards FAR since the previous one.
// The command ends with its input.
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/test/lab/accesslink"
)

const (
	mtu         = 1500
	maxInFlight = 1 << 14
)

var started = time.Now()

func readClock() float64 { return float64(time.Since(started)) / float64(time.Millisecond) }

type counters struct{ Offered, Dropped int }

type direction struct {
	mu       sync.Mutex
	link     accesslink.Link
	counters counters
}

// update applies a profile unless it is nil, and returns and resets the counters.
func (d *direction) update(p *accesslink.Profile) (c counters) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if p != nil {
		d.link.SetProfile(*p, readClock())
	}
	c, d.counters = d.counters, counters{}
	return c
}

func (d *direction) admit(packet []byte) (arrival float64, ok bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	arrival, ok = d.link.Admit(len(packet), readClock())
	if len(packet) > 9 && packet[9] == unix.IPPROTO_UDP {
		if d.counters.Offered += len(packet); !ok {
			d.counters.Dropped += len(packet)
		}
	}
	return arrival, ok
}

func startDirection(from, to *os.File) *direction {
	type delivery struct {
		at     float64
		packet []byte
	}
	d, inFlight := new(direction), make(chan delivery, maxInFlight)
	d.update(&accesslink.Profile{})
	go func() { // ends with the process
		for x := range inFlight {
			time.Sleep(time.Duration((x.at - readClock()) * float64(time.Millisecond)))
			_, _ = to.Write(x.packet) // a device that is down loses it
		}
	}()
	go func() {
		defer close(inFlight)
		for {
			packet := make([]byte, mtu)
			n, err := from.Read(packet)
			if err != nil {
				return
			}
			if at, ok := d.admit(packet[:n]); ok {
				inFlight <- delivery{at, packet[:n]}
			}
		}
	}()
	return d
}

func createDevice(name string) (*os.File, error) {
	request, err := unix.NewIfreq(name)
	if err != nil {
		return nil, err
	}
	request.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)
	fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err == nil {
		err = unix.IoctlIfreq(fd, unix.TUNSETIFF, request)
	}
	if err != nil {
		return nil, fmt.Errorf("create %s: %w", name, err)
	}
	return os.NewFile(uintptr(fd), name), nil
}

func run(args []string) error {
	if len(args) != 2 {
		return errors.New("usage: shaper NEAR FAR")
	}
	near, nearErr := createDevice(args[0])
	far, farErr := createDevice(args[1])
	if err := errors.Join(nearErr, farErr); err != nil {
		return err
	}
	down, up := startDirection(near, far), startDirection(far, near)
	in := json.NewDecoder(os.Stdin)
	in.DisallowUnknownFields()
	for {
		var profiles struct{ Down, Up *accesslink.Profile }
		if err := in.Decode(&profiles); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		up.update(profiles.Up)
		if err := json.NewEncoder(os.Stdout).Encode(down.update(profiles.Down)); err != nil {
			return err
		}
	}
}

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "shaper:", err)
		os.Exit(1)
	}
}
