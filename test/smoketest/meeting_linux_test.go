package smoketest

import (
	"bytes"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

const (
	frameInterval  = 20 * time.Millisecond
	framesPerTrack = 10
)

// frameHeaders begin an Opus packet and a VP8 key frame.
var frameHeaders = map[wire.Source]string{
	wire.Microphone: "\x78",
	wire.Camera:     "\x10\x02\x00\x9d\x01\x2a\x40\x01\xb4\x00",
}

// Two participants agree on a key, and each decrypts the audio and video that the other has sent.
func TestEncryptedMeeting(t *testing.T) {
	t.Parallel()
	a := startAppliance(t, "")
	meeting := must.Get(client.OpenUnguardedMeeting(must.Context(t), a.URL, appliancelab.InsecureTLS(), ""))(t)
	ann, bob := joinAndPublish(t, a, meeting, "Ann"), joinAndPublish(t, a, meeting, "Bob")

	expectMedia(t, ann, "Bob")
	expectMedia(t, bob, "Ann")
	must.Eventually(t, func() error {
		first, second := client.EncryptionOf(ann).Status(), client.EncryptionOf(bob).Status()
		if len(first.Members) != 2 || first.SecurityCode == "" || first.SecurityCode != second.SecurityCode {
			return fmt.Errorf("the participants are not in one group:\n%+v\n%+v", first, second)
		}
		return nil
	})
}

// buildFrame returns the frame that a participant sends on a track. Video takes several packets.
func buildFrame(name string, source wire.Source) []byte {
	repeats := 20
	if source == wire.Camera {
		repeats = 1000
	}
	return slices.Concat([]byte(frameHeaders[source]), bytes.Repeat([]byte(name), repeats))
}

// joinAndPublish joins a meeting with end-to-end encryption, and sends frames until the test ends.
func joinAndPublish(t *testing.T, a *appliancelab.Appliance, meeting wire.Meeting, name string) *client.Client {
	t.Helper()
	c := must.Get(client.Join(must.Context(t), client.Config{
		URL: a.URL, TLS: appliancelab.InsecureTLS(), Room: meeting.Room, HostToken: meeting.HostToken, Name: name, Plaintext: true,
		E2EE: client.E2EEPreferred, AutoSubscribe: true,
		Publish: []client.Publication{{Source: wire.Microphone}, {Source: wire.Camera}},
	}))(t)
	var sender sync.WaitGroup
	t.Cleanup(func() {
		sender.Wait()
		_ = c.Close()
	})
	sender.Go(func() {
		for ticks := time.Tick(frameInterval); t.Context().Err() == nil; <-ticks {
			for source := range frameHeaders {
				_ = c.Local(source).WriteFrame(buildFrame(name, source), frameInterval) // the receiver notices a lasting error
			}
		}
	})
	return c
}

// expectMedia checks that a client receives the frames of both tracks of a sender, encrypted and intact.
func expectMedia(t *testing.T, c *client.Client, sender string) {
	t.Helper()
	ctx := must.Context(t)
	for received := map[wire.Source]bool{}; len(received) < len(frameHeaders); {
		var stream *client.Stream
		select {
		case stream = <-c.Streams():
		case <-ctx.Done():
		}
		if stream == nil {
			t.Fatalf("of the tracks of %s, only %v arrived (client error: %v)", sender, received, c.Err())
		}
		source := stream.Track.Source
		for range framesPerTrack {
			frame := must.Get(stream.ReadFrame(ctx))(t)
			if !frame.Encrypted || frame.Source != source || !bytes.Equal(frame.Data, buildFrame(sender, source)) {
				t.Fatalf("%s of %s: got a frame of %s, encrypted %t: %q", source, sender, frame.Source, frame.Encrypted, frame.Data)
			}
		}
		received[source] = true
	}
}
