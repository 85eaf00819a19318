package files_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net/http/httptest"
	"net/netip"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/api"
	"github.com/sotto-edge/sotto/feature/messaging/blobs"
	"github.com/sotto-edge/sotto/feature/messaging/files"
	"github.com/sotto-edge/sotto/feature/messaging/settings"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestMain(m *testing.M) { storetest.Main(m) }

func TestQueries(t *testing.T) { storetest.Check(t, files.Domain) }

const group, otherGroup = "00000000-0000-4000-8000-000000000001", "00000000-0000-4000-8000-000000000002"

var alice, bob, carol = requester("u_alice"), requester("u_bob"), requester("u_carol")

func requester(user string) files.Requester {
	return files.Requester{Caller: api.Caller{Account: user + "@example.org"}, Client: files.ClientApp, Address: netip.MustParseAddr("192.0.2.7")}
}

func fileID(n int) string { return fmt.Sprintf("%032x", n) }

// faultyStore fails removals on demand.
type faultyStore struct {
	blobs.Directory
	down bool
}

func (s *faultyStore) RemoveFile(ctx context.Context, file string) error {
	if s.down {
		return errors.New("down")
	}
	return s.Directory.RemoveFile(ctx, file)
}

type fixture struct {
	*testing.T
	*files.Service
	db       *store.Store
	messages spaces.Messages
	store    *faultyStore
	now      time.Time
	awaited  int64 // sequence number of the message that a feed has yet to read
}

// each runs a test on both engines. Alice and Bob share two groups.
func each(t *testing.T, test func(f *fixture)) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		f := &fixture{T: t, now: time.Now(), store: &faultyStore{Directory: blobs.Directory(t.TempDir())}}
		f.db = e.Open(t, spaces.Domain, settings.Domain, files.Domain)
		f.Service = files.New(files.Config{
			Database: f.db, Store: f.store, AccountQuota: 16 << 20, TotalQuota: 24 << 20, Log: slog.New(slog.DiscardHandler), Now: func() time.Time { return f.now },
			IsAwaited: func(_ *store.Tx, _ string, sequence int64) (bool, error) { return sequence == f.awaited, nil },
		})
		service := spaces.New(spaces.Config{Database: f.db, Observers: []func(*store.Tx, spaces.Change) error{f.Observe}})
		f.messages = service.Messages
		for _, id := range []string{group, otherGroup} {
			_, err := service.Spaces.Create(t.Context(), alice.Account, wire.NewSpace{ID: id, Kind: wire.Group, Members: []wire.Member{{Account: bob.Account, Role: wire.Participant}}})
			f.expect(err, "")
		}
		test(f)
	})
}

// expect checks the code of an error; "" means success.
func (f *fixture) expect(err error, code string) {
	f.Helper()
	if problem, ok := errors.AsType[*wire.Problem](err); ok && problem.Code != code || !ok && (err != nil || code != "") {
		f.Errorf("got %v, want the code %q", err, code)
	}
}

func (f *fixture) start(who files.Requester, n int, size int64) error {
	_, err := f.Start(f.Context(), who, group, fileID(n), size)
	return err
}

func (f *fixture) put(who files.Requester, n int, index int64, fill byte, size int64) error {
	size += wire.ChunkOverhead
	return f.PutChunk(f.Context(), who, files.Chunk{Space: group, File: fileID(n), Index: index}, bytes.NewReader(bytes.Repeat([]byte{fill}, int(size))), size)
}

func (f *fixture) send(who files.Requester, space, id string, n int) (int64, error) {
	content := wire.Sealed{Key: "kms://example.org/keys/00000000-0000-4000-8000-00000000000f", Data: []byte("ciphertext")}
	m, err := f.messages.Send(f.Context(), who.Account, space, wire.NewMessage{ID: id, Epoch: 1, Content: content, Files: []string{fileID(n)}})
	return m.Sequence, err
}

// share sends a file of one chunk as Alice.
func (f *fixture) share(n int) int64 {
	f.Helper()
	f.expect(errors.Join(f.start(alice, n, 1), f.put(alice, n, 0, 'a', 1)), "")
	sequence, err := f.send(alice, group, fileID(n), n)
	f.expect(err, "")
	return sequence
}

