// Command members adds scripted participants to a meeting, for tests of the web client:
//
//	go run ./bench/members -url https://localhost:8443 -room ROOM Ada Bo Cy
//
// Each argument names a participant with a silent microphone. When all have joined, it prints
// "ready". It then reads one command per line and answers each with "ok" or an error:
//
//	speak N            only participant N (counted from 0) speaks; -1 silences all
//	flood N COUNT      participant N chats, reacts, raises a hand and renames, COUNT times each, as fast as the server allows
//	rename N NAME      renames participant N
//
// It exits at the end of its input.
package main

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pion/rtp"

	"github.com/sotto-edge/sotto/client"
	irtp "github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/signaling/wire"
)

func main() {
	ctx, stop := run.UntilSignal(context.Background())
	defer stop()
	if err := attend(ctx, os.Args[1:], os.Stdin, os.Stdout); err != nil {
		if !errors.Is(err, flag.ErrHelp) {
			fmt.Fprintln(os.Stderr, err)
		}
		os.Exit(1)
	}
}

// joining bounds how long one may take to come in.
const joining = time.Minute

func attend(ctx context.Context, args []string, in io.Reader, out io.Writer) (err error) {
	flags := flag.NewFlagSet("members", flag.ContinueOnError)
	url := flags.String("url", "https://localhost:8443", "the appliance")
	room := flags.String("room", "", "id of the meeting")
	if err := flags.Parse(args); err != nil {
		return fmt.Errorf("members: %w", err)
	}
	c := &company{}
	defer func() { err = errors.Join(err, c.leave()) }()
	for _, name := range flags.Args() {
		if err := c.join(ctx, *url, *room, name); err != nil {
			return fmt.Errorf("members: %q: %w", name, err)
		}
	}
	if _, err := fmt.Fprintln(out, "ready"); err != nil {
		return err
	}
	lines := bufio.NewScanner(in)
	for lines.Scan() {
		answer := "ok"
		if err := c.command(ctx, lines.Text()); err != nil {
			answer = err.Error()
		}
		if _, err := fmt.Fprintln(out, answer); err != nil {
			return err
		}
	}
	return lines.Err()
}

// company is everybody who was brought.
type company struct {
	members []*client.Client
	speaker atomic.Int64 // who speaks, from 1; 0: nobody
	talking sync.WaitGroup
}

func (c *company) join(ctx context.Context, url, room, name string) error {
	ctx, cancel := context.WithTimeout(ctx, joining)
	defer cancel()
	m, err := client.Join(ctx, client.Config{
		URL: url, Room: room, Name: name, Publish: []client.Publication{{Source: wire.Microphone}}, Plaintext: true,
		TLS: &tls.Config{InsecureSkipVerify: true}, // the server of a test has made its certificate itself
	})
	if err != nil {
		return err
	}
	c.members = append(c.members, m)
	number := int64(len(c.members))
	if err := m.Connected(ctx); err != nil {
		return err
	}
	c.talking.Go(func() { c.talk(m, number) })
	return nil
}

func (c *company) leave() error {
	errs := make([]error, 0, len(c.members))
	for _, m := range c.members {
		errs = append(errs, m.Close())
	}
	c.talking.Wait()
	return errors.Join(errs...)
}

// frame is how long one packet lasts; silence is what it holds, whatever its level says.
const frame = 20 * time.Millisecond

var silence = []byte{0xf8, 0xff, 0xfe}

// Levels of somebody who speaks, and of a room without a word, in -dBov (RFC 6464 §3).
const (
	speech = 20
	quiet  = 100
)

// talk sends what a microphone would, until the member is gone.
func (c *company) talk(m *client.Client, number int64) {
	track := m.Local(wire.Microphone)
	tick := time.NewTicker(frame)
	defer tick.Stop()
	p := rtp.Packet{Header: rtp.Header{Version: 2}, Payload: silence}
	for {
		select {
		case <-m.Done():
			return
		case <-tick.C:
		}
		speaks := c.speaker.Load() == number
		level := rtp.AudioLevelExtension{Level: quiet, Voice: speaks}
		if speaks {
			level.Level = speech
		}
		text, err := level.Marshal()
		if err == nil {
			err = p.SetExtension(track.ExtensionID(irtp.URIAudioLevel), text)
		}
		if err != nil {
			continue // the extension is not negotiated yet
		}
		p.SequenceNumber++
		p.Timestamp += uint32(frame / time.Microsecond * 48 / 1000) // of a clock of 48 kHz
		_ = track.WriteRTP(&p)                                      // who is gone is told by Done
	}
}

func (c *company) command(ctx context.Context, line string) error {
	verb, rest, _ := strings.Cut(line, " ")
	who, rest, _ := strings.Cut(rest, " ")
	n, err := strconv.Atoi(who)
	if err != nil || n < -1 || n >= len(c.members) || n < 0 && verb != "speak" {
		return fmt.Errorf("%q: there is no such member", line)
	}
	switch verb {
	case "speak":
		c.speaker.Store(int64(n) + 1)
		return nil
	case "rename":
		return c.members[n].Rename(ctx, rest)
	case "flood":
		count, err := strconv.Atoi(rest)
		if err != nil {
			return fmt.Errorf("%q: how often?", line)
		}
		return flood(ctx, c.members[n], count)
	}
	return fmt.Errorf("%q: unknown command", line)
}

// flood does what everybody hears of, again and again. What the server refuses for its number is what a flood is for.
func flood(ctx context.Context, m *client.Client, count int) error {
	name := func(i int) string { return "Flood " + strconv.Itoa(i) }
	for i := range count {
		_, said := m.Chat(ctx, strings.Repeat("flood ", 300)+strconv.Itoa(i))
		for _, err := range []error{said, m.React(ctx, "🎉"), m.RaiseHand(ctx, i%2 == 0), m.Rename(ctx, name(i))} {
			if err != nil && !errors.Is(err, &wire.Error{Code: wire.RateLimited}) {
				return err
			}
		}
	}
	return nil
}
