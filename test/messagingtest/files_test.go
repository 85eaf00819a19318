//go:build linux

package messagingtest

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"image"
	"image/color"
	"image/draw"
	"image/jpeg"
	"image/png"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func randomBytes(size int) []byte {
	data := make([]byte, size)
	rand.Read(data)
	return data
}

func uploadFile(t *testing.T, space *messaging.Space, name string, content []byte) messaging.File {
	t.Helper()
	file := messaging.NewFile(name, int64(len(content)))
	must.Succeed(t, space.Upload(must.Context(t), &file, bytes.NewReader(content), nil))
	return file
}

func sendFiles(t *testing.T, space *messaging.Space, files ...messaging.File) messaging.Message {
	t.Helper()
	return must.Get(space.Send(must.Context(t), messaging.Draft{Files: files}))(t)
}

func downloadFile(t *testing.T, space *messaging.Space, file messaging.File) ([]byte, error) {
	return io.ReadAll(space.OpenFile(must.Context(t), file))
}

func expectFile(t *testing.T, space *messaging.Space, file messaging.File, want []byte) {
	t.Helper()
	if got := must.Get(downloadFile(t, space, file))(t); !bytes.Equal(got, want) {
		t.Errorf("%s: got %d bytes that differ from the %d sent", file.Name, len(got), len(want))
	}
}

func listBlobs(t *testing.T, lab *messaginglab.Lab, file messaging.File) []string {
	return must.Get(filepath.Glob(filepath.Join(lab.DataDir, "files", "*", file.ID, "*")))(t)
}

func awaitNone(t *testing.T, list func() []string) {
	t.Helper()
	must.Eventually(t, func() error {
		if left := list(); len(left) > 0 {
			return fmt.Errorf("not removed: %v", left)
		}
		return nil
	})
}