func (f *fixture) get(who files.Requester, space string, n int, index int64) (string, error) {
	content, _, err := f.OpenChunk(f.Context(), who, files.Chunk{Space: space, File: fileID(n), Index: index})
	if err != nil {
		return "", err
	}
	data, err := io.ReadAll(content)
	return string(data), errors.Join(err, content.Close())
}

func (f *fixture) expectBlobs(want int) {
	f.Helper()
	got := 0
	f.expect(filepath.WalkDir(string(f.store.Directory), func(_ string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			got++
		}
		return err
	}), "")
	if got != want {
		f.Errorf("%d blobs, want %d", got, want)
	}
}

func failure[T any](_ T, err error) error { return err }

func TestUploadResumesInOrder(t *testing.T) {
	each(t, func(f *fixture) {
		const size = wire.ChunkBytes + 5
		f.expect(f.start(alice, 1, wire.MaxFileBytes+1), wire.CodeTooLarge)
		f.expect(f.put(alice, 1, 0, 'a', wire.ChunkBytes), wire.CodeUploadMissing)
		f.expect(f.start(alice, 1, size), "")
		f.expect(f.start(alice, 1, size+1), wire.CodeUploadMissing)
		f.expect(f.put(alice, 1, 1, 'b', 5), wire.CodeConflict)
		f.expect(f.put(alice, 1, 0, 'a', 5), wire.CodeBadRequest)
		f.expect(f.put(alice, 1, 2, 'c', 0), wire.CodeBadRequest)
		f.expect(f.put(alice, 1, 0, 'a', wire.ChunkBytes), "")
		cut := io.MultiReader(strings.NewReader("half"), iotest.ErrReader(io.ErrUnexpectedEOF))
		f.expect(f.PutChunk(f.Context(), alice, files.Chunk{Space: group, File: fileID(1), Index: 1}, cut, 5+wire.ChunkOverhead), wire.CodeUnavailable)
		f.expect(failure(f.send(alice, group, "early", 1)), wire.CodeUploadMissing)
		if state, err := f.Start(f.Context(), alice, group, fileID(1), size); err != nil || state != (wire.Upload{Chunks: 2, Received: 1}) {
			f.Errorf("got %+v, %v", state, err)
		}
		f.expect(errors.Join(f.put(alice, 1, 1, 'b', 5), f.put(alice, 1, 1, 'x', 5)), "")
		f.expect(errors.Join(failure(f.send(alice, group, "m", 1)), failure(f.send(alice, group, "m", 1))), "")
		if got, err := f.get(bob, group, 1, 1); err != nil || got != strings.Repeat("b", 5+wire.ChunkOverhead) {
			f.Errorf("got %q, %v", got, err)
		}
		f.expect(failure(f.get(bob, group, 1, 2)), wire.CodeNotFound)
		f.expectBlobs(2)
		if stats := f.Stats(); stats.StoreErrors != 0 {
			f.Errorf("a client's failure counts against the store: %+v", stats)
		}
	})
}

// lateReader runs a function before its first read.
type lateReader struct {
	io.Reader
	before func()
}

func (r *lateReader) Read(p []byte) (int, error) {
	if before := r.before; before != nil {
		r.before = nil
		before()
	}
	return r.Reader.Read(p)
}

func TestSlowRequestCannotReplaceASentChunk(t *testing.T) {
	each(t, func(f *fixture) {
		const length = 1 + wire.ChunkOverhead
		f.expect(f.start(alice, 1, 1), "")
		slow := &lateReader{strings.NewReader(strings.Repeat("x", length)), func() { f.share(1) }}
		f.expect(f.PutChunk(f.Context(), alice, files.Chunk{Space: group, File: fileID(1)}, slow, length), wire.CodeUploadMissing)
		if got, err := f.get(bob, group, 1, 0); err != nil || got != strings.Repeat("a", length) {
			f.Errorf("got %q, %v", got, err)
		}
		f.expectBlobs(1)
	})
}

