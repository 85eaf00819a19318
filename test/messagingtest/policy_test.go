//go:build linux

package messagingtest

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"filippo.io/age"
	"github.com/google/go-cmp/cmp"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// Rows X1, X4, L2, RT3.
func TestContactRulesExportAndErasure(t *testing.T) {
	t.Parallel()
	lab := messaginglab.Start(t, "[messaging]\nwrites_per_second = 1000\n")
	alice, bob := lab.Admin, must.Get(lab.SignUp(must.Context(t), "Bob"))(t)
	space := must.Get(alice.CreateGroup(must.Context(t), messaging.Group{Title: "予算", Members: []string{bob.Account()}}))(t)
	bobs := must.Get(bob.Space(must.Context(t), space.ID()))(t)
	root := sendWithAttachment(t, space, "見積書 <b>&</b>", "../見積書.txt")
	must.Get(bobs.Send(must.Context(t), messaging.Draft{Text: "Bob's reply", Thread: root.Sequence}))(t)
	must.Succeed(t, bobs.React(must.Context(t), root, "👍"))
	postCopy(t, lab, alice, space, fetchStored(t, lab, alice, root))
	sendWithAttachment(t, bobs, "Bob's file", "notes.txt")

	t.Run("export", func(t *testing.T) {
		var buffer bytes.Buffer
		must.Succeed(t, bob.Export(must.Context(t), &buffer))
		archive := must.Get(zip.NewReader(bytes.NewReader(buffer.Bytes()), int64(buffer.Len())))(t)
		expectOutput(t, string(must.Get(fs.ReadFile(archive, "export.json"))(t)), `"format": 1`, `"title": "予算"`, `"messages": 4`, `"email": "admin@mail.example"`)
		type record struct {
			Text, Error string
			Thread      int64
			Reactions   map[string][]string
			Files       []struct{ Name, Path string }
		}
		var records []record
		for line := range bytes.Lines(must.Get(fs.ReadFile(archive, "spaces/"+space.ID()+"/messages.jsonl"))(t)) {
			var r record
			must.Succeed(t, json.Unmarshal(line, &r))
			records = append(records, r)
		}
		if len(records) != 4 || len(records[0].Files) != 1 {
			t.Fatalf("records: %+v", records)
		}
		file := records[0].Files[0]
		got := []any{records[0].Text, records[0].Reactions["👍"], file.Name, string(must.Get(fs.ReadFile(archive, file.Path))(t)), records[1].Text, records[1].Thread, records[2].Error != ""}
		if diff := cmp.Diff([]any{root.Text, []string{bob.Account()}, "../見積書.txt", root.Text, "Bob's reply", root.Sequence, true}, got); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}
		if strings.Contains(file.Path, "..") {
			t.Errorf("the file has the path %s", file.Path)
		}
	})

	t.Run("external communication", func(t *testing.T) {
		create := func() string {
			in := map[string]any{"id": "00000000-0000-4000-8000-000000000001", "kind": "direct", "members": []any{map[string]string{"account": "u_x@partner.example", "role": "participant"}}}
			return tryRequest(t, lab, alice, "POST", "/spaces", in)
		}
		expectOutput(t, create(), "403", "does not allow external communication with partner.example")
		expectOutput(t, runCtl(t, lab, "messaging", "-organization", wire.DomainOf(alice.Account()), "settings", "set", "contacts", "external=Partner.example,b.example"), `["partner.example","b.example"]`)
		expectOutput(t, create(), "partner.example does not allow")
	})

	t.Run("rules", func(t *testing.T) {
		runCtl(t, lab, "groups", "create", "Trading Desk")
		runCtl(t, lab, "groups", "add", "Trading Desk", "bob@mail.example")
		runCtl(t, lab, "messaging", "rules", "add", "deny", "group:Trading Desk", "*")
		device := must.Get(lab.SignIn(must.Context(t), "Bob"))(t) // its token names the group
		_, err := device.OpenDirect(must.Context(t), alice.Account())
		expectCode(t, err, "forbidden")
		_, err = space.Send(must.Context(t), messaging.Draft{Text: "across the barrier"})
		expectCode(t, err, "forbidden")

		exception := []string{"messaging", "rules", "add", "-position", "1", "allow", "account:admin@mail.example", "account:" + bob.Account()}
		expectOutput(t, runCtl(t, lab, exception...), "1 allow account:"+alice.Account(), "2 deny group:g_")
		must.Get(device.OpenDirect(must.Context(t), alice.Account()))(t)
		expectOutput(t, runCtl(t, lab, "messaging", "rules", "delete", "2"), "1 allow")
	})

	t.Run("erasure", func(t *testing.T) {
		if _, err := lab.Run(must.Context(t), "ctl", "--config", lab.ConfigFile, "messaging", "erase", "bob@mail.example"); err == nil {
			t.Error("the erasure needed no confirmation")
		}
		w := watch(t, alice, nil)
		expectOutput(t, runCtl(t, lab, "messaging", "erase", "-yes", "bob@mail.example"), "messages 2 reactions 1")
		await(t, w, func(e *messaging.MessageEvent) bool { return e.Message.Deleted })
		if m := must.Get(space.Message(must.Context(t), root.Sequence))(t); m.Text != root.Text || len(m.Reactions) != 0 {
			t.Errorf("Alice's message is %+v", m)
		}
		awaitStoredFiles(t, lab, 1)
		expectOutput(t, runCtl(t, lab, "activity"), "erase-messaging-account", bob.Account())
	})
}

