//go:build since812db1cf

package main

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/signaling/wire"
)

func init() { actions["attend"], actions["record"] = attend, recordMeeting }

const frameInterval = 20 * time.Millisecond

// joinEncrypted joins a meeting, and publishes encrypted audio and video until the process exits.
func joinEncrypted(ctx context.Context, cfg client.Config) *client.Client {
	cfg.TLS, cfg.E2EE, cfg.AutoSubscribe = insecure, client.E2EEPreferred, true
	cfg.Publish = []client.Publication{{Source: wire.Microphone}, {Source: wire.Camera}}
	c := must(client.Join(ctx, cfg))
	check(c.Connected(ctx))
	check(client.EncryptionOf(c).Wait(ctx))
	go func() {
		for range time.Tick(frameInterval) {
			for source, frame := range frames {
				_ = c.Local(source).WriteFrame(frame, frameInterval) // a failure shows at the receiver
			}
		}
	}()
	return c
}

// recordMeeting records a second of an encrypted meeting through the connector.
func recordMeeting(ctx context.Context, url string, _ []string) {
	meeting := must(client.OpenMeeting(ctx, url, insecure, ""))
	host := joinEncrypted(ctx, client.Config{URL: url, Room: meeting.Room, HostToken: meeting.HostToken, Name: "host"})
	check(host.StartRecording(ctx))
	retry(func() error {
		if !host.Recording().Active || !slices.ContainsFunc(client.EncryptionOf(host).Status().Members, func(m client.GroupMember) bool { return m.Connector != "" }) {
			return errors.New("the recorder has not joined")
		}
		return nil
	})
	<-time.After(time.Second)
	check(host.StopRecording(ctx))
	check(host.Leave(ctx))
}

// attendee counts what a participant receives.
type attendee struct {
	mu     sync.Mutex
	frames map[string]int // by track, since the last question
	chat   []string       // since the last answer
}

// attend stays in an encrypted meeting until its input ends. Its arguments are the room and a name.
// Each line of input is a number of participants. The client then sends its name to the chat, waits
// for new audio and video of all others, and prints its state. It exits on an alarm, and on a frame
// that is not encrypted or has changed.
func attend(ctx context.Context, url string, args []string) {
	c := joinEncrypted(ctx, client.Config{URL: url, Room: args[0], Name: args[1]})
	a := &attendee{frames: map[string]int{}}
	go a.readEvents(c)
	go func() {
		for stream := range c.Streams() {
			go a.readFrames(ctx, stream)
		}
	}()
	for input := bufio.NewScanner(os.Stdin); watchdog.Stop() && input.Scan(); {
		watchdog.Reset(timeout)
		participants := must(strconv.Atoi(input.Text()))
		must(c.Chat(ctx, args[1]))
		a.mu.Lock()
		clear(a.frames)
		a.mu.Unlock()
		retry(func() error { return a.checkFrames((participants - 1) * len(frames)) })
		status := client.EncryptionOf(c).Status()
		a.mu.Lock()
		printRecord(map[string]any{"SecurityCode": status.SecurityCode, "Members": len(status.Members), "Participant": c.Participant(), "Chat": a.chat})
		a.chat = nil
		a.mu.Unlock()
	}
	check(c.Leave(ctx))
}

func (a *attendee) readEvents(c *client.Client) {
	for event := range c.Events() {
		switch event := event.(type) {
		case *client.Alarm:
			log.Fatalf("alarm: %+v", event)
		case *wire.ChatLine:
			a.mu.Lock()
			a.chat = append(a.chat, event.Text)
			a.mu.Unlock()
		}
	}
}

func (a *attendee) readFrames(ctx context.Context, stream *client.Stream) {
	for {
		frame, err := stream.ReadFrame(ctx)
		if err != nil {
			return
		}
		if !frame.Encrypted || !bytes.Equal(frame.Data, frames[frame.Source]) {
			log.Fatalf("received the frame %+v", frame)
		}
		a.mu.Lock()
		a.frames[frame.Participant+" "+string(frame.Source)]++
		a.mu.Unlock()
	}
}

func (a *attendee) checkFrames(tracks int) error {
	const enough = 25 // more than can have been in flight
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, count := range a.frames {
		if count >= enough {
			tracks--
		}
	}
	if tracks > 0 {
		return fmt.Errorf("%d tracks are missing: %v", tracks, a.frames)
	}
	return nil
}
