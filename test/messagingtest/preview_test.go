//go:build linux

package messagingtest

import (
	"bytes"
	"fmt"
	"image/jpeg"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func requireSandbox(t *testing.T, program string) {
	t.Helper()
	suite.RequireTool(t, program)
	if _, _, errno := unix.Syscall(unix.SYS_LANDLOCK_CREATE_RULESET, 0, 0, unix.LANDLOCK_CREATE_RULESET_VERSION); errno != 0 {
		suite.RequireKernel(t, "Landlock", errno)
	}
}

// makePDF returns a document whose pages are filled with gray levels from 0 to 1.
func makePDF(grays ...float64) []byte {
	var kids, objects strings.Builder
	for i, gray := range grays {
		stream := fmt.Sprintf("%g g 0 0 200 100 re f", gray)
		fmt.Fprintf(&kids, "%d 0 R ", 3+2*i)
		fmt.Fprintf(&objects, "%d 0 obj <</Type/Page/Parent 2 0 R/MediaBox[0 0 200 100]/Contents %d 0 R>> endobj\n", 3+2*i, 4+2*i)
		fmt.Fprintf(&objects, "%d 0 obj <</Length %d>> stream\n%s\nendstream endobj\n", 4+2*i, len(stream), stream)
	}
	return fmt.Appendf(nil, "%%PDF-1.4\n1 0 obj <</Type/Catalog/Pages 2 0 R>> endobj\n2 0 obj <</Type/Pages/Kids[%s]/Count %d>> endobj\n%strailer <</Root 1 0 R>>\n%%%%EOF\n",
		&kids, len(grays), &objects)
}

// P5, FI4: the consented service renders the first pages of a document, stores them encrypted, and
// notifies the members. A damaged document delays no other.
// Requirement P4.
func TestDocumentPreviews(t *testing.T) {
	requireSandbox(t, "pdftoppm")
	t.Parallel()
	site := messaginglab.Start(t, "")
	alice, bob := site.Admin, must.Get(site.SignUp(must.Context(t), "Bob"))(t)
	space := must.Get(alice.CreateGroup(must.Context(t), messaging.Group{Title: "Reports", Members: []string{bob.Account()}}))(t)
	bobs, events := must.Get(bob.Space(must.Context(t), space.ID()))(t), watch(t, bob, nil)
	damaged := sendFiles(t, space, uploadFile(t, space, "damaged.pdf", randomBytes(1000)))
	report := sendFiles(t, space, uploadFile(t, space, "-Report.PDF", makePDF(0, 0.5, 1, 0)))
	if images := must.Get(bobs.DocumentPreview(must.Context(t), report.Files[0]))(t); images != nil {
		t.Fatal("a preview without consent")
	}
	must.Succeed(t, site.EnableService(must.Context(t), wire.PreviewService))
	await(t, events, func(e *messaging.PreviewEvent) bool { return e.Sequence == report.Sequence })
	images := must.Get(bobs.DocumentPreview(must.Context(t), report.Files[0]))(t)
	if len(images) != wire.MaxPreviewPages || must.Get(bobs.DocumentPreview(must.Context(t), damaged.Files[0]))(t) != nil {
		t.Fatalf("%d pages, or a preview of the damaged file", len(images))
	}
	for i, data := range images {
		page := must.Get(jpeg.Decode(bytes.NewReader(data)))(t)
		if gray, _, _, _ := page.At(500, 250).RGBA(); page.Bounds().Dx() != 1024 || int(gray+0x2000)/0x8000 != i {
			t.Errorf("page %d is %v with the gray level %#x", i, page.Bounds(), gray)
		}
	}
	expectNoSecrets(t, site, map[string][]byte{"image": images[1][:160], "document": []byte("0.5 g 0 0 200 100 re f")}, space.ID())

	if suite.Selected(suite.Messaging) {
		suite.RequireTool(t, "soffice")
		letter := sendFiles(t, space, uploadFile(t, space, "letter.rtf", []byte(`{\rtf1 One\page Two}`)))
		await(t, events, func(e *messaging.PreviewEvent) bool { return e.Sequence == letter.Sequence })
		if images := must.Get(bobs.DocumentPreview(must.Context(t), letter.Files[0]))(t); len(images) != 2 {
			t.Errorf("the office document has %d pages, want 2", len(images))
		}
		must.Succeed(t, space.Delete(must.Context(t), letter.Sequence))
	}

	must.Succeed(t, space.Members().Remove(must.Context(t), bob.Account()))
	if images, _ := bobs.DocumentPreview(must.Context(t), report.Files[0]); images != nil {
		t.Error("a removed member gets the preview")
	}
	must.Succeed(t, space.Delete(must.Context(t), report.Sequence))
	must.Eventually(t, func() error {
		if n := queryCore(t, site, "SELECT COUNT(*) FROM msg_preview"); n > 0 {
			return fmt.Errorf("%d pages of deleted documents remain", n)
		}
		return nil
	})
	withdrawConsent(t, site, wire.PreviewService, "documents", alice, space)
}

// A converter works in its directory, and reaches neither other files nor sockets.
func TestConverterSandbox(t *testing.T) {
	t.Parallel()
	requireSandbox(t, "bash")
	work, other := t.TempDir(), filepath.Join(t.TempDir(), "preview.key")
	must.Succeed(t, os.WriteFile(other, []byte("key"), 0o600))
	listener := must.Get(net.Listen("tcp", "127.0.0.1:0"))(t)
	defer listener.Close()
	address := strings.Replace(listener.Addr().String(), ":", "/", 1)
	for script, want := range map[string]string{
		"echo page > out; cat out": "page", "ulimit -H -t": "60", "cat " + other: "Permission denied", "echo > " + other: "Permission denied",
		"echo > /dev/tcp/" + address: "not permitted", "echo > /dev/udp/" + address: "not permitted",
		"chmod 644 " + other: "not permitted", `perl -e 'truncate $ARGV[0], 0 or die $!' ` + other: "not permitted",
	} {
		command := lab.Command(t, "content", "confine", "--", "/bin/bash", "-c", script)
		command.Dir, command.Env = work, []string{"PATH=/usr/bin:/bin"}
		if code, out, errs := lab.RunCommand(t, nil, command); !strings.Contains(out+errs, want) {
			t.Errorf("%s: got %q, exit code %d; want %q", script, out+errs, code, want)
		}
	}

	command := lab.Command(t, "content", "confine", "--", "/bin/bash", "-c", "echo confined; while :; do sleep 1; done")
	command.Dir, command.Env = work, []string{"PATH=/usr/bin:/bin"}
	converter := lab.StartProcess(t, nil, command)
	defer converter.Kill()
	converter.AwaitOutput(t, "confined")
	status := string(must.Get(os.ReadFile(fmt.Sprintf("/proc/%d/status", converter.PID())))(t))
	for _, want := range []string{"CapPrm:\t0000000000000000", "NoNewPrivs:\t1", "Seccomp:\t2"} {
		if !strings.Contains(status, want) {
			t.Errorf("the converter lacks %q:\n%s", want, status)
		}
	}
}
