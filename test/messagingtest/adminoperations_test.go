//go:build linux

package messagingtest

import (
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// A13, AD4: the admin API as the console uses it, with every route tested for every role.
func TestAdminAPI(t *testing.T) {
	t.Parallel()
	backups := must.Get(os.MkdirTemp("", "sotto-backups-"))(t)
	t.Cleanup(func() { must.Succeed(t, os.RemoveAll(backups)) })
	must.Succeed(t, os.Chmod(backups, 0o711)) // for services with users of their own
	receiver := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	t.Cleanup(receiver.Close)
	lab := messaginglab.Start(t, fmt.Sprintf("[backup]\nkeys = [%q]\nto = [%q]\n[webhooks]\nurls = [%q]\n[sip]\nenabled = true\nlisten = \"127.0.0.1:0\"\ntls_listen = \"\"\n",
		must.Get(age.GenerateX25519Identity())(t).Recipient(), backups, receiver.URL+"/classified"))
	root := newRootCaller(t, lab)
	must.Eventually(t, func() error {
		if status, response := root.send(t, "GET", "/admin/v1/sip/trunks", ""); status != 200 {
			return fmt.Errorf("no gateway: %s", response)
		}
		return nil
	})

	awaitBackups(t, root, time.Time{})
	var request adminops.BackupRequest
	must.Succeed(t, json.Unmarshal([]byte(root.expect(t, 202, "POST", "/backups", "")), &request))
	room := startAudioMeeting(t, lab, root)

	t.Run("access matrix", func(t *testing.T) { checkAccessMatrix(t, lab, root) })
	t.Run("token lifecycle", func(t *testing.T) { checkTokenLifecycle(t, lab, root) })
	t.Run("account", func(t *testing.T) { checkAccountOnAdminListener(t, lab) })
	t.Run("diagnostics", func(t *testing.T) { checkDiagnostics(t, root) })
	t.Run("quality", func(t *testing.T) { checkQuality(t, root, room) })
	t.Run("usage", func(t *testing.T) { checkUsage(t, lab, root, room) })
	t.Run("backups", func(t *testing.T) {
		awaitBackups(t, root, request.RequestedAt)
		must.Eventually(t, func() error {
			for _, service := range []string{"core", "kms", "identity", "sip"} {
				if files := getAdmin[adminops.BackupFileList](t, root, "/backups/files?service="+service).Files; len(files) < 2 || files[0].Full || !files[len(files)-1].Full {
					return fmt.Errorf("%s: %+v, want an incremental and a full backup", service, files)
				}
			}
			return nil
		})
		if d := getAdmin[adminops.BackupDestinationList](t, root, "/backups/destinations").Destinations[0]; d.UsedBytes == 0 || d.FreeBytes == nil || d.Error != "" {
			t.Errorf("the use of the destination: %+v", d)
		}
		root.expect(t, 404, "GET", "/backups/files?destination=/elsewhere", "")
	})
}

func awaitBackups(t *testing.T, root adminCaller, since time.Time) {
	t.Helper()
	must.Eventually(t, func() error {
		all := getAdmin[adminops.BackupStatusList](t, root, "/backups").Backups
		if len(all) != 4 || slices.ContainsFunc(all, func(s adminops.BackupStatus) bool { return s.Bytes == 0 || s.LastBackupAt.Before(since) }) {
			return fmt.Errorf("backups: %+v", all)
		}
		return nil
	})
}

// startAudioMeeting joins a speaker, who sends 40 kbit/s of payload until the test ends, and a listener.
func startAudioMeeting(t *testing.T, lab *messaginglab.Lab, root adminCaller) (room string) {
	var meeting admin.Meeting
	must.Succeed(t, json.Unmarshal([]byte(root.expect(t, 201, "POST", "/conferences", "{}")), &meeting))
	join := func(name string, publish ...client.Publication) *client.Client {
		c := must.Get(client.Join(must.Context(t), client.Config{
			URL: lab.URL, Room: meeting.Room, HostToken: meeting.HostToken, Name: name, Publish: publish, AutoSubscribe: true, Plaintext: true,
			TLS: &tls.Config{InsecureSkipVerify: true},
		}))(t)
		t.Cleanup(func() { _ = c.Close() }) // the meeting may have ended
		return c
	}
	microphone := join("speaker", client.Publication{Source: wire.Microphone}).Local(wire.Microphone)
	join("listener")
	done := make(chan struct{})
	t.Cleanup(func() { <-done })
	go func() {
		defer close(done)
		tick := time.NewTicker(20 * time.Millisecond)
		defer tick.Stop()
		for t.Context().Err() == nil {
			<-tick.C
			_ = client.WriteAudioFrame(microphone, client.AudioFrame{Data: make([]byte, 100), Duration: 20 * time.Millisecond, Level: 20, Voice: true})
		}
	}()
	return meeting.Room
}

func checkQuality(t *testing.T, root adminCaller, room string) {
	must.Eventually(t, func() error {
		byName := map[string]adminops.ParticipantQuality{}
		for _, p := range getAdmin[adminops.Quality](t, root, "/conferences/"+room+"/quality").Participants {
			byName[p.Name] = p
		}
		speaker, listener := byName["speaker"], byName["listener"]
		isPlausible := func(bitrate int64) bool { return bitrate > 20_000 && bitrate < 80_000 }
		if !isPlausible(speaker.UplinkBitrate) || !isPlausible(listener.DownlinkBitrate) || speaker.DownlinkBitrate != 0 || listener.UplinkBitrate != 0 ||
			speaker.Score < 1 || listener.Score < 1 {
			return fmt.Errorf("quality: %+v", byName)
		}
		return nil
	})
}

func checkUsage(t *testing.T, lab *messaginglab.Lab, root adminCaller, room string) {
	space := must.Get(lab.Admin.CreateGroup(must.Context(t), messaging.Group{Title: "Notes"}))(t)
	send(t, space, "one")
	send(t, space, "two")
	root.expect(t, 204, "DELETE", "/conferences/"+room, "")
	must.Eventually(t, func() error {
		report := getAdmin[adminops.UsageReport](t, root, "/reports/usage")
		if u := report.Total; len(report.Days) != 30 || u.Meetings != 1 || u.MeetingMinutes == 0 || u.Participants != 2 ||
			u.ParticipantMinutes < u.MeetingMinutes || u.Messages != 2 || u.ActiveUsers != 1 {
			return fmt.Errorf("usage: %+v", u)
		}
		return nil
	})
	export := must.Get(lab.Run(must.Context(t), "ctl", "--config", lab.ConfigFile, "usage", "--csv", "--from=2020-02-28", "--to=2020-02-29"))(t)
	if want := "date,meetings,meetingMinutes,participants,participantMinutes,calls,callMinutes,messages,activeUsers,turnBytes\r\n" +
		"2020-02-28,0,0,0,0,0,0,0,0,0\r\n2020-02-29,0,0,0,0,0,0,0,0,0\r\n"; export != want {
		t.Errorf("CSV:\n%s", export)
	}
	for _, query := range []string{"from=2020-02-30", "from=2020-01-02&to=2020-01-01", "from=2020-01-01&to=2024-01-01"} {
		root.expect(t, 422, "GET", "/reports/usage?"+query, "")
	}
}

func checkDiagnostics(t *testing.T, root adminCaller) {
	if node := getAdmin[adminops.Health](t, root, "/health").Nodes[0]; !node.Ready || node.Participants != 2 || len(node.Services) < 3 {
		t.Errorf("health: %+v", node)
	}
	findings := getAdmin[adminops.FindingList](t, root, "/doctor").Findings
	if !slices.ContainsFunc(findings, func(f adminops.Finding) bool { return f.Check == "kms" && f.Status == "ok" }) {
		t.Errorf("doctor: %+v", findings)
	}
	document := getAdmin[adminops.Configuration](t, root, "/config").Document
	if strings.Contains(document, "classified") || !strings.Contains(document, `urls = ["********"]`) {
		t.Errorf("the webhook URL is not masked:\n%s", document)
	}
	validate := func(document string) (result adminops.ConfigValidation) {
		body := must.Get(json.Marshal(adminops.ConfigDocument{Document: document}))(t)
		must.Succeed(t, json.Unmarshal([]byte(root.expect(t, 200, "POST", "/config/validate", string(body))), &result))
		return result
	}
	if result := validate(regexp.MustCompile(`\nport = \d+\n`).ReplaceAllString(document, "\nport = 5000\n")); !result.Valid || !slices.Equal(result.NeedsRestart, []string{"media.port"}) {
		t.Errorf("the running configuration with another port: %+v", result)
	}
	if result := validate("[media]\nport = 70000\n"); result.Valid || result.Errors[0].Line != 2 || result.Errors[0].Key != "media.port" {
		t.Errorf("an invalid port: %+v", result)
	}
}
