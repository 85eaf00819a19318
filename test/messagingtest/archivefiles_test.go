//go:build linux

package messagingtest

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// A file that is deleted while the archive is down still reaches it, and is removed afterward.
func TestArchiveGetsTheFileOfADeletedMessage(t *testing.T) {
	t.Parallel()
	lab := messaginglab.Start(t, "")
	must.Get(lab.SignUp(must.Context(t), "Carol", "member", "compliance"))(t)
	space := must.Get(lab.Admin.CreateGroup(must.Context(t), messaging.Group{}))(t)
	must.Succeed(t, lab.EnableService(must.Context(t), wire.ArchiveService))
	deleteFile := func(name string) {
		must.Succeed(t, space.Delete(must.Context(t), sendFiles(t, space, uploadFile(t, space, name, []byte(name))).Sequence))
	}
	dir := t.TempDir()
	must.Get(runAsOfficer(t, lab, "Carol", "archive", "vault", "-out", dir))(t)

	deleteFile("offer.txt")
	must.Get(runAsOfficer(t, lab, "Carol", "archive", "vault", "-out", dir))(t)
	files := must.Get(filepath.Glob(dir + "/files/*/*.txt"))(t)
	if len(files) != 1 || string(must.Get(os.ReadFile(files[0]))(t)) != "offer.txt" {
		t.Fatalf("the archive has the files %q", files)
	}

	must.WaitFor(t, "the removal of the journal's copy", func() bool { return queryCore(t, lab, "SELECT COUNT(*) FROM msg_superseded") == 0 })
	deleteFile("next.txt") // wakes the sweeper
	must.WaitFor(t, "the removal of the first file only", func() bool { return queryCore(t, lab, "SELECT COUNT(*) FROM msg_file") == 1 })
}
