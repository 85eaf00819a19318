package client

import (
	"errors"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/pion/ice/v4"
	"github.com/pion/webrtc/v4"

	"github.com/sotto-edge/sotto/test/lab/must"
)

// openFlushableChannel connects over loopback to a peer that calls answer for a flush request.
func openFlushableChannel(t *testing.T, answer func(*webrtc.PeerConnection, *webrtc.DataChannel)) *DataChannel {
	var settings webrtc.SettingEngine
	settings.SetIncludeLoopbackCandidate(true)
	settings.SetIPFilter(net.IP.IsLoopback)
	settings.SetICEMulticastDNSMode(ice.MulticastDNSModeDisabled)
	api := webrtc.NewAPI(webrtc.WithSettingEngine(settings))
	local, server := must.Get(api.NewPeerConnection(webrtc.Configuration{}))(t), must.Get(api.NewPeerConnection(webrtc.Configuration{}))(t)
	t.Cleanup(func() { _, _ = local.Close(), server.Close() })
	server.OnDataChannel(func(dc *webrtc.DataChannel) {
		dc.OnOpen(func() { _ = dc.SendText(replyReady) })
		dc.OnMessage(func(webrtc.DataChannelMessage) { go answer(server, dc) })
	})
	d := &dataChannel{all: &sync.Map{}}
	d.setCurrent(must.Get(local.CreateDataChannel(reliablePrefix, nil))(t))
	describe := func(from, to *webrtc.PeerConnection, description webrtc.SessionDescription) {
		gathered := webrtc.GatheringCompletePromise(from)
		must.Succeed(t, from.SetLocalDescription(description))
		<-gathered
		must.Succeed(t, to.SetRemoteDescription(*from.LocalDescription()))
	}
	describe(local, server, must.Get(local.CreateOffer(nil))(t))
	describe(server, local, must.Get(server.CreateAnswer(nil))(t))
	must.WaitFor(t, "the server is ready", func() bool { return d.reply.Load() == replyReady && d.current.Load().BufferedAmount() == 0 })
	return &DataChannel{d}
}

func TestFlushSucceedsOnlyWithConfirmation(t *testing.T) {
	for _, c := range []struct {
		event string
		age   time.Duration // of the last message
		want  error
	}{
		{"flushed", 0, nil},
		{"lost", 0, errInterrupted},
		{"transport closes", 0, errInterrupted},
		{"client ends", 0, errInterrupted},
		{"client ends", time.Hour, nil},
	} {
		t.Run(c.event, func(t *testing.T) {
			ended := make(chan struct{})
			channel := openFlushableChannel(t, func(server *webrtc.PeerConnection, dc *webrtc.DataChannel) {
				switch c.event {
				case "transport closes":
					_ = server.SCTP().Transport().Stop()
				case "client ends":
					close(ended)
				default:
					_ = dc.SendText(c.event)
				}
			})
			var m messageChannels
			m.unflushed.Store(channel)
			m.sentAt.Store(new(time.Now().Add(-c.age)))
			if err := m.flush(t.Context(), ended); !errors.Is(err, c.want) {
				t.Errorf("flush: %v, want %v", err, c.want)
			}
			must.Succeed(t, m.flush(t.Context(), ended)) // nothing is left to confirm
		})
	}
}