// After the loss of the data directory, a new device reads the messages, and the settings and holds
// are in force.
func TestRestoreBringsBackReadableMessages(t *testing.T) {
	suite.Require(t, suite.Messaging)
	t.Parallel()
	lab := messaginglab.Start(t, "")
	officer := must.Get(lab.SignUp(must.Context(t), "Olivia", "compliance"))(t)
	space := must.Get(lab.Admin.CreateGroup(must.Context(t), messaging.Group{Title: "Plans", Members: []string{officer.Account()}}))(t)
	send(t, space, "under the first key")
	must.Succeed(t, space.Members().Remove(must.Context(t), officer.Account()))
	must.Succeed(t, officer.Holds().Place(must.Context(t), "case-7", messaging.HoldScope{Spaces: []string{space.ID()}}))
	must.Get(space.Edit(must.Context(t), send(t, space, "draft"), messaging.Draft{Text: "二番目の鍵"}))(t)
	runCtl(t, lab, "messaging", "settings", "set", "retention", "days=90")

	dir := filepath.Join(filepath.Dir(lab.DataDir), "safe")
	must.Succeed(t, os.Mkdir(dir, 0o755))
	key, sealKey := filepath.Join(dir, "backup-key"), filepath.Join(dir, "seal-key")
	must.Succeed(t, os.WriteFile(key, []byte(must.Get(age.GenerateX25519Identity())(t).String()), 0o600))
	must.Succeed(t, os.WriteFile(sealKey, must.Get(os.ReadFile(filepath.Join(lab.DataDir, "kms-seal", "key")))(t), 0o400))
	for name, command := range map[string][]string{
		"core":     {"backup", "--config", lab.ConfigFile},
		"kms":      {"kms", "backup", "--data", filepath.Join(lab.DataDir, "kms")},
		"identity": {"identity", "backup", "--data", filepath.Join(lab.DataDir, "identity")},
	} {
		must.Get(lab.Run(must.Context(t), append(command, "--key-file", key, "--output", filepath.Join(dir, name+".age"))...))(t)
	}
	must.Succeed(t, lab.Stop())
	must.Succeed(t, os.RemoveAll(lab.DataDir))
	must.Get(lab.Run(must.Context(t), "restore", "--config", lab.ConfigFile, "--from", dir, "--key-file", key, "--seal-key", sealKey))(t)
	must.Succeed(t, lab.Restart(must.Context(t)))

	restored := must.Get(must.Get(lab.SignIn(must.Context(t), "Admin"))(t).Space(must.Context(t), space.ID()))(t)
	send(t, restored, "after the restore")
	expectTexts(t, restored, "under the first key", "二番目の鍵", "after the restore")
	if title := must.Get(restored.Info(must.Context(t)))(t).Title; title != "Plans" {
		t.Errorf("the title is %q", title)
	}
	expectOutput(t, runCtl(t, lab, "messaging", "settings"), "retention days 90")
	if holds, revisions := must.Get(officer.Holds().List(must.Context(t)))(t), queryCore(t, lab, `SELECT count(*) FROM msg_revision`); len(holds) != 1 || revisions != 1 {
		t.Errorf("holds %+v, %d revisions", holds, revisions)
	}
}

// tryRequest calls the API without encrypting, and returns the status and the body of the response.
func tryRequest(t *testing.T, lab *messaginglab.Lab, c *messaging.Client, method, path string, in any) string {
	t.Helper()
	r := must.Get(http.NewRequestWithContext(must.Context(t), method, lab.URL+wire.BasePath+path, bytes.NewReader(must.Get(json.Marshal(in))(t))))(t)
	r.Header.Set("Content-Type", "application/json")
	response := must.Get(c.Identity().Appliance(lab.Transport).RoundTrip(r))(t)
	defer response.Body.Close()
	return fmt.Sprintf("%s: %s", response.Status, must.Get(io.ReadAll(response.Body))(t))
}
