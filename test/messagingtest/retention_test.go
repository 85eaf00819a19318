//go:build linux

package messagingtest

import (
	"bytes"
	"database/sql"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// runCtl runs sotto ctl, and returns its output with single spaces between the words.
func runCtl(t *testing.T, lab *messaginglab.Lab, args ...string) string {
	t.Helper()
	out := must.Get(lab.Run(must.Context(t), append([]string{"ctl", "--config", lab.ConfigFile}, args...)...))(t)
	return strings.Join(strings.Fields(out), " ")
}

func expectOutput(t *testing.T, out string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(out, part) {
			t.Errorf("no %q in: %s", part, out)
		}
	}
}

func expectTexts(t *testing.T, space *messaging.Space, want ...string) {
	t.Helper()
	if diff := cmp.Diff(want, readTexts(t, space)); diff != "" {
		t.Errorf("messages (-want +got):\n%s", diff)
	}
}

// sendWithAttachment sends a message with a file whose content is the message's text.
func sendWithAttachment(t *testing.T, space *messaging.Space, text, name string) messaging.Message {
	t.Helper()
	file := messaging.NewFile(name, int64(len(text)))
	must.Succeed(t, space.Upload(must.Context(t), &file, strings.NewReader(text), nil))
	return must.Get(space.Send(must.Context(t), messaging.Draft{Text: text, Files: []messaging.File{file}}))(t)
}

// queryCore runs a statement on the appliance's database, and returns its number if it has one.
func queryCore(t *testing.T, lab *messaginglab.Lab, statement string, args ...any) (n int64) {
	t.Helper()
	db := must.Get(sql.Open("sqlite", "file:"+filepath.Join(lab.DataDir, "core.db")+"?_pragma=busy_timeout(60000)"))(t)
	defer db.Close()
	if strings.HasPrefix(statement, "SELECT") {
		must.Succeed(t, db.QueryRow(statement, args...).Scan(&n))
	} else {
		must.Get(db.Exec(statement, args...))(t)
	}
	return n
}

// awaitStoredFiles waits until the blob directory holds as many chunks as the messages have files.
func awaitStoredFiles(t *testing.T, lab *messaginglab.Lab, want int) {
	t.Helper()
	must.Eventually(t, func() error {
		got := 0
		err := filepath.WalkDir(filepath.Join(lab.DataDir, "files"), func(_ string, entry fs.DirEntry, err error) error {
			if err == nil && !entry.IsDir() {
				got++
			}
			return err
		})
		if err == nil && got != want {
			err = fmt.Errorf("%d blobs, want %d", got, want)
		}
		return err
	})
}

