package phonetest

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	meeting "github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/feature/sip/phonelink"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

const (
	answeringNumber = "+12025550100"
	ringingNumber   = "+12025550101"
	busyNumber      = "+12025550102" // and every other one
)

// scriptedDialer stands for the telephone network. It reports each call that is answered or canceled.
type scriptedDialer struct{ answered, canceled chan phonelink.DialRequest }

func (d scriptedDialer) Dial(ctx context.Context, r phonelink.DialRequest, ringing func()) error {
	switch r.Number {
	case answeringNumber:
		d.answered <- r
		return nil
	case ringingNumber:
		ringing()
		<-ctx.Done()
		d.canceled <- r
		return ctx.Err()
	}
	return &phonelink.Refusal{Reason: phonelink.Busy}
}

// phoneRoom is a room with a meeting code, and a gateway's link to its server.
type phoneRoom struct {
	wire.Meeting
	t      *testing.T
	server *appliancelab.Appliance
	link   *phonelink.Link
	code   string
}

func (r phoneRoom) joinAs(name, hostToken string) *meeting.Client {
	c := must.Get(meeting.Join(r.t.Context(), meeting.Config{
		URL: r.server.URL, Room: r.Room, HostToken: hostToken, Name: name, TLS: appliancelab.InsecureTLS(), Plaintext: true,
		E2EE: meeting.E2EEPreferred, AutoSubscribe: true, Publish: []meeting.Publication{{Source: wire.Microphone}},
	}))(r.t)
	r.t.Cleanup(func() { _ = c.Close() })
	must.Succeed(r.t, meeting.EncryptionOf(c).Wait(r.t.Context()))
	return c
}

func (r phoneRoom) resolve() (phonelink.Ticket, error) {
	return r.link.Resolve(r.t.Context(), phonelink.ResolveRequest{Code: strings.ReplaceAll(r.code, "-", "")})
}

// startCall joins in the background. The function returns the outcome.
func (r phoneRoom) startCall(ticket phonelink.Ticket) func() (*meeting.Client, error) {
	var c *meeting.Client
	var err error
	var joining sync.WaitGroup
	joining.Go(func() {
		c, err = r.link.Join(r.t.Context(), ticket, meeting.Config{Name: "+1 ••• 0100", AutoSubscribe: true, Publish: []meeting.Publication{{Source: wire.Microphone}}})
	})
	r.t.Cleanup(func() {
		if joining.Wait(); c != nil {
			_ = c.Close()
		}
	})
	return func() (*meeting.Client, error) { joining.Wait(); return c, err }
}

func (r phoneRoom) awaitKnock(host *meeting.Client) string {
	must.WaitFor(r.t, "a telephone to knock", func() bool { return len(host.Waiting()) == 1 && host.Waiting()[0].Telephone })
	return host.Waiting()[0].Knock
}

func (r phoneRoom) awaitConnectors(c *meeting.Client, want int) {
	r.t.Helper()
	must.WaitFor(r.t, "the telephones to be in the group", func() bool {
		s := meeting.EncryptionOf(c).Status()
		others := func(m meeting.GroupMember) bool { return m.Connector != wire.ConnectorTelephone }
		return s.Mode == meeting.EncryptionActive && len(slices.DeleteFunc(slices.Clone(s.Members), others)) == want
	})
}

// converse checks that each of two participants receives the other's audio.
func (r phoneRoom) converse(a, b *meeting.Client, encrypted bool) {
	r.t.Helper()
	ctx, cancel := context.WithTimeout(r.t.Context(), must.Timeout)
	var speaking sync.WaitGroup
	defer speaking.Wait()
	defer cancel()
	for from, to := range map[*meeting.Client]*meeting.Client{a: b, b: a} {
		frame := append([]byte{0xf8}, rand.Text()...)
		speaking.Go(func() {
			for tick := time.Tick(20 * time.Millisecond); ctx.Err() == nil; <-tick {
				_ = from.Local(wire.Microphone).WriteFrame(frame, 20*time.Millisecond) // fails until there are keys
			}
		})
		var stream *meeting.Stream
		for stream == nil || stream.Participant != from.Participant() {
			select {
			case stream = <-to.Streams():
			case <-ctx.Done():
				r.t.Fatal("no stream arrived")
			}
		}
		if got := must.Get(stream.ReadFrame(ctx))(r.t); !bytes.Equal(got.Data, frame) || got.Encrypted != encrypted {
			r.t.Errorf("got the frame %+v, want %x with encryption %t", got, frame, encrypted)
		}
	}
}

