//go:build linux

package chaostest

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netns"
	"github.com/sotto-edge/sotto/test/lab/probe"
	"github.com/sotto-edge/sotto/test/lab/siptest"
)

// A meeting is encrypted end to end. Its host sends a tone, which a telephone echoes, and two guests
// send video. The guests do not rejoin and the telephone does not call again.
type meeting struct {
	siptest.Meeting
	site       *site
	ownerToken string
	host       *siptest.Host
	guests     []*probe.Participant
	phone      *siptest.Phone
	chat       journal[string]  // acknowledged
	others     []*client.Client // the hosts of other meetings
}

func startMeeting(t *testing.T, s *site) *meeting {
	for _, n := range s.Nodes {
		siptest.AllowPlaintext(t, n)
	}
	m := &meeting{site: s, ownerToken: must.Get(s.OwnerToken())(t)}
	server := siptest.Connect(t, siptest.Server{URL: s.URL, OwnerToken: m.ownerToken})
	m.Meeting = server.NewMeeting(t)
	m.host = server.JoinAsHost(t, m.Meeting, client.E2EEPreferred)
	must.Succeed(t, client.EncryptionOf(m.host.Client).SetPolicy(must.Context(t), wire.EncryptionRequired, false))
	for _, name := range []string{"first", "second"} {
		guest := must.Get(probe.Join(must.Context(t), probe.Config{
			Client:  client.Config{URL: s.URL, TLS: s.TLS, Room: m.Room, Name: name, E2EE: client.E2EERequired, Conn: must.Get(lab.ListenAsClient())(t)},
			NoAudio: true, VideoBitrate: 30_000,
		}))(t)
		t.Cleanup(func() {
			lab.LogIfFailed(t, name, guest.Log())
			_ = guest.Close()
		})
		m.guests = append(m.guests, guest)
	}
	t.Cleanup(func() {
		for _, c := range m.others {
			_ = c.Close()
		}
	})
	m.phone = siptest.StartPhone(t, siptest.PhoneConfig{Echo: true, Host: netns.Address.String()})
	m.phone.Call(t, fmt.Sprintf("sip:%s@%s", m.Code, s.Nodes[0].Addr))
	return m
}

func (m *meeting) listFunctions() []*function {
	return []*function{
		{name: "media", interval: time.Millisecond, use: m.receiveMedia},
		{name: "chat", interval: 1500 * time.Millisecond, use: m.deliverChat},
		{name: "phone", interval: time.Millisecond, use: m.hearEcho},
		{name: "new meeting", interval: 2 * time.Second, use: m.joinNewMeeting},
	}
}

// receiveMedia checks that each guest decrypts the host's audio and the other's video within a second.
func (m *meeting) receiveMedia(ctx context.Context) error {
	since := time.Now()
	run.Sleep(ctx, time.Second)
	for _, guest := range m.guests {
		var audio, video bool
		for track, times := range guest.Arrivals() {
			if times[len(times)-1].After(since) {
				audio, video = audio || track.Participant == m.host.Participant(), video || track.Source == wire.Camera
			}
		}
		if !audio || !video {
			return errors.Join(fmt.Errorf("%s guest: audio %t, video %t", guest.Name, audio, video), guest.Err())
		}
	}
	return nil
}

func listChat(guest *probe.Participant) (texts []string) {
	for _, message := range probe.EventsOf[*wire.ChatLine](guest) {
		texts = append(texts, message.Text)
	}
	return texts
}

func (m *meeting) deliverChat(ctx context.Context) error {
	word := newWord()
	if _, err := m.guests[0].Chat(ctx, word); err != nil {
		return err
	}
	for m.chat.add(word); !slices.Contains(listChat(m.guests[1]), word); {
		if !run.Sleep(ctx, 50*time.Millisecond) {
			return errors.New("the chat message was not delivered")
		}
	}
	return nil
}

