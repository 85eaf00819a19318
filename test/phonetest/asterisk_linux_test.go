package phonetest

import (
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/feature/sip/prompt"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/siptest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const pbxPhone = `
[%s]
type=endpoint
context=from-internal
disallow=all
allow=ulaw
direct_media=no
aors=%[1]s
callerid=Desk %[1]s <%[1]s>
[%[1]s]
type=aor
contact=sip:%[2]s
`

// readPBXRecipe returns the code block of the manual that contains marker.
func readPBXRecipe(t *testing.T, marker string) string {
	t.Helper()
	parts := strings.Split(readFile(t, filepath.Join(suite.Root(t), "docs/operate/sip-extensions.md")), "```")
	for i := 1; i < len(parts); i += 2 {
		if _, code, _ := strings.Cut(parts[i], "\n"); strings.Contains(code, marker) {
			return code
		}
	}
	t.Fatalf("the manual has no code block with %q", marker)
	return ""
}

func TestAsteriskAsInTheManual(t *testing.T) {
	const music = 700
	c := startCompany(t)
	c.SIP = c.AddGateway(t, "").SIP
	address := fmt.Sprint("127.0.0.1:", siptest.FreePort(t))
	pjsip, phones := strings.Replace(readPBXRecipe(t, "type=endpoint"), "PASSWORD", password, 1), map[string]*siptest.Station{}
	for _, name := range []string{"2001", "2002", "carrier"} {
		phones[name] = c.newStation("127.0.0.3", name)
		phones[name].Gateway = address
		pjsip += fmt.Sprintf(pbxPhone, name, phones[name].Address)
	}
	extensions := readPBXRecipe(t, "[from-sotto]") + "[from-internal](+)\nexten => _2XXX,1,Dial(PJSIP/${EXTEN})"
	asterisk := siptest.StartAsterisk(t, address, pjsip, extensions, music)
	commands := strings.NewReplacer("sotto ctl ", "", "=PBX", "="+address+" keepaliveSeconds=1", "PASSWORD-FILE", lab.WriteFile(t, "password", password), "'", "")
	for command := range strings.Lines(commands.Replace(readPBXRecipe(t, "--preset asterisk"))) {
		c.ctl(command, ".")
	}
	awaitTrunkReady(t, c.Appliance, "pbx", true)
	dana := c.addPhone("desk", c.addUser("dana", "301"))

	t.Log("each side sees the other's extension and name")
	caller, callee := c.connect(dana, "2002", phones["2002"])
	checkInvite(t, callee, `From: "dana" <sip:301@`)
	c.talkAndHangUp(caller, callee)
	caller, callee = c.connect(phones["2001"], "301", dana)
	checkInvite(t, callee, `From: "Desk 2001" <sip:2001@`)
	c.talkAndHangUp(caller, callee)

	t.Log("a star code")
	caller = dana.Dial("*43")
	caller.Await("SIP/2.0 200")
	caller.Heard().AwaitTones(t, []int{dana.Tone}, nil)
	caller.Request(200, "BYE", "")

	t.Log("an emergency call names the phone to the PBX, and the public number to the carrier")
	caller, callee = c.connect(dana, "911", phones["carrier"])
	asterisk.AwaitOutput(t, `Emergency call from "dana" <301>`)
	checkInvite(t, callee, "INVITE sip:911@", "From: <sip:"+dialInNumber+"@")
	c.talkAndHangUp(caller, callee)

	t.Log("the crisis line")
	caller, callee = c.connect(dana, "988", phones["carrier"])
	checkInvite(t, callee, "INVITE sip:988@", "<sip:"+dialInNumber+"@")
	c.talkAndHangUp(caller, callee)

	t.Log("unassigned extensions")
	phones["2001"].Dial("399").Await("SIP/2.0 404")
	dana.Dial("2999").Await("SIP/2.0 404")

	t.Log("a call into an encrypted meeting, with a hold and two transfers")
	meeting, host := joinRequiredMeeting(t, c.Appliance)
	caller = phones["2001"].Dial("8000")
	caller.Await("SIP/2.0 200")
	caller.Heard().AwaitPrompt(t, "en", prompt.EnterCode)
	for _, key := range meeting.Code + "#" { // Asterisk passes them on as in RFC 4733
		caller.Request(200, "INFO", fmt.Sprintf("Signal=%c\r\nDuration=100\r\n", key), "Content-Type: application/dtmf-relay")
	}
	must.Succeed(t, client.AdmitTelephones(t.Context(), host.Client, host.AwaitKnock(t).Knock))
	guest := host.AwaitTelephones(t, 1)[0]
	checkMeetingAudio := func(call *siptest.StationCall) {
		t.Helper()
		host.Heard(guest.ID).AwaitTones(t, []int{call.Tone()}, []int{music})
		call.Heard().AwaitTones(t, hostTone, nil)
	}
	checkMeetingAudio(caller)
	heard := host.Heard(guest.ID).FromNow()
	caller.SetDirection("sendonly")
	<-time.After(2 * time.Second) // the music would play now
	caller.SetDirection("sendrecv")
	if checkMeetingAudio(caller); heard.HasTone(music, 0) {
		t.Error("the meeting has heard the music on hold")
	}
	caller.Request(202, "REFER", "", "Refer-To: <sip:2002@"+address+">")
	callee = phones["2002"].AwaitCall().Respond(200)
	host.AwaitParticipant(t, guest.ID, "the name after the transfer", func(p wire.Participant) bool { return p.Name == "Desk 2002" })
	checkMeetingAudio(callee)
	transferred := make(chan error, 1)
	id := c.awaitLegs(1)[0].ID
	go func() {
		transferred <- c.Admin(t.Context(), http.MethodPost, "/sip/calls/"+id+"/transfer", map[string]string{"target": "2001"}, nil)
	}()
	caller = phones["2001"].AwaitCall().Respond(200)
	must.Succeed(t, <-transferred)
	c.talkAndHangUp(caller, callee)

	t.Log("a call from the meeting")
	host.AwaitTelephones(t, 0)
	host.Dial(t, "2002")
	callee = phones["2002"].AwaitCall().Respond(200)
	guest = host.AwaitTelephones(t, 1)[0]
	checkMeetingAudio(callee)
	callee.Request(200, "BYE", "")
	c.awaitLegs(0)

	t.Log("a restart without the registrations")
	c.ctl("sip trunks set pbx pbx=false", ".") // no refresh is then due within the test
	asterisk.AwaitOutput(t, "expiration of 3600 seconds")
	asterisk.Kill()
	awaitTrunk(t, c.Appliance, func(s store.TrunkStatus) bool { return s.State == "down" })
	asterisk = siptest.StartAsterisk(t, address, pjsip, extensions, music)
	asterisk.AwaitOutput(t, "Added contact")
	c.talkAndHangUp(c.connect(phones["2001"], "301", dana))
}

