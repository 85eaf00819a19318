package turntest

import (
	"context"
	"crypto/tls"
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// participantsVariable makes the test binary two participants of a meeting. Its value is the owner token.
const participantsVariable = "SOTTO_TEST_PARTICIPANTS"

// meetingPackets is the number of packets that the subscriber must receive without a gap.
const meetingPackets = 500

func TestMain(m *testing.M) {
	ownerToken := os.Getenv(participantsVariable)
	if ownerToken == "" {
		os.Exit(m.Run())
	}
	if err := runParticipants(ownerToken); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
}

func runParticipants(owner string) error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	const at = "https://198.18.1.1:8443"
	page := &tls.Config{InsecureSkipVerify: true} // the certificate is self-signed
	m, err := client.OpenUnguardedMeeting(ctx, at, page, owner)
	if err != nil {
		return err
	}
	join := func(cfg client.Config) (*client.Client, error) {
		cfg.URL, cfg.Room, cfg.TLS = at, m.Room, page
		cfg.Plaintext = true
		c, err := client.Join(ctx, cfg)
		if err != nil {
			return nil, err
		}
		return c, c.Connected(ctx)
	}
	speaker, err := join(client.Config{Name: "Speaker", Publish: []client.Publication{{Source: wire.Microphone}}})
	if err != nil {
		return err
	}
	defer speaker.Close()
	listener, err := join(client.Config{Name: "Listener", AutoSubscribe: true})
	if err != nil {
		return err
	}
	defer listener.Close()
	go func() {
		tick := time.NewTicker(2 * time.Millisecond)
		defer tick.Stop()
		for track := speaker.Local(wire.Microphone); ctx.Err() == nil; <-tick.C {
			if track.WriteFrame([]byte("sound"), 20*time.Millisecond) != nil {
				return
			}
		}
	}()
	select {
	case <-ctx.Done():
		return ctx.Err()
	case s := <-listener.Streams():
		first := -1
		for n := 0; n < meetingPackets; n++ {
			p, ok := <-s.Packets()
			if !ok {
				return fmt.Errorf("the stream ends after %d packets", n)
			}
			if first < 0 {
				first = int(p.SequenceNumber)
			}
			if p.SequenceNumber != uint16(first+n) {
				return fmt.Errorf("packet %d has number %d, the first had %d", n, p.SequenceNumber, first)
			}
		}
	}
	return nil
}