func (r phoneRoom) awaitCallState(host *meeting.Client, call string, want wire.CallState) {
	r.t.Helper()
	for deadline := time.After(must.Timeout); ; {
		select {
		case e := <-host.Events():
			if changed, ok := e.(*wire.CallChanged); ok && changed.Call == call {
				if changed.State != want {
					r.t.Fatalf("the call is %s, want %s", changed.State, want)
				}
				return
			}
		case <-deadline:
			r.t.Fatalf("the call did not become %s", want)
		}
	}
}

func (r phoneRoom) wantReason(err error, want phonelink.Reason) {
	r.t.Helper()
	if got := phonelink.ReasonOf(err); got != want {
		r.t.Errorf("got the reason %q (%v), want %q", got, err, want)
	}
}

// TestTelephonesInMeetings drives the appliance through a gateway's link, under each encryption
// policy (ME7, N5).
func TestTelephonesInMeetings(t *testing.T) {
	t.Parallel()
	s := appliancelab.Start(t, lab.Config{})
	seed := must.Get(token.LoadSeed(datadir.Seed(s.DataDir)))(t)
	link := must.Get(phonelink.New(phonelink.Config{URL: s.URL, TLS: appliancelab.InsecureTLS(), Token: phonelink.DeriveToken(seed)}))(t)
	link.SetDialIn(phonelink.DialIn{Numbers: []phonelink.Number{{Number: "+81312345678", Label: "Tokyo"}}, SIPHost: ":5080", DialOut: true})
	dialer := scriptedDialer{make(chan phonelink.DialRequest, 1), make(chan phonelink.DialRequest, 1)}
	var running sync.WaitGroup
	running.Go(func() { _ = link.Run(t.Context(), phonelink.Handlers{Dialer: dialer}) })
	t.Cleanup(running.Wait)
	must.WaitFor(t, "the dial-in numbers", func() bool {
		_, text := appliancelab.NewClient(nil).Send(t, "GET", s.URL+"/api/v1/dial-in", "")
		return strings.Contains(text, `"sipHost":"localhost:5080","dialOut":true`)
	})
	run := func(name, options string, test func(*testing.T, phoneRoom)) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r, code := phoneRoom{t: t, server: s, link: link}, wire.CodeReply{}
			_, text := appliancelab.NewClient(nil).Send(t, "POST", s.URL+"/api/v1/meetings", options)
			if refusal := wire.DecodeBody([]byte(text), &r.Meeting); refusal != nil {
				t.Fatal(text)
			}
			_, text = appliancelab.NewClient(nil).Send(t, "POST", s.URL+"/api/v1/meetings/"+r.Room+"/code", "{}")
			if refusal := wire.DecodeBody([]byte(text), &code); refusal != nil {
				t.Fatal(text)
			}
			r.code = code.Code
			test(t, r)
		})
	}

	run("a default meeting falls back", `{}`, func(t *testing.T, r phoneRoom) {
		host := r.joinAs("Ann", r.HostToken)
		phone := must.Get(r.startCall(must.Get(r.resolve())(t))())(t)
		r.converse(host, phone, false)
		if causes := meeting.EncryptionOf(host).Status().Causes; len(causes) != 1 || causes[0].Kind != wire.FallbackTelephone {
			t.Errorf("causes: %v", causes)
		}
		if err := host.Moderate(t.Context(), wire.ActionMakeHost, phone.Participant()); !errors.Is(err, &wire.Error{Code: wire.BadRequest}) {
			t.Errorf("making a telephone a host: %v", err)
		}
		must.Succeed(r.t, host.Moderate(t.Context(), wire.ActionRemove, phone.Participant()))
		must.WaitFor(t, "the call to end", func() bool { return phone.Err() != nil })
		r.wantReason(phone.Err(), phonelink.Removed)
		r.awaitConnectors(host, 0)

		ticket := must.Get(r.resolve())(t)
		must.Succeed(r.t, host.SetDoor(t.Context(), wire.Door{Locked: true}))
		_, err := r.resolve()
		r.wantReason(err, phonelink.Locked)
		_, err = r.startCall(ticket)()
		r.wantReason(err, phonelink.Locked)
	})

	run("the waiting room keeps the encryption", `{"lobby":true}`, func(t *testing.T, r phoneRoom) {
		host := r.joinAs("Ann", r.HostToken)
		denied := r.startCall(must.Get(r.resolve())(t))
		must.Succeed(r.t, host.TurnAway(t.Context(), r.awaitKnock(host)))
		_, err := denied()
		r.wantReason(err, phonelink.Denied)

		admitted := r.startCall(must.Get(r.resolve())(t))
		must.Succeed(r.t, meeting.AdmitTelephones(t.Context(), host, r.awaitKnock(host)))
		phone := must.Get(admitted())(t)
		r.converse(host, phone, true)

		// A change of the policy restarts the group, and the host's client adds the telephone again.
		if err := meeting.EncryptionOf(host).SetPolicy(t.Context(), wire.EncryptionRequired, true); !errors.Is(err, &wire.Error{Code: wire.Conflict}) {
			t.Errorf("Zero-Trust with a telephone: %v", err)
		}
		must.Succeed(r.t, meeting.EncryptionOf(host).SetPolicy(t.Context(), wire.EncryptionRequired, false))
		must.WaitFor(t, "the restart", func() bool { return meeting.EncryptionOf(phone).Status().Restarts == 1 })
		r.awaitConnectors(host, 1)
		must.Succeed(r.t, meeting.EndMeeting(t.Context(), host))
		must.WaitFor(t, "the call to end", func() bool { return phone.Err() != nil })
		r.wantReason(phone.Err(), phonelink.Ended)
	})

	run("a caller outlives its host by falling back", `{"lobby":true}`, func(t *testing.T, r phoneRoom) {
		host := r.joinAs("Ann", r.HostToken)
		admitted := r.startCall(must.Get(r.resolve())(t))
		must.Succeed(r.t, meeting.AdmitTelephones(t.Context(), host, r.awaitKnock(host)))
		phone := must.Get(admitted())(t)
		r.awaitConnectors(phone, 1)
		must.Succeed(r.t, host.Leave(t.Context()))
		must.WaitFor(t, "the fallback", func() bool { return meeting.EncryptionOf(phone).Status().Mode == meeting.EncryptionFallback })
		r.converse(r.joinAs("Ann", r.HostToken), phone, false)
	})

	run("required waits for a host's consent", `{"encryption":"required"}`, func(t *testing.T, r phoneRoom) {
		guest, host := r.joinAs("Ben", ""), r.joinAs("Ann", r.HostToken)
		call := r.startCall(must.Get(r.resolve())(t))
		knock := r.awaitKnock(host)
		must.Succeed(r.t, host.Admit(t.Context(), knock))
		must.Succeed(r.t, host.SetDoor(t.Context(), wire.Door{}))
		if r.awaitKnock(host) != knock {
			t.Error("the telephone left the lobby without the host's consent to a connector")
		}
		must.Succeed(r.t, meeting.AdmitTelephones(t.Context(), host, knock))
		phone := must.Get(call())(t)
		r.awaitConnectors(guest, 1)
		must.Succeed(r.t, host.Leave(t.Context()))
		r.converse(guest, phone, true)

		// With the last member, the group ends. The next host has to admit the caller again.
		must.Succeed(r.t, guest.Leave(t.Context()))
		host = r.joinAs("Ann", r.HostToken)
		must.Succeed(r.t, meeting.AdmitTelephones(t.Context(), host, r.awaitKnock(host)))
		r.awaitConnectors(host, 1)
		r.converse(host, phone, true)
	})

	run("a client adds no telephone that its user did not admit", `{"encryption":"required"}`, func(t *testing.T, r phoneRoom) {
		host := r.joinAs("Ann", r.HostToken)
		// The node's seed lets it claim that the host has dialed out.
		tokens := &signaling.Tokens{Signer: token.NewSigner(seed.Derive("tokens"))}
		claim := must.Get(signaling.IssueTelephoneToken(tokens, signaling.Call{ID: "never-dialed", Room: r.Room, Host: host.Participant()}))(t)
		phone := must.Get(r.startCall(phonelink.Ticket{Room: r.Room, Token: claim, Required: true})())(t)
		must.WaitFor(t, "an alarm", func() bool {
			alarm, ok := (<-host.Events()).(*meeting.Alarm)
			return ok && alarm.Reason == meeting.AlarmConnector
		})
		r.awaitKnock(host)
		if status := meeting.EncryptionOf(phone).Status(); status.Epoch != 0 {
			t.Errorf("the gateway got keys: %+v", status)
		}
	})

	run("refusals", `{"encryption":"required","zeroTrust":true}`, func(t *testing.T, r phoneRoom) {
		_, err := r.resolve()
		r.wantReason(err, phonelink.ZeroTrust)
		if _, err := meeting.DialOut(t.Context(), r.joinAs("Ann", r.HostToken), answeringNumber); !errors.Is(err, &wire.Error{Code: wire.Forbidden}) {
			t.Errorf("dial-out from a Zero-Trust meeting: %v", err)
		}
		for range 30 { // more than the web may guess
			_, err = link.Resolve(t.Context(), phonelink.ResolveRequest{Code: "0000000001"})
			r.wantReason(err, phonelink.Unknown)
		}
		if status, text := appliancelab.NewClient(nil).Send(t, "POST", s.URL+"/api/v1/codes", `{"code":"`+r.code+`"}`); status != 200 {
			t.Errorf("the web after a caller's guesses: %d %s", status, text)
		}
		if _, file := appliancelab.NewClient(nil).Send(t, "GET", s.URL+"/api/v1/meetings/"+r.Room+"/invitation.ics?at=2030-01-01T00:00:00Z&code="+r.code, ""); strings.Contains(file, "tel:") {
			t.Errorf("the invitation to a Zero-Trust meeting has a number:\n%s", file)
		}
	})

	run("dial-out", `{"encryption":"required"}`, func(t *testing.T, r phoneRoom) {
		_, file := appliancelab.NewClient(nil).Send(t, "GET", s.URL+"/api/v1/meetings/"+r.Room+"/invitation.ics?at=2030-01-01T00:00:00Z&code="+r.code, "")
		digits := strings.ReplaceAll(r.code, "-", "")
		if want := `\ntel:+81312345678\,\,` + digits + ` (Tokyo)\nsip:` + digits + "@localhost:5080"; !strings.Contains(strings.ReplaceAll(file, "\r\n ", ""), want) {
			t.Errorf("the invitation lacks %s:\n%s", want, file)
		}

		host, guest := r.joinAs("Ann", r.HostToken), r.joinAs("Ben", "")
		if _, err := meeting.DialOut(t.Context(), guest, answeringNumber); !errors.Is(err, &wire.Error{Code: wire.Forbidden}) {
			t.Errorf("dial-out by a guest: %v", err)
		}
		must.Succeed(r.t, host.SetDoor(t.Context(), wire.Door{Locked: true}))
		r.awaitCallState(host, must.Get(meeting.DialOut(t.Context(), host, busyNumber))(t), wire.CallBusy)

		call := must.Get(meeting.DialOut(t.Context(), host, ringingNumber))(t)
		r.awaitCallState(host, call, wire.CallRinging)
		must.Succeed(r.t, meeting.CancelDialOut(t.Context(), host, call))
		r.awaitCallState(host, call, wire.CallCanceled)
		_, err := r.startCall((<-dialer.canceled).Ticket)()
		r.wantReason(err, phonelink.Ended)

		r.awaitCallState(host, must.Get(meeting.DialOut(t.Context(), host, answeringNumber))(t), wire.CallAnswered)
		r.converse(guest, must.Get(r.startCall((<-dialer.answered).Ticket)())(t), true)

		r.awaitCallState(host, must.Get(meeting.DialOut(t.Context(), host, ringingNumber))(t), wire.CallRinging)
		must.Succeed(r.t, host.Leave(t.Context()))
		<-dialer.canceled
	})
}
