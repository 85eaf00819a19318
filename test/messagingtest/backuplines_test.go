package messagingtest

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// A drill that keeps running does not replace the original in the next restore. The two take turns at one address.
func TestRestoreAsksWhichLine(t *testing.T) {
	suite.Require(t, suite.Operations)
	l := startWithBackups(t, createDestination(t), "")
	must.Get(l.SignUp(must.Context(t), "Alice"))(t)
	openSpace := func() *messaging.Space {
		return must.Get(must.Get(l.SignIn(must.Context(t), "Alice"))(t).OpenDirect(must.Context(t), l.Admin.Account()))(t)
	}
	switchMachine := func(from, to string) {
		must.Succeed(t, l.Stop(), os.Rename(l.DataDir, l.DataDir+from), os.Rename(l.DataDir+to, l.DataDir), l.Restart(must.Context(t)))
	}
	backUpAndReport := func(want string) {
		l.expect(true, "backup")
		must.WaitFor(t, "the fault", func() bool {
			out, err := l.Run(must.Context(t), "doctor", "--config", l.ConfigFile)
			return err != nil && strings.Contains(out, "another copy of this installation wrote the line "+want)
		})
	}
	send(t, openSpace(), "before")
	l.expect(true, "backup")
	must.Succeed(t, l.Stop(), os.Rename(l.DataDir, l.DataDir+".original"))
	restore := "restore --kit " + l.kit
	out := must.Get(l.Run(must.Context(t), append(strings.Fields(restore), "--config", l.ConfigFile)...))(t)
	drill := regexp.MustCompile(`line of backups "(\w+)", whose parent is "original"`).FindStringSubmatch(out)[1]
	must.Succeed(t, l.Restart(must.Context(t)))
	l.expect(true, "backup")
	l.expect(true, restore+" --verify", "match the signed manifest")

	switchMachine(".drill", ".original")
	send(t, openSpace(), "after")
	backUpAndReport(`"` + drill)
	switchMachine(".original", ".drill")
	backUpAndReport(`"original"`)

	l.destroy()
	l.expect(false, restore, "--line original", "--line "+drill)
	l.expect(false, restore+" --line other", "has no readable backup", "--line original")
	l.expect(true, restore+" --verify --line "+drill, "match the signed manifest")
	l.expect(true, restore+" --line original")
	must.Succeed(t, l.Restart(must.Context(t)))
	if texts := readTexts(t, openSpace()); !slices.Equal(texts, []string{"before", "after"}) {
		t.Errorf("messages: %q", texts)
	}
	l.expect(true, "backup")
	l.expect(true, restore+" --verify") // the third line overlaps no other
}

// A machine that returns from an image reports that, and its next sets do not hide the later ones.
func TestImageDoesNotHideLaterBackups(t *testing.T) {
	suite.Require(t, suite.Operations)
	l := startWithBackups(t, createDestination(t), "")
	must.Get(l.SignUp(must.Context(t), "Alice"))(t)
	openSpace := func() *messaging.Space {
		return must.Get(must.Get(l.SignIn(must.Context(t), "Alice"))(t).OpenDirect(must.Context(t), l.Admin.Account()))(t)
	}
	send(t, openSpace(), "before")
	l.expect(true, "backup")
	must.Succeed(t, l.Stop(), exec.Command("cp", "-a", l.DataDir, l.DataDir+".image").Run(), l.Restart(must.Context(t)))
	send(t, openSpace(), "after")
	l.expect(true, "backup")

	must.Succeed(t, l.Stop(), os.RemoveAll(l.DataDir), os.Rename(l.DataDir+".image", l.DataDir), l.Restart(must.Context(t)))
	must.WaitFor(t, "the fault", func() bool {
		_, body, err := l.Request(must.Context(t), "GET", "/readyz?strict", nil)
		return err == nil && strings.Contains(string(body), "fault database_rewound")
	})
	l.expect(true, "backup")
	must.Succeed(t, l.Stop())
	restore := "restore --force --kit " + l.kit
	l.expect(false, restore, "went back in time", "--line original")
	l.expect(true, restore+" --line original")
	must.Succeed(t, l.Restart(must.Context(t)))
	if texts := readTexts(t, openSpace()); !slices.Equal(texts, []string{"before", "after"}) {
		t.Errorf("messages: %q", texts)
	}
	l.expect(true, "backup")
	l.expect(true, "restore --verify --kit "+l.kit)
}