// Row FI2.
func TestAccess(t *testing.T) {
	each(t, func(f *fixture) {
		f.expect(f.start(carol, 1, 1), wire.CodeNotFound)
		f.expect(f.start(alice, 1, 1), "")
		f.expect(f.start(bob, 1, 1), wire.CodeUploadMissing)
		f.expect(f.put(bob, 1, 0, 'b', 1), wire.CodeUploadMissing)
		f.expect(errors.Join(f.put(alice, 1, 0, 'a', 1), f.Cancel(f.Context(), bob.Account, group, fileID(1))), "")
		f.expect(failure(f.get(bob, group, 1, 0)), wire.CodeNotFound)
		f.expect(failure(f.send(bob, group, "foreign", 1)), wire.CodeUploadMissing)
		f.expect(failure(f.send(alice, otherGroup, "elsewhere", 1)), wire.CodeUploadMissing)
		sequence := f.share(1)
		f.expect(failure(f.send(alice, group, "again", 1)), wire.CodeUploadMissing)
		f.expect(f.Cancel(f.Context(), alice.Account, group, fileID(1)), "")
		f.expect(failure(f.get(bob, group, 1, 0)), "")
		f.expect(failure(f.get(bob, otherGroup, 1, 0)), wire.CodeNotFound)
		f.expect(failure(f.get(carol, group, 1, 0)), wire.CodeNotFound)

		// Without Release, as under a legal hold.
		f.expect(errors.Join(failure(f.messages.Delete(f.Context(), alice.Account, group, sequence)), f.Sweep(f.Context())), "")
		f.expect(failure(f.get(bob, group, 1, 0)), wire.CodeNotFound)
		content, _, err := f.OpenRetainedChunk(f.Context(), files.Chunk{Space: group, File: fileID(1)})
		if f.expect(err, ""); err == nil {
			f.expect(content.Close(), "")
		}
	})
}

func TestQuotas(t *testing.T) {
	each(t, func(f *fixture) {
		f.expect(f.start(alice, 1, 16<<20), "")
		f.expect(f.start(alice, 2, 0), wire.CodeQuotaExceeded)
		f.expect(f.start(alice, 1, 16<<20), "")
		f.expect(f.start(bob, 3, 8<<20+1), wire.CodeQuotaExceeded)
		f.expect(f.start(bob, 3, 8<<20), "")
		f.expect(f.Cancel(f.Context(), alice.Account, group, fileID(1)), "")
		for n := range 200 {
			f.expect(f.start(alice, 10+n, 0), "")
		}
		f.expect(f.start(alice, 2, 0), wire.CodeQuotaExceeded)
	})
}

func TestSweep(t *testing.T) {
	each(t, func(f *fixture) {
		deleted := f.share(1)
		f.share(2)
		f.expect(errors.Join(f.start(alice, 3, 1), f.put(alice, 3, 0, 'a', 1), f.start(alice, 4, 1), f.start(bob, 5, 1)), "")
		f.now = f.now.Add(files.UploadLifetime - time.Minute)
		f.expect(errors.Join(f.put(alice, 4, 0, 'a', 1), f.put(bob, 5, 0, 'a', 1), f.Sweep(f.Context())), "")
		f.expectBlobs(5)

		f.now, f.store.down = f.now.Add(2*time.Minute), true
		f.expect(f.db.Update(f.Context(), func(tx *store.Tx) error {
			return errors.Join(f.Release(tx, group, deleted), f.ReleaseUploads(tx, bob.Account))
		}), "")
		if f.Sweep(f.Context()) == nil {
			f.Error("the outage was not reported")
		}
		f.store.down = false
		f.expect(f.Sweep(f.Context()), "")
		f.expectBlobs(2)
		f.expect(failure(f.send(alice, group, "late", 3)), wire.CodeUploadMissing)
		f.expect(errors.Join(failure(f.send(alice, group, "in time", 4)), failure(f.get(bob, group, 2, 0))), "")
		list, err := files.ListBlobs(f.Context(), f.db, 3)
		f.expect(err, "")
		listed := len(list)
		if stats := f.Stats(); listed != 2 || stats.Abandoned != 1 || stats.Removed != 3 {
			f.Errorf("%d blobs listed, %+v", listed, stats)
		}
	})
}