// Rows R6, FI1, FI2, FI3, FS1 and TD3.
// Each file has its own key (FI6).
func TestFiles(t *testing.T) {
	t.Parallel()
	lab := messaginglab.Start(t, "[messaging]\nfiles_account_quota_bytes = \"20MiB\"\n")
	alice, bob := must.Get(lab.SignUp(must.Context(t), "Alice"))(t), must.Get(lab.SignUp(must.Context(t), "Bob", issuer.Compliance))(t)
	hers, his := must.Get(alice.OpenDirect(must.Context(t), bob.Account()))(t), must.Get(bob.OpenDirect(must.Context(t), alice.Account()))(t)
	ctl := func(args ...string) string {
		return must.Get(lab.Run(must.Context(t), append([]string{"ctl", "--config", lab.ConfigFile}, args...)...))(t)
	}
	content := randomBytes(2*wire.ChunkBytes + 100)
	file := messaging.NewFile("qzvx議事録<b>.bin", int64(len(content)))

	// An interrupted upload resumes after its last stored chunk.
	ctx, interrupt := context.WithCancel(must.Context(t))
	defer interrupt()
	if err := hers.Upload(ctx, &file, bytes.NewReader(content), func(stored int64) {
		if stored > 0 {
			interrupt()
		}
	}); !errors.Is(err, context.Canceled) {
		t.Fatal(err)
	}
	_, err := hers.Send(must.Context(t), messaging.Draft{Files: []messaging.File{file}})
	expectCode(t, err, wire.CodeUploadMissing)
	var progress []int64
	must.Succeed(t, hers.Upload(must.Context(t), &file, bytes.NewReader(content), func(stored int64) { progress = append(progress, stored) }))
	if want := []int64{wire.ChunkBytes, 2 * wire.ChunkBytes, file.Size}; !slices.Equal(progress, want) {
		t.Errorf("progress: got %v, want %v", progress, want)
	}
	m := sendFiles(t, hers, file, uploadFile(t, hers, "empty", nil))
	must.Get(hers.Edit(must.Context(t), m, messaging.Draft{Text: "edited"}))(t)
	received := must.Get(his.Message(must.Context(t), m.Sequence))(t).Files
	if len(received) != 2 || received[0] != file || received[1].Key == file.Key {
		t.Fatalf("got %+v", received)
	}
	expectFile(t, his, received[0], content)
	expectFile(t, his, received[1], nil)
	expectNoSecrets(t, lab, map[string][]byte{"name": []byte("qzvx議事録"), "content": content[5000:5032], "key": file.Key[:]}, file.ID)

	t.Run("preview", func(t *testing.T) {
		source := image.NewNRGBA(image.Rect(0, 0, 1600, 400))
		draw.Draw(source, image.Rect(0, 0, 800, 400), image.NewUniform(color.RGBA{R: 255, A: 255}), image.Point{}, draw.Src)
		var encoded bytes.Buffer
		must.Succeed(t, png.Encode(&encoded, source))
		sent := sendFiles(t, hers, uploadFile(t, hers, "half.png", encoded.Bytes())).Files[0]
		if sent.Type != "image/png" || sent.Preview == nil || sent.Preview.Width != 640 || sent.Preview.Height != 160 {
			t.Fatalf("got %+v with %+v", sent, sent.Preview)
		}
		preview := must.Get(jpeg.Decode(his.OpenFile(must.Context(t), *sent.Preview)))(t)
		red, left, _, _ := preview.At(100, 80).RGBA()
		if _, right, _, _ := preview.At(500, 80).RGBA(); red < 0xf000 || left > 0x1000 || right < 0xf000 {
			t.Errorf("want red and white, got %v and %v", preview.At(100, 80), preview.At(500, 80))
		}
	})

	t.Run("limits", func(t *testing.T) {
		for size, code := range map[int64]string{messaging.MaxFileSize + 1: wire.CodeTooLarge, 13 << 20: wire.CodeQuotaExceeded} {
			large := messaging.NewFile("large", size)
			expectCode(t, hers.Upload(must.Context(t), &large, bytes.NewReader(nil), nil), code)
		}
	})

	t.Run("policy", func(t *testing.T) {
		group := strings.TrimSpace(ctl("groups", "create", "Sales"))
		for _, refusing := range [][]string{{"clients=browser"}, {"clients=app", "networks=192.0.2.0/24"}, {"networks=127.0.0.0/8", "groups=" + group}} {
			ctl(append([]string{"messaging", "settings", "set", "downloads"}, refusing...)...)
			_, err := downloadFile(t, his, received[0])
			expectCode(t, err, wire.CodeFilePolicy)
		}
		ctl("groups", "add", group, messaginglab.Email("Bob"))
		member := must.Get(must.Get(lab.SignIn(must.Context(t), "Bob"))(t).OpenDirect(must.Context(t), alice.Account()))(t)
		expectFile(t, member, received[0], content)
		ctl("messaging", "settings", "set", "downloads", "groups=")
	})

	t.Run("reordered chunks", func(t *testing.T) {
		full := slices.DeleteFunc(listBlobs(t, lab, file), func(path string) bool { return must.Get(os.Stat(path))(t).Size() < wire.ChunkBytes })
		must.Succeed(t, errors.Join(os.Rename(full[0], full[0]+".swap"), os.Rename(full[1], full[0]), os.Rename(full[0]+".swap", full[1])))
		if got, err := downloadFile(t, his, file); len(got) > 0 || !errors.Is(err, messaging.ErrUnreadable) {
			t.Errorf("got %d bytes, %v", len(got), err)
		}
	})

	t.Run("blobs leave with their message unless it is held", func(t *testing.T) {
		cancelled, held := uploadFile(t, hers, "cancelled", content[:9]), sendFiles(t, hers, uploadFile(t, hers, "held", content[:9]))
		must.Succeed(t, hers.Delete(must.Context(t), m.Sequence))
		request(t, lab, bob, http.MethodPut, "/holds/matter", wire.HoldScope{Spaces: []string{hers.ID()}}, nil)
		must.Succeed(t, hers.Delete(must.Context(t), held.Sequence))
		must.Succeed(t, hers.CancelUpload(must.Context(t), cancelled))
		awaitNone(t, func() []string { return append(listBlobs(t, lab, file), listBlobs(t, lab, cancelled)...) })
		_, err := downloadFile(t, his, held.Files[0])
		if expectCode(t, err, wire.CodeNotFound); len(listBlobs(t, lab, held.Files[0])) != 1 {
			t.Error("the held file was removed")
		}
		request(t, lab, bob, http.MethodDelete, "/holds/matter", nil, nil)
		ctl("messaging", "expire")
		awaitNone(t, func() []string { return listBlobs(t, lab, held.Files[0]) })

		uploadFile(t, hers, "unsent", content[:9])
		ctl("messaging", "erase", "--yes", alice.Account())
		awaitNone(t, func() []string { return listBlobs(t, lab, messaging.File{ID: "*"}) })
	})
}