// Beside a current PostgreSQL, only the services on SQLite go back.
func TestDataDirectoryReturnsBesidePostgres(t *testing.T) {
	suite.Require(t, suite.Operations)
	l := startWithBackups(t, createDestination(t), fmt.Sprintf("[store]\ndatabase = %q\n", newPostgresURL(t)))
	l.expect(true, "backup")
	must.Succeed(t, l.Stop(), exec.Command("cp", "-a", l.DataDir, l.DataDir+".image").Run(), l.Restart(must.Context(t)))
	l.expect(true, "backup")
	l.expect(true, "restore --verify --kit "+l.kit)

	must.Succeed(t, l.Stop(), os.RemoveAll(l.DataDir), os.Rename(l.DataDir+".image", l.DataDir), l.Restart(must.Context(t)))
	l.expect(true, "backup")
	must.Eventually(t, func() error {
		_, body, err := l.Request(must.Context(t), "GET", "/readyz?strict", nil)
		if err == nil && !strings.Contains(string(body), "fault database_rewound") {
			err = errors.New(string(body))
		}
		return err
	})
	l.expect(true, "restore --verify --kit "+l.kit, "KMS went back in time", "identity service went back in time", "--at")
}

func TestDamagedCopiesAreFoundAndReplaced(t *testing.T) {
	suite.Require(t, suite.Operations)
	to := createDestination(t)
	l := startWithBackups(t, to, "recordings = true")
	space, content := openSpace(t, l.Lab), randomBytes(100_000)
	shared := sendFiles(t, space, uploadFile(t, space, "report", content)).Files[0]
	l.addRecording(finishedRecording)
	l.addRecording(deletedRecording)
	checkFiles := l.rememberFiles(finishedRecording + "/audio.ogg")
	l.expect(true, "backup")
	find := func(pattern string) string { return must.Get(filepath.Glob(to + pattern))(t)[0] }
	blob, recording, verify := find("/core/message-files/*-*"), find("/core/"+deletedRecording+".*"), "restore --verify --kit "+l.kit
	flipBit := func(file string) error {
		data := must.Get(os.ReadFile(file))(t)
		data[len(data)/2] ^= 1
		return os.WriteFile(file, data, 0o600)
	}
	for _, damage := range []func(string) error{flipBit, func(file string) error { return os.Truncate(file, 0) }} {
		must.Succeed(t, damage(blob), damage(recording))
		l.expect(false, verify, filepath.Base(blob)+" is damaged", filepath.Base(recording)+`" is damaged`)
		must.Succeed(t, damage(slices.Max(must.Get(filepath.Glob(to+"/kms/*-full.age"))(t))))
		l.expect(true, "backup")
		l.expect(true, verify, "1 of 1 blobs are intact", "2 of 2 directories of recordings are intact")
	}

	// Whoever knows the recipients can write an archive that decrypts, but not one with the signed digest.
	l.destroy()
	must.Succeed(t, os.WriteFile(recording, must.Get(os.ReadFile(find("/core/"+finishedRecording+".*")))(t), 0o600))
	l.expect(true, "restore --kit "+l.kit, filepath.Base(recording)+`" is damaged: its SHA-256 differs`, "restored; start Sotto")
	must.Succeed(t, l.Restart(must.Context(t)))
	checkFiles()
	expectFile(t, space, shared, content)
}
