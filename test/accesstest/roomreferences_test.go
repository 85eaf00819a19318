//go:build linux

package accesstest

import (
	"net/http"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/siptest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func TestLogsAndReadOnlyRolesGetNoRoomID(t *testing.T) {
	suite.Require(t, suite.Access)
	a := siptest.StartAppliance(t, "[recording]\nenabled = true\nconnector = false\n")
	web, m := appliancelab.NewClient(nil), a.NewMeeting(t)
	ctl := func(args ...string) string { return strings.TrimSpace(must.Get(a.Ctl(must.Context(t), args...))(t)) }
	reference, compact := id.FormatReference(m.Room), strings.ReplaceAll(m.Room, "-", "")
	check := func(what, text string) {
		t.Helper()
		plain := strings.ToLower(strings.ReplaceAll(text, "-", ""))
		if strings.Contains(plain, compact[16:]) || strings.Contains(plain, strings.ReplaceAll(m.Code, "-", "")) || !strings.Contains(text, reference) {
			t.Errorf("%s has the room's ID or code, or lacks its reference:\n%s", what, text)
		}
	}
	conn, _ := web.JoinRoom(t, a.URL, m.Room, "")
	appliancelab.DiscardEvents(t, conn)
	web.Send(t, http.MethodPost, a.URL+"/whip/"+strings.ToUpper(compact), "malformed", "Content-Type", "application/sdp")
	ctl("recording", "start", reference)
	ctl("recording", "stop", reference)
	var stored struct{ Recordings []admin.StoredRecording }
	must.WaitFor(t, "the recording", func() bool {
		return a.Admin(must.Context(t), http.MethodGet, "/recordings", nil, &stored) == nil && len(stored.Recordings) == 1 && !stored.Recordings[0].Running
	})
	for number, meeting := range map[string]string{"100": compact, "101": m.Code} {
		a.CallAdmin(t, http.MethodPut, "sip/routes/r"+number, map[string]string{"direction": "inbound", "number": number, "meeting": meeting}, nil)
	}
	caller := a.NewScript(t, m.Code, "udp")
	caller.Expect(t, 200, "INVITE", caller.SDP("sendrecv"))
	caller.Ack(t, "")
	a.AwaitOutput(t, "sip: caller joined")
	caller.Expect(t, 200, "BYE", "")
	must.WaitFor(t, "the call record", func() bool { return strings.Contains(ctl("sip", "cdrs", "--json"), m.Room) })

	filter := "?room=" + reference
	for role, paths := range map[string][]string{
		"viewer":     {"/conferences", "/conferences/" + reference, "/conferences/" + reference + "/encryption", "/conferences/" + reference + "/recording", "/sip/routes"},
		"security":   {"/conferences", "/activity", "/sip/cdrs" + filter},
		"compliance": {"/activity" + filter, "/activity.csv", "/sip/cdrs.csv", "/recordings" + filter, "/recordings/" + stored.Recordings[0].ID + "/archive"},
	} {
		bearer := "Bearer " + ctl("admin-tokens", "create", role, "--role", role)
		for _, path := range paths {
			status, text := web.Send(t, http.MethodGet, a.AdminURL+"/admin/v1"+path, "", "Authorization", bearer)
			if check(role+" "+path, text); (status == http.StatusOK) == strings.HasSuffix(path, "/recording") { // which has stopped
				t.Errorf("%s %s: status %d", role, path, status)
			}
		}
	}
	_, metrics := web.Send(t, http.MethodGet, a.AdminURL+"/metrics", "")
	check("the log or the metrics", a.Log()+metrics)
	if status, _ := web.Send(t, http.MethodPost, a.URL+"/api/v1/meetings/"+reference+"/token", ""); status != http.StatusNotFound {
		t.Errorf("a join token for the reference: status %d", status)
	}
	integration := lab.WriteFile(t, "token", ctl("admin-tokens", "create", "backend", "--role", "integration"))
	if list := ctl("--token", integration, "conferences", "list"); !strings.Contains(list, m.Room) || !strings.Contains(list, reference) {
		t.Errorf("a role that issues tokens sees:\n%s", list)
	}
}
