//go:build linux

package installtest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/mediatest"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netns"
	"github.com/sotto-edge/sotto/test/lab/probe"
	"github.com/sotto-edge/sotto/test/lab/siptest"
)

// hostMeeting creates a meeting, whose host sends a repeated beep.
func (d *drill) hostMeeting(t *testing.T, policy wire.EncryptionPolicy) (wire.Meeting, *probe.Participant) {
	s := d.getServer(t)
	room := must.Get(client.OpenUnguardedMeeting(must.Context(t), "https://"+s.address, s.tlsConfig(), d.getMachine(t).run("cat "+drillData+"/owner-token")))(t)
	host := d.joinMeeting(t, room.Room, room.HostToken)
	must.Succeed(t, client.EncryptionOf(host.Client).SetPolicy(must.Context(t), policy, false))
	return room, host
}

func (d *drill) joinMeeting(t *testing.T, room, hostToken string) *probe.Participant {
	s := d.getServer(t)
	p := must.Get(probe.Join(must.Context(t), probe.Config{
		NoVideo: true, Audio: mediatest.NewSignal(t).Sounds[mediatest.FlashAt*50:][:10],
		Client: client.Config{URL: "https://" + hostName, TLS: s.tlsConfig(), Dial: s.dial, Room: room, HostToken: hostToken, Name: "Ann", E2EE: client.E2EEPreferred},
	}))(t)
	t.Cleanup(func() { _ = p.Close() })
	return p
}

func awaitCertifiedConnector(t *testing.T, host *probe.Participant) {
	t.Helper()
	must.WaitFor(t, "a certified connector", func() bool {
		return slices.ContainsFunc(client.EncryptionOf(host.Client).Status().Members, func(m client.GroupMember) bool {
			return m.Connector != "" && m.Certification.State == client.CertificationCertified
		})
	})
}

// awaitEncryptedAudio waits for several runs of frames, which together span a beep.
func awaitEncryptedAudio(t *testing.T, p *probe.Participant) {
	t.Helper()
	for range 10 {
		since := time.Now()
		must.Eventually(t, func() error { return p.CheckMedia(1, since) })
	}
	if n := p.PlaintextFrames(); n > 0 {
		t.Errorf("%d frames were not encrypted end to end", n)
	}
}

func isAudible(t *testing.T, file string) bool {
	_, level, _ := strings.Cut(string(mediatest.Tool(t, "ffmpeg", "-i", file, "-vn", "-af", "volumedetect", "-f", "null", "-")), "max_volume:")
	var dB float64
	_, err := fmt.Sscan(level, &dB)
	return err == nil && dB > -20
}

func (d *drill) recordMeeting(t *testing.T) {
	earlier := len(d.listRecordings(t))
	room, host := d.hostMeeting(t, wire.EncryptionRequired)
	guest := d.joinMeeting(t, room.Room, "")
	must.Succeed(t, host.StartRecording(must.Context(t)))
	awaitCertifiedConnector(t, guest)
	awaitEncryptedAudio(t, guest)
	must.Succeed(t, host.StopRecording(must.Context(t)), guest.Leave(must.Context(t)), host.Leave(must.Context(t)))
	d.checkRecordings(t, earlier+1)
}

func (d *drill) listRecordings(t *testing.T) []struct{ ID string } {
	var list struct{ Recordings []struct{ ID string } }
	must.Succeed(t, json.Unmarshal([]byte(d.getMachine(t).run("sotto ctl --json recording list")), &list))
	return list.Recordings
}

// checkRecordings decrypts every recording with its key from the KMS.
func (d *drill) checkRecordings(t *testing.T, want int) {
	recordings := d.listRecordings(t)
	if len(recordings) != want {
		t.Errorf("recordings: %v, want %d", recordings, want)
	}
	for _, r := range recordings {
		d.getMachine(t).run("cd /mnt/test; rm -f video.mp4; sotto recording export --service legal --key-file legal.key " + drillData + "/recordings/" + r.ID + " video.mp4")
		if !isAudible(t, d.shared+"/video.mp4") {
			t.Errorf("recording %s is silent", r.ID)
		}
	}
}

func (d *drill) callMeeting(t *testing.T) {
	d.getMachine(t).await("sotto ctl sip routes list", "+16502530000")
	d.getMachine(t).run("sotto ctl sip access set directRequireTls=false directRequireSrtp=false")
	room, host := d.hostMeeting(t, wire.EncryptionRequired)
	var code wire.CodeReply
	reply := sendRequest(t, d.getServer(t).httpClient(), http.MethodPost, "https://"+hostName+"/api/v1/meetings/"+room.Room+"/code", room.HostToken, "")
	must.Succeed(t, json.Unmarshal([]byte(reply), &code))
	phone := siptest.StartPhone(t, siptest.PhoneConfig{})
	phone.Call(t, "sip:"+strings.ReplaceAll(code.Code, "-", "")+"@127.0.0.1:5060")
	must.WaitFor(t, "the caller", func() bool { return len(host.Waiting()) > 0 })
	must.Succeed(t, client.AdmitTelephones(must.Context(t), host.Client, host.Waiting()[0].Knock))
	awaitCertifiedConnector(t, host)
	awaitEncryptedAudio(t, host)
	phone.Command(t, "hangup", "")
	must.Succeed(t, host.Leave(must.Context(t)))
}

// streamMeeting starts the stream as the operator, because only the web client can admit the
// connector to an encrypted meeting. It checks the connector's certification instead.
func (d *drill) streamMeeting(t *testing.T) {
	m := d.getMachine(t)
	m.await("sotto ctl stream connectors", " true ")
	room, host := d.hostMeeting(t, wire.EncryptionPreferred)
	m.run("sotto ctl stream start " + room.Room + " site")
	must.WaitFor(t, "an HLS segment with audio", func() bool {
		return slices.ContainsFunc(must.Get(filepath.Glob(d.shared+"/live/*.ts"))(t), func(segment string) bool { return isAudible(t, segment) })
	})
	m.run("sotto ctl stream stop " + room.Room)
	must.Succeed(t, host.Leave(must.Context(t)))
}

func relayThroughTURN(t *testing.T) {
	out := run(t, "turnutils_uclient", strings.Fields("-u ann -w relay-password -y -c -n 5 -z 10 "+netns.Address.String())...)
	must.Succeed(t, contains(out, "tot_recv_msgs=10", "Total lost packets 0 "))
}
