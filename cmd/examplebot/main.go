// Examplebot shows how to use package client in an end-to-end encrypted meeting. It prints the
// security code, plays an audio file in a loop and answers chat. After the message "mirror" it
// sends the author's camera and microphone back instead of the file. It returns data messages with
// the topic "echo" to their sender.
//
//	examplebot [-audio FILE.ogg] [-codec vp8] MEETING-LINK
package main

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"net/url"
	"os"
	"os/signal"
	"path"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const audioFrameDuration = 20 * time.Millisecond

func main() {
	audio := flag.String("audio", "", "Ogg Opus `file` with 20 ms frames")
	codec := flag.String("codec", "vp8", "video codec of the participants to mirror")
	if flag.Parse(); flag.NArg() != 1 {
		log.Fatal("usage: examplebot [-audio FILE.ogg] [-codec vp8] MEETING-LINK")
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, flag.Arg(0), *audio, *codec); err != nil && ctx.Err() == nil {
		log.Fatal(err)
	}
}

type bot struct {
	*client.Client
	codec    string
	mirrored atomic.Value // a participant ID
}

func run(ctx context.Context, link, audioFile, codec string) error {
	parsed, err := url.Parse(link)
	if err != nil {
		return err
	}
	audio, err := readOpus(audioFile)
	if err != nil {
		return fmt.Errorf("read %s: %w", audioFile, err)
	}
	fragment, _ := url.ParseQuery(parsed.Fragment) // an application's link has #token=
	c, err := client.Join(ctx, client.Config{
		URL: link, Room: path.Base(parsed.Path), Name: "Bot", Knock: true, AutoSubscribe: true,
		Token: fragment.Get("token"), Data: true,
		Publish: []client.Publication{{Source: wire.Microphone}, {Source: wire.Camera, Codec: codec}},
	})
	if err != nil {
		return err
	}
	b := &bot{Client: c, codec: codec}
	go b.play(audio)
	go func() {
		for s := range c.Streams() {
			go b.mirror(ctx, s)
		}
	}()
	for {
		select {
		case e := <-c.Events():
			b.handleEvent(ctx, e)
		case m := <-client.EncryptionOf(c).Messages():
			b.echoMessage(ctx, m)
		case <-c.Done():
			return c.Err()
		case <-ctx.Done():
			ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
			defer cancel()
			return c.Leave(ctx)
		}
	}
}

func (b *bot) handleEvent(ctx context.Context, event client.Event) {
	switch e := event.(type) {
	case *client.EncryptionStatus:
		fmt.Printf("%s, %d members, security code %s\n", e.Mode, len(e.Members), e.SecurityCode)
		if e.AwaitsConsent {
			fmt.Println("the meeting is not end-to-end encrypted, so the bot sends nothing")
		}
	case *client.Alarm:
		fmt.Println("alarm:", e.Detail)
	case *wire.ChatLine:
		if e.From == b.Participant() {
			return
		}
		if e.Text == "mirror" {
			b.mirrored.Store(e.From)
		}
		if _, err := b.Chat(ctx, fmt.Sprintf("%s said: %.200s", e.Name, e.Text)); err != nil {
			log.Print(err)
		}
	}
}

func (b *bot) echoMessage(ctx context.Context, m client.Message) {
	if m.Topic != "echo" {
		return
	}
	m.To, m.Topic = m.From, "echoed"
	if err := client.EncryptionOf(b.Client).Send(ctx, m); err != nil {
		log.Print(err)
	}
}

func (b *bot) play(packets [][]byte) {
	ticker := time.NewTicker(audioFrameDuration)
	defer ticker.Stop()
	for i := 0; len(packets) > 0 && b.mirrored.Load() == nil && b.Err() == nil; i++ {
		if err := b.Local(wire.Microphone).WriteFrame(packets[i%len(packets)], audioFrameDuration); isFailure(err) {
			log.Print(err)
		}
		<-ticker.C
	}
}

// mirror reads every frame of a stream, and republishes those of the chosen participant.
func (b *bot) mirror(ctx context.Context, s *client.Stream) {
	track, video := b.Local(s.Track.Source), s.Track.Kind == wire.KindVideo
	if track == nil || video && s.Track.Codec != b.codec {
		return
	}
	var previous uint32
	for active := false; ; {
		f, err := s.ReadFrame(ctx)
		if err != nil {
			return
		}
		duration, pause := audioFrameDuration, time.Duration(0)
		if video {
			duration = min(time.Duration(f.Timestamp-previous)*time.Second/90000, time.Second)
		} else if active { // with DTX, a silent microphone leaves frames out
			pause = time.Duration(int32(f.Timestamp-previous))*time.Second/48000 - duration
		}
		if pause < -duration { // reordered
			continue
		}
		previous = f.Timestamp
		if b.mirrored.Load() != f.Participant {
			active = false
			continue
		}
		active = active || !video || f.KeyFrame
		select {
		case <-track.KeyFrames():
			err = s.RequestKeyFrame()
		default:
		}
		if pause > 0 {
			err = errors.Join(err, track.WriteFrame(nil, pause))
		}
		if active {
			err = errors.Join(err, track.WriteFrame(f.Data, duration))
		} else {
			err = s.RequestKeyFrame()
		}
		if isFailure(err) {
			log.Print(err)
		}
	}
}

// isFailure reports whether an error is news. Every frame fails while the bot awaits consent.
func isFailure(err error) bool { return err != nil && !errors.Is(err, client.ErrNoConsent) }

// readOpus returns the audio packets of an Ogg Opus file (RFC 3533 §6, RFC 7845 §3).
func readOpus(name string) (packets [][]byte, _ error) {
	if name == "" {
		return nil, nil
	}
	data, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	const headerSize, headerPackets = 27, 2
	var packet []byte
	for len(data) > 0 {
		if len(data) < headerSize || !bytes.HasPrefix(data, []byte("OggS")) || len(data) < headerSize+int(data[headerSize-1]) {
			return nil, errors.New("invalid Ogg page")
		}
		segments := data[headerSize:][:data[headerSize-1]]
		data = data[headerSize+len(segments):]
		for _, size := range segments {
			if int(size) > len(data) {
				return nil, errors.New("truncated Ogg page")
			}
			if packet, data = append(packet, data[:size]...), data[size:]; size < 255 {
				packets, packet = append(packets, packet), nil
			}
		}
	}
	if len(packets) <= headerPackets || !bytes.HasPrefix(packets[0], []byte("OpusHead")) {
		return nil, errors.New("no Opus audio")
	}
	return packets[headerPackets:], nil
}
