package sfu_test

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"time"

	"github.com/pion/ice/v4"
	"github.com/pion/webrtc/v4"
	"github.com/pion/webrtc/v4/pkg/media"

	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling/sdp"
)

// A node forwards Ann's audio to Bob. Two pion peer connections stand in for their browsers.
func Example() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	offers := make(offerChannel, 2)
	node, err := sfu.NewNode(sfu.Config{Listen: netip.MustParseAddrPort("127.0.0.1:0"), Observer: offers}, slog.New(slog.DiscardHandler))
	panicOn(err)
	defer node.Close()

	conference := node.Conference("standup")
	ann, err := conference.Join(ctx, sfu.JoinOptions{Participant: "ann"})
	panicOn(err)
	bob, err := conference.Join(ctx, sfu.JoinOptions{Participant: "bob"})
	panicOn(err)
	track, err := ann.Publish(ctx, sfu.Publish{Source: sfu.Microphone})
	panicOn(err)
	panicOn(bob.Subscribe(ctx, []sfu.TrackID{track}))

	annClient, bobClient := newLocalClient(), newLocalClient()
	defer annClient.Close()
	defer bobClient.Close()
	microphone, err := webrtc.NewTrackLocalStaticSample(webrtc.RTPCodecCapability{MimeType: webrtc.MimeTypeOpus}, "audio", "ann")
	panicOn(err)
	_, err = annClient.AddTrack(microphone)
	panicOn(err)
	received := make(chan []byte, 1)
	bobClient.OnTrack(func(remote *webrtc.TrackRemote, _ *webrtc.RTPReceiver) {
		if packet, _, err := remote.ReadRTP(); err == nil {
			received <- packet.Payload
		}
	})

	const frameTime = 20 * time.Millisecond
	for frames := time.Tick(frameTime); ; {
		select {
		case e := <-offers:
			if e.Participant == ann.Participant() {
				exchangeSDP(ctx, ann, annClient, e.Offer)
			} else {
				exchangeSDP(ctx, bob, bobClient, e.Offer)
			}
		case <-frames:
			panicOn(microphone.WriteSample(media.Sample{Data: []byte("an Opus frame"), Duration: frameTime}))
		case payload := <-received:
			fmt.Printf("Bob receives %s\n", payload)
			return
		case <-ctx.Done():
			panic(ctx.Err())
		}
	}

	// Output: Bob receives an Opus frame
}

// offerChannel is an sfu.Observer, and so must not block. Each endpoint has one outstanding offer at most.
type offerChannel chan sfu.Event

func (c offerChannel) Event(e sfu.Event) {
	if e.Type == sfu.EventOffer {
		c <- e
	}
}

// exchangeSDP does what an application does over its signaling channel.
func exchangeSDP(ctx context.Context, endpoint *sfu.Endpoint, client *webrtc.PeerConnection, offer *sfu.Offer) {
	panicOn(client.SetRemoteDescription(webrtc.SessionDescription{Type: webrtc.SDPTypeOffer, SDP: sdp.WriteOffer(*offer)}))
	description, err := client.CreateAnswer(nil)
	panicOn(err)
	panicOn(client.SetLocalDescription(description))
	answer, err := sdp.ParseAnswer(description.SDP)
	panicOn(err)
	panicOn(endpoint.Answer(ctx, offer.Number, answer))
}

// newLocalClient returns a peer connection that uses only loopback.
func newLocalClient() *webrtc.PeerConnection {
	var settings webrtc.SettingEngine
	settings.SetIncludeLoopbackCandidate(true)
	settings.SetIPFilter(net.IP.IsLoopback)
	settings.SetICEMulticastDNSMode(ice.MulticastDNSModeDisabled)
	client, err := webrtc.NewAPI(webrtc.WithSettingEngine(settings)).NewPeerConnection(webrtc.Configuration{})
	panicOn(err)
	return client
}

func panicOn(err error) {
	if err != nil {
		panic(err)
	}
}