// hearEcho needs audio in both directions. The host admits the caller whenever it waits, as it does
// after a change of gateways, because the keys of a meeting are not saved.
func (m *meeting) hearEcho(ctx context.Context) error {
	for _, caller := range m.host.Waiting() {
		if err := client.AdmitTelephones(ctx, m.host.Client, caller.Knock); err != nil {
			run.Sleep(ctx, time.Second)
			return err
		}
	}
	heard := map[string]int{}
	for _, p := range m.host.Roster() {
		if p.Telephone {
			heard[p.ID] = len(m.host.Heard(p.ID)().Samples)
		}
	}
	run.Sleep(ctx, time.Second)
	for caller, start := range heard {
		if len(heard) == 1 && m.host.Heard(caller).HasTone(siptest.HostTone, start) {
			return nil
		}
	}
	return fmt.Errorf("no echo, with %d telephones in the meeting", len(heard))
}

// otherMeetings is how many of the new meetings run at a time. They give every node clients, without
// which it cannot know that clients do not reach it.
const otherMeetings = 6

func (m *meeting) joinNewMeeting(ctx context.Context) error {
	room, err := client.OpenUnguardedMeeting(ctx, m.site.URL, m.site.TLS, m.ownerToken)
	if err != nil {
		return err
	}
	c, err := client.Join(ctx, client.Config{
		URL: m.site.URL, TLS: m.site.TLS, Room: room.Room, HostToken: room.HostToken, Name: "Host", Rejoin: true, Plaintext: true,
		Publish: []client.Publication{{Source: wire.Microphone}},
	})
	if err != nil {
		return err
	}
	err = c.Connected(ctx)
	if m.others = append(m.others, c); len(m.others) > otherMeetings {
		oldest := m.others[0]
		m.others = m.others[1:]
		defer oldest.Close()
		err = errors.Join(err, oldest.Leave(ctx))
	}
	return err
}

// findGateway returns the node whose gateway carries the call.
func (m *meeting) findGateway(t *testing.T) (found *lab.Node) {
	must.WaitFor(t, "exactly one gateway to have the call", func() bool {
		gateways := map[string]bool{}
		for _, n := range m.site.Nodes {
			var reply struct{ Calls []store.LiveCall }
			if n.Admin(must.Context(t), http.MethodGet, "/sip/calls", nil, &reply) != nil {
				return false
			}
			for _, call := range reply.Calls {
				gateways[call.Gateway], found = true, m.site.Node(call.Gateway)
			}
		}
		return len(gateways) == 1
	})
	return found
}

// checkStored checks the chat and the encryption, and that the call leaves one CDR.
func (m *meeting) checkStored(t *testing.T) {
	must.Succeed(t, m.deliverChat(must.Context(t)))
	var history []string
	for _, message := range must.Get(m.host.History(must.Context(t)))(t) {
		history = append(history, message.Text)
	}
	const kept = 450 // of the history's 500 messages, some may be unacknowledged
	chat := m.chat.list()
	checkExactlyOnce(t, "chat history", chat[max(0, len(chat)-kept):], history)
	want := client.EncryptionOf(m.host.Client).Status().SecurityCode
	for _, guest := range m.guests {
		checkExactlyOnce(t, "chat of the "+guest.Name+" guest", chat, listChat(guest))
		if got := client.EncryptionOf(guest.Client).Status().SecurityCode; got == "" || got != want || guest.PlaintextFrames() > 0 {
			t.Errorf("%s guest: security code %q, want %q; %d plaintext frames", guest.Name, got, want, guest.PlaintextFrames())
		}
	}
	m.phone.Command(t, "hangup", "")
	var reply struct{ CDRs []store.CDR }
	must.WaitFor(t, "the CDR", func() bool {
		return m.site.Nodes[0].Admin(must.Context(t), http.MethodGet, "/sip/cdrs", nil, &reply) == nil && len(reply.CDRs) > 0
	})
	if len(reply.CDRs) != 1 || reply.CDRs[0].Reason != "hung up" {
		t.Errorf("want one CDR of a call that was hung up, got %+v", reply.CDRs)
	}
	t.Logf("checked %d chat messages, and a call that moved %d times", len(chat), reply.CDRs[0].Resumptions)
}
