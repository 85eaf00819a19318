package phonetest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/client/messaging"
	messagingwire "github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/phonecalls"
	"github.com/sotto-edge/sotto/internal/format/phoneline"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/siptest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// colleague is a signed-in user with an extension and a phone.
type colleague struct {
	*siptest.Station
	t    *testing.T
	site *messaginglab.Lab
	web  *messaging.Client
}

// startColleagues starts a company with messaging and a gateway. The extensions count from 201.
func startColleagues(t *testing.T, names ...string) (c *company, people []colleague) {
	suite.Require(t, suite.SIP)
	site := messaginglab.Start(t, "")
	c = &company{Appliance: siptest.Connect(t, siptest.Server{URL: site.URL}), t: t}
	c.Node = site.Node
	c.SIP = c.AddGateway(t, "").SIP
	c.ctl("sip calling set ringSeconds=120 callByName=true", ".")
	for i, name := range names {
		web := must.Get(site.SignUp(must.Context(t), name))(t)
		user, _, _ := strings.Cut(web.Account(), "@")
		c.ctl(fmt.Sprintf("sip extensions set %d user=%s", 201+i, user), user)
		people = append(people, colleague{c.addPhone(name, user), t, site, web})
	}
	return c, people
}

func (p colleague) callAPI(method, path string, in, out any) {
	t := p.t
	t.Helper()
	request := must.Get(http.NewRequestWithContext(must.Context(t), method, p.site.URL+path, bytes.NewReader(must.Get(json.Marshal(in))(t))))(t)
	request.Header.Set("Content-Type", "application/json")
	response := must.Get(p.web.Identity().Appliance(p.site.Transport).RoundTrip(request))(t)
	defer response.Body.Close()
	if response.StatusCode >= http.StatusMultipleChoices {
		t.Fatalf("%s %s: %s", method, path, response.Status)
	}
	must.Succeed(t, json.NewDecoder(response.Body).Decode(out))
}

// awaitLatestCall waits until the newest entry of the history has a state.
func (p colleague) awaitLatestCall(state string) phonecalls.PhoneCall {
	p.t.Helper()
	var history phonecalls.PhoneCalls
	must.WaitFor(p.t, "a call that is "+state, func() bool {
		history.Calls = nil
		p.callAPI(http.MethodGet, messagingwire.BasePath+"/phone/calls", nil, &history)
		return len(history.Calls) > 0 && history.Calls[0].State == state
	})
	return history.Calls[0]
}

// dialAsHost returns the cause of the failure of a call from a new meeting.
func (p colleague) dialAsHost(target string) string {
	t, ctx := p.t, must.Context(p.t)
	var meeting wire.Meeting
	var reply wire.TokenReply
	p.callAPI(http.MethodPost, "/api/v1/meetings", struct{}{}, &meeting)
	p.callAPI(http.MethodPost, "/api/v1/meetings/"+meeting.Room+"/token", wire.TokenRequest{HostToken: meeting.HostToken}, &reply)
	host := must.Get(client.Join(ctx, client.Config{URL: p.site.URL, Plaintext: true, TLS: appliancelab.InsecureTLS(), Token: reply.Token, Name: "Host"}))(t)
	defer host.Close()
	must.Get(client.DialOut(ctx, host, target))(t)
	for {
		select {
		case event := <-host.Events():
			if call, ok := event.(*wire.CallChanged); ok && call.Cause != "" {
				return call.Cause
			}
		case <-ctx.Done():
			return ""
		}
	}
}

// C13: a busy phone ends a call at once, unless a web client could still answer.
func TestBusyPhoneWaitsOnlyForWebClients(t *testing.T) {
	c, people := startColleagues(t, "ann")
	ann, lobby := people[0], c.addPhone("lobby", "")
	caller := lobby.Dial("201")
	ann.AwaitCall().Respond(486)
	caller.Await("SIP/2.0 486")
	if from := ann.awaitLatestCall(phoneline.Missed).Party; from != (phoneline.Party{Number: "lobby", Verified: true}) {
		t.Errorf("the missed call is from %+v", from)
	}

	defer must.Get(ann.web.Watch(must.Context(t), nil))(t).Close()
	caller = lobby.Dial("201")
	ann.AwaitCall().Respond(486)
	c.awaitLegs(1)
	call := ann.awaitLatestCall(phoneline.Ringing)
	ann.callAPI(http.MethodPatch, messagingwire.BasePath+"/phone/calls/"+call.ID, phonecalls.PhoneCallChange{Action: "decline"}, &call)
	caller.Await("SIP/2.0 603")
}

// C13: neither a call nor a transfer connects the phones of users whom a contact rule separates.
func TestContactRulesApplyToPhones(t *testing.T) {
	c, people := startColleagues(t, "ann", "bob", "eve")
	ann, bob, eve, lobby := people[0], people[1], people[2], c.addPhone("lobby", "")
	c.ctl("messaging rules add deny account:"+ann.web.Account()+" account:"+bob.web.Account(), ".")
	caller, first := c.connect(ann.Station, "203", eve.Station)
	for _, target := range []string{"202", "bob"} {
		ann.Dial(target).Await("SIP/2.0 403", "contact rule")
		expectTransfer(first, referTo(target), 403)
		expectTransfer(caller, referTo(target), 403)
		if cause := ann.dialAsHost(target); cause != "contact-rule" {
			t.Errorf("a host's call to %s fails with %q", target, cause)
		}
	}
	if bob.CountCalls() > 0 {
		t.Fatal("the phone rang")
	}
	consultation, target := eve.Dial("202"), bob.AwaitCall().Respond(180)
	consultation.Await("SIP/2.0 180")
	expectTransfer(first, consultation.FormatReferTo(), 403)
	c.checkAudio(consultation, target.Respond(200))
	expectTransfer(first, consultation.FormatReferTo(), 403)
	c.checkAudio(caller, first)

	c.Kill()
	ann.Dial("202").Await("SIP/2.0 503", "contact rules")
	c.connect(lobby, "202", bob.Station)
}
