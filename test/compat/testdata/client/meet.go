package main

import (
	"bytes"
	"context"
	"log"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// frames are an Opus frame and the start of a 320x180 VP8 key frame.
var frames = map[wire.Source][]byte{
	wire.Microphone: {0xf8, 0xff, 0xfe},
	wire.Camera:     append([]byte{0x10, 0x02, 0x00, 0x9d, 0x01, 0x2a, 0x40, 0x01, 0xb4, 0x00}, "video payload"...),
}

// meet has two participants each receive the other's audio, video, data and chat.
func meet(ctx context.Context, url string, _ []string) {
	meeting := must(client.OpenMeeting(ctx, url, insecure, ""))
	var both [2]*client.Client
	for i := range both {
		c := must(client.Join(ctx, client.Config{
			URL: url, Room: meeting.Room, Name: "participant", TLS: insecure, AutoSubscribe: true, Data: true,
			Publish: []client.Publication{{Source: wire.Microphone}, {Source: wire.Camera}},
		}))
		check(c.Connected(ctx))
		both[i] = c
		go send(c, must(c.OpenData(ctx, "test", client.DataOptions{})))
	}
	for i, c := range both {
		received := map[wire.Source]bool{}
		for len(received) < len(frames) {
			stream := <-c.Streams()
			for range 20 {
				if packet := <-stream.Packets(); !bytes.HasSuffix(packet.Payload, frames[stream.Track.Source]) {
					log.Fatalf("%s: received payload %x", stream.Track.Source, packet.Payload)
				}
			}
			received[stream.Track.Source] = true
		}
		other := both[1-i]
		if message := <-c.Data(); string(message.Data) != other.Participant() {
			log.Fatalf("received data %q", message.Data)
		}
		must(other.Chat(ctx, other.Participant()))
		for {
			if line, ok := (<-c.Events()).(*wire.ChatLine); ok && line.Text == other.Participant() {
				break
			}
		}
	}
	for _, c := range both {
		check(c.Leave(ctx))
	}
}

// send runs until the process exits. A failed write shows as a timeout at the receiver.
func send(c *client.Client, data *client.DataChannel) {
	const interval = 20 * time.Millisecond
	for range time.Tick(interval) {
		for source, frame := range frames {
			_ = c.Local(source).WriteFrame(frame, interval)
		}
		_ = data.SendText(c.Participant())
	}
}