func TestReleasedFileStaysForAFeed(t *testing.T) {
	each(t, func(f *fixture) {
		readAsService := func() error {
			content, _, err := f.OpenRetainedChunk(f.Context(), files.Chunk{Space: group, File: fileID(1)})
			if err != nil {
				return err
			}
			return content.Close()
		}
		f.awaited = f.share(1)
		f.expect(f.db.Update(f.Context(), func(tx *store.Tx) error { return f.Release(tx, group, f.awaited) }), "")
		f.expect(errors.Join(f.Sweep(f.Context()), readAsService()), "")
		f.expect(failure(f.get(bob, group, 1, 0)), wire.CodeNotFound)
		f.expect(f.start(alice, 2, 16<<20), wire.CodeQuotaExceeded)

		f.awaited = 0
		f.expect(readAsService(), wire.CodeNotFound)
		f.expect(errors.Join(f.Sweep(f.Context()), f.start(alice, 2, 16<<20)), "")
		f.expectBlobs(0)
	})
}

// Row FS1.
func TestPolicy(t *testing.T) {
	each(t, func(f *fixture) {
		const sales = "g_aaaa"
		f.share(1)
		who := bob
		who.Claims.Groups = sales
		write := func(section settings.Section[files.Rule], rule files.Rule) error {
			return f.db.Update(f.Context(), func(tx *store.Tx) error { return section.Write(tx, "example.org", rule) })
		}
		for _, c := range []struct {
			rule files.Rule
			code string
		}{
			{files.Rule{}, wire.CodeFilePolicy},
			{files.Rule{Allow: true, Clients: []string{"browser", "mobile"}}, wire.CodeFilePolicy},
			{files.Rule{Allow: true, Clients: []string{"app"}, Networks: []string{"192.0.2.8/29", "::/0"}}, wire.CodeFilePolicy},
			{files.Rule{Allow: true, Groups: []string{sales[:len(sales)-1] + "b"}}, wire.CodeFilePolicy},
			{files.Rule{Allow: true, Clients: []string{"app"}, Networks: []string{"192.0.2.0/29"}, Groups: []string{sales}}, ""},
		} {
			f.expect(errors.Join(write(files.Uploads, c.rule), write(files.Downloads, files.Rule{Allow: true})), "")
			f.expect(f.start(who, 2, 1), c.code)
			f.expect(f.put(who, 2, 0, 'a', 1), c.code)
			f.expect(failure(f.get(who, group, 1, 0)), "")
			f.expect(write(files.Downloads, c.rule), "")
			f.expect(failure(f.get(who, group, 1, 0)), c.code)
		}
		for _, rule := range []files.Rule{{Clients: []string{"phone"}}, {Networks: []string{"192.0.2.1"}}, {Groups: []string{"Sales"}}} {
			f.expect(write(files.Uploads, rule), wire.CodeBadRequest)
		}
	})
}

func TestClientTypes(t *testing.T) {
	for _, c := range []struct{ agent, mode, service, want string }{
		{"Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0", "cors", "", files.ClientBrowser},
		{"Mozilla/5.0 (iPhone; CPU iPhone OS 18_0 like Mac OS X) Mobile/15E148 Safari/604.1", "cors", "", files.ClientMobile},
		{"Go-http-client/2.0", "", "", files.ClientApp},
		{"node", "cors", "", files.ClientApp},
		{"Mozilla/5.0 (X11; Linux x86_64)", "cors", "bot", files.ClientBot},
	} {
		r := httptest.NewRequest("GET", "/", nil)
		r.RemoteAddr = "[::ffff:192.0.2.7]:443"
		r.Header.Set("User-Agent", c.agent)
		r.Header.Set("Sec-Fetch-Mode", c.mode)
		if got := files.NewRequester(api.Caller{Claims: token.Claims{Service: c.service}}, r); got.Client != c.want || got.Address != alice.Address {
			t.Errorf("%s: got %s from %s", c.agent, got.Client, got.Address)
		}
	}
}
