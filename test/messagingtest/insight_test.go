//go:build linux

package messagingtest

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/feature/messaging/metadata"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// E6: meetings, messages, files, storage use and logs can be found without a shell.
func TestAdministratorsFindPastActivity(t *testing.T) {
	t.Parallel()
	lab := messaginglab.Start(t, "")
	root, auditor := newRootCaller(t, lab), newTokenCaller(t, lab, "auditor", "security")
	room := startAudioMeeting(t, lab, root)
	space := must.Get(lab.Admin.CreateGroup(must.Context(t), messaging.Group{}))(t)
	sent := must.Get(space.Send(must.Context(t), messaging.Draft{Text: "regretted"}))(t)
	must.Succeed(t, space.Delete(must.Context(t), sent.Sequence))
	sendFiles(t, space, uploadFile(t, space, "plan", make([]byte, 1234)))

	events := getAdmin[metadata.SpaceEvents](t, auditor, "/messaging/events?search="+lab.Admin.Account()).Events
	if len(events) < 2 || events[0].Event != "file.shared" || events[0].Files[0].Bytes != 1234 || events[1].DeletedBy == "" || events[1].Space != space.ID() {
		t.Errorf("events: %+v", events)
	}
	if got := getAdmin[metadata.SpaceStorage](t, auditor, "/messaging/storage"); got.Messages != 1 || got.MessageBytes == 0 || got.FileBytes != 1234 {
		t.Errorf("spaces: %+v", got)
	}
	if got := getAdmin[adminops.StorageUse](t, auditor, "/storage"); got.DatabaseBytes < 100_000 || len(got.Disks) != 1 || got.Disks[0].FreeBytes == 0 {
		t.Errorf("storage: %+v", got)
	}
	logs := root.expect(t, 200, "GET", "/logs?limit=500", "")
	if !strings.Contains(logs, "root key created") || strings.Contains(logs, room) || strings.Contains(logs, "create-admin-token") {
		t.Errorf("logs: %s", logs)
	}
	must.Eventually(t, func() error {
		found := getAdmin[adminops.PastMeetings](t, auditor, "/history?search=listen").Meetings
		if len(found) != 1 || found[0].Room != id.FormatReference(room) || found[0].Participants != 2 || !found[0].Running {
			return fmt.Errorf("history: %+v", found)
		}
		return nil
	})
	if views := listActivity(t, auditor, "actor=token:auditor&hideReads=true"); len(views) > 0 {
		t.Errorf("page views: %+v", views)
	}
}
