package pcm_test

import (
	"context"
	"log"
	"os"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/client/pcm"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// A bot in an encrypted meeting repeats what the first speaker says.
func Example() {
	ctx := context.Background()
	c, err := client.Join(ctx, client.Config{
		URL: "https://meet.example.org", Token: os.Getenv("TOKEN"), Name: "Echo", E2EE: client.E2EERequired,
		Publish: []client.Publication{{Source: wire.Microphone}}, AutoSubscribeAudio: true,
	})
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()
	voice, err := pcm.NewWriter(c.Local(wire.Microphone))
	if err != nil {
		log.Print(err)
		return
	}
	for stream := range c.Streams() {
		for ear, err := pcm.NewReader(stream); err == nil; {
			var samples []int16
			if samples, err = ear.Read(ctx); err == nil {
				err = voice.Write(ctx, samples)
			}
		}
	}
}