// Expired messages leave the database, the blobs and the index; held ones stay; and a start with a
// clock that is far ahead deletes nothing (rows RT1, E4).
func TestRetentionAndLegalHold(t *testing.T) {
	t.Parallel()
	lab := messaginglab.Start(t, "[messaging]\nwrites_per_second = 1000\n")
	alice, bob := lab.Admin, must.Get(lab.SignUp(must.Context(t), "Bob"))(t)
	officer := must.Get(lab.SignUp(must.Context(t), "Olivia", "compliance"))(t)
	must.Succeed(t, lab.EnableService(must.Context(t), "search"))
	expectOutput(t, runCtl(t, lab, "messaging", "settings"), "retention days 0")
	for setting, cause := range map[string]string{"days=-1": "want 1 to 36500", "days=1.5": "days: expected integer"} {
		if out, err := lab.Run(must.Context(t), "ctl", "--config", lab.ConfigFile, "messaging", "settings", "set", "retention", setting, "--yes"); err == nil || !strings.Contains(out, cause) {
			t.Errorf("%s: %s", setting, out)
		}
	}
	runCtl(t, lab, "messaging", "settings", "set", "retention", "days=30", "--yes")

	plain, bySpace := must.Get(alice.CreateGroup(must.Context(t), messaging.Group{}))(t), must.Get(alice.CreateGroup(must.Context(t), messaging.Group{}))(t)
	byAccount := must.Get(alice.OpenDirect(must.Context(t), bob.Account()))(t)
	scope := messaging.HoldScope{Accounts: []string{bob.Account()}, Spaces: []string{bySpace.ID()}}
	expectCode(t, alice.Holds().Place(must.Context(t), "case-7", scope), "forbidden")
	must.Succeed(t, officer.Holds().Place(must.Context(t), "case-7", scope))
	expectCode(t, alice.Holds().Release(must.Context(t), "case-7"), "forbidden")

	old := sendWithAttachment(t, plain, "budget that expires", "a.txt")
	ciphertext := fetchStored(t, lab, alice, old).Content.Data
	held := sendWithAttachment(t, bySpace, "budget held by space", "b.txt")
	send(t, byAccount, "budget held by account")
	must.Succeed(t, byAccount.Delete(must.Context(t), sendWithAttachment(t, byAccount, "deleted under the hold", "c.txt").Sequence))
	awaitHits(t, alice, "budget", "budget held by account", "budget held by space", "budget that expires")

	// To the appliance, moving all stored times back is the same as moving its clock ahead.
	age := (40 * 24 * time.Hour).Microseconds()
	runCtl(t, lab, "messaging", "expire")
	must.Succeed(t, lab.Stop())
	queryCore(t, lab, `UPDATE msg_message SET created = created - ?`, age)
	queryCore(t, lab, `UPDATE retention_clock SET at = at - ?`, age)
	must.Succeed(t, lab.Restart(must.Context(t)))
	expectOutput(t, runCtl(t, lab, "messaging", "expire"), "expired messages 0 ")
	expectTexts(t, plain, "budget that expires")

	// The 40 days have really passed.
	must.Succeed(t, lab.Stop())
	queryCore(t, lab, `UPDATE retention_clock SET at = ?, jump = 0, elapsed = 0`, time.Now().UnixMicro())
	must.Succeed(t, lab.Restart(must.Context(t)))
	send(t, plain, "recent")
	w := watch(t, alice, nil)
	const countFirstMessages = `SELECT count(*) FROM msg_index_block JOIN msg_index_data USING (space, number) WHERE lowest = 1`
	if indexed := queryCore(t, lab, countFirstMessages); indexed != 3 {
		t.Errorf("the first messages of %d spaces are in the index, want 3", indexed)
	}
	expectOutput(t, runCtl(t, lab, "messaging", "expire"), "expired messages 1 ")
	await(t, w, func(e *messaging.SpaceEvent) bool { return e.Space.ID() == plain.ID() })
	if info := must.Get(plain.Info(must.Context(t)))(t); info.Expired != old.Sequence {
		t.Errorf("expired up to %d, want %d", info.Expired, old.Sequence)
	}
	expectTexts(t, plain, "recent")
	expectTexts(t, bySpace, "budget held by space")
	expectTexts(t, byAccount, "budget held by account")
	awaitHits(t, alice, "budget", "budget held by account", "budget held by space")
	awaitStoredFiles(t, lab, 2)
	if got := must.Get(io.ReadAll(bySpace.OpenFile(must.Context(t), held.Files[0])))(t); string(got) != held.Text {
		t.Errorf("the held file has %q", got)
	}
	if indexed, revisions := queryCore(t, lab, countFirstMessages), queryCore(t, lab, `SELECT count(*) FROM msg_revision`); indexed != 2 || revisions != 1 {
		t.Errorf("%d first messages in the index and %d revisions, want 2 and 1", indexed, revisions)
	}

	must.Succeed(t, officer.Holds().Release(must.Context(t), "case-7"))
	expectOutput(t, runCtl(t, lab, "messaging", "expire"), "expired messages 3 released from holds 1 ")
	awaitStoredFiles(t, lab, 0)
	awaitHits(t, alice, "budget")
	if holds := must.Get(officer.Holds().List(must.Context(t)))(t); len(holds) != 1 || holds[0].PlacedBy != officer.Account() || holds[0].ReleasedBy != officer.Account() {
		t.Errorf("holds: %+v", holds)
	}
	user, _, _ := strings.Cut(officer.Account(), "@")
	expectOutput(t, runCtl(t, lab, "activity", "--actor", user), "place-hold", "release-hold", "case-7")
	expectOutput(t, runCtl(t, lab, "activity"), "set-messaging-retention", "not a compliance officer")

	must.Succeed(t, lab.Stop())
	for _, file := range must.Get(filepath.Glob(filepath.Join(lab.DataDir, "core.db*")))(t) {
		if bytes.Contains(must.Get(os.ReadFile(file))(t), ciphertext[:32]) {
			t.Errorf("%s still holds the expired ciphertext", file)
		}
	}
}