// Only a PBX learns who calls, and only in calls that stay in the office or need help.
func TestCallerIdentityAtTrunks(t *testing.T) {
	t.Parallel()
	c := startCompany(t)
	c.SIP = c.AddGateway(t, "").SIP
	trunk, dana := c.addCarrier(), c.addPhone("desk", c.addUser("dana", "301"))
	must.Get(c.Ctl(t.Context(), "sip", "extensions", "set", "301", `displayName=D" <sip:1@x>, "ナ`))(t)
	c.ctl("sip routes set one direction=outbound number=5000 trunks=carrier", ".")
	c.ctl("sip calling set phonesDialOut=true emergencyTrunks=carrier emergencyCallback="+dialInNumber, ".")
	for _, isPBX := range []bool{false, true} {
		c.ctl(fmt.Sprint("sip trunks set carrier identityHeader=pai pbx=", isPBX), ".")
		for _, number := range []string{"5000", "911", outsideNumber} {
			caller, callee := dana.Dial(number), trunk.AwaitCall().Respond(486)
			caller.Await("Reason:")
			want := "<sip:" + dialInNumber + "@"
			if isPBX && number != outsideNumber {
				want = `"D' <sip:1@x>, 'ナ" <sip:301@`
			}
			checkInvite(t, callee, "From: "+want, "P-Asserted-Identity: "+want)
		}
	}
	c.ctl("sip routes set operator direction=outbound number=0 trunks=carrier", ".")
	caller, callee := dana.Dial("0"), trunk.AwaitCall().Respond(486)
	caller.Await("Reason:")
	checkInvite(t, callee, "INVITE sip:0@")
}
