package recording

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/coder/websocket"

	"github.com/sotto-edge/sotto/feature/recording/library"
	"github.com/sotto-edge/sotto/internal/auth/connectorcert"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// dialedIn is a connector that has dialed in to one node, and a second node of the same cluster.
type dialedIn struct {
	server    *Server
	dir, url  string
	near, far *Hub
}

type redirect struct{ to *url.URL }

func (r redirect) RoundTrip(request *http.Request) (*http.Response, error) {
	request = request.Clone(request.Context())
	request.URL.Host = r.to.Host
	return http.DefaultTransport.RoundTrip(request)
}

func startDialedIn(t *testing.T) *dialedIn {
	d := &dialedIn{dir: t.TempDir(), near: NewHub(HubConfig{Authorized: func(bearer string) bool { return bearer == "token" }})}
	public, peer := httptest.NewServer(d.near), httptest.NewServer(d.near.PeerHandler())
	d.url = public.URL
	d.far = NewHub(HubConfig{Peers: func() []http.RoundTripper { return []http.RoundTripper{redirect{must.Get(url.Parse(peer.URL))(t)}} }})
	d.server = must.Get(OpenServer(t.Context(), Config{Dir: d.dir, Domain: "localhost", Name: "recorder"}, slog.New(slog.DiscardHandler)))(t)
	var running sync.WaitGroup
	running.Go(func() { d.server.DialIn(t.Context(), public.URL, "token", http.DefaultTransport) })
	t.Cleanup(func() {
		running.Wait()
		d.near.Close()
		public.Close()
		peer.Close()
		must.Succeed(t, d.server.Close())
	})
	must.WaitFor(t, "the connector to dial in", func() bool { return d.near.Stats().Connections == 1 })
	return d
}

// newJob returns a job of one part with the given files.
func (d *dialedIn) newJob(t *testing.T, fileKey []byte, files map[string][]byte) library.Job {
	return library.Job{
		ID: "id", Room: "room", Parts: []string{"part"},
		ConnectorKeys: map[string][]byte{d.near.listOwn(t.Context())[0].key: d.server.vault.seal("room", "id", fileKey)},
		ReadFiles: func(_ context.Context, _ string, visit func(string, int64, io.Reader) error) error {
			for name, content := range files {
				if err := visit(name, int64(len(content)), bytes.NewReader(content)); err != nil {
					return err
				}
			}
			return nil
		},
	}
}

func newFileKey() []byte {
	key := make([]byte, fileKeyBytes)
	_, _ = rand.Read(key) // never fails
	return key
}

// writeMediaKeys returns a directory with one epoch under a file key.
func writeMediaKeys(t testing.TB, fileKey []byte) string {
	key, err := deriveMediaKey(fileKey)
	if err != nil {
		t.Fatal(err)
	}
	m, dir := member{mediaKey: key}, t.TempDir()
	records, err := m.sealMediaKeys(escrowedEpoch{Room: "room", Epoch: 1, BaseKey: make([]byte, 16), Senders: map[uint32]string{0: "ann"}})
	if err := errors.Join(err, appendRecords(filepath.Join(dir, mediaKeysFile), &records)); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestLinkNeedsItsToken(t *testing.T) {
	d := startDialedIn(t)
	response := must.Get(http.Get(d.url + LinkPath))(t)
	defer response.Body.Close()
	if stats := d.near.Stats(); response.StatusCode != http.StatusUnauthorized || stats.Unauthorized != 1 || stats.Connections != 1 {
		t.Errorf("status %d, %+v", response.StatusCode, stats)
	}
}

func TestRenderRefusesBadInput(t *testing.T) {
	suite.SkipIfShort(t)
	suite.RequireTool(t, "ffmpeg")
	d, fileKey := startDialedIn(t), newFileKey()
	mediaKeys := must.Get(os.ReadFile(filepath.Join(writeMediaKeys(t, fileKey), mediaKeysFile)))(t)
	files := map[string][]byte{mediaKeysFile: mediaKeys, "manifest.json": []byte("{}"), "001-audio.rtp": make([]byte, 3<<20)}
	render := func(job library.Job) error {
		var video bytes.Buffer
		_, err := Renderer{Hub: d.far}.Render(t.Context(), job, &video)
		if video.Len() > 0 {
			t.Errorf("%d bytes of video with %v", video.Len(), err)
		}
		return err
	}

	job := d.newJob(t, fileKey, files)
	if err := render(job); err == nil || !strings.Contains(err.Error(), "no playable") {
		t.Errorf("the right key and no media: %v", err)
	}
	if job.ID = "another"; !errors.Is(render(job), library.ErrBadKey) {
		t.Error("the key of another recording was accepted")
	}
	if err := render(d.newJob(t, newFileKey(), files)); !errors.Is(err, library.ErrBadKey) {
		t.Errorf("a file key that is not the host's: %v", err)
	}
	if n := d.far.Stats().RejectedKeys; n != 2 {
		t.Errorf("%d rejected keys", n)
	}
	if job.ConnectorKeys = nil; !errors.Is(render(job), library.ErrNoConnectorKey) {
		t.Error("a connector without the key was not reported")
	}
	if err := render(d.newJob(t, fileKey, map[string][]byte{"../escape.rtp": make([]byte, 3<<20)})); err == nil || !strings.Contains(err.Error(), "invalid file") {
		t.Errorf("a name outside the directory: %v", err)
	}
	if _, err := os.Stat(filepath.Join(d.dir, spoolDirectory)); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the ciphertext stays: %v", err)
	}
	d.near.Close()
	must.WaitFor(t, "the connector to be unavailable", func() bool { return errors.Is(render(job), library.ErrRendererUnavailable) })
}

func TestFileKeyMustBeTheHosts(t *testing.T) {
	d := startDialedIn(t)
	m := member{assignment: signaling.ConnectorAssignment{Room: "room"}, inbox: must.Get(connectorcert.NewInbox("room", "recorder", "ann"))(t)}
	r, err := m.acceptFileKey(d.server.vault, sealedFileKey{Recording: "id", Sealed: make([]byte, 177)})
	if !errors.Is(err, errBadKey) || r.FileKey != nil || m.mediaKey.aead != nil {
		t.Errorf("%+v, %v", r, err)
	}
	if _, err := d.server.offers.accept(d.server.vault, sealedFileKey{Participant: "never offered"}); err == nil {
		t.Error("a key was accepted without an offer")
	}
}

func TestParticipantIDsFollowKeys(t *testing.T) {
	a, b := &endpoint{key: strings.Repeat("a", 64)}, &endpoint{key: strings.Repeat("b", 64)}
	if id := a.newParticipant(); !a.mayUse(id) || b.mayUse(id) {
		t.Errorf("%s is not bound to its key", id)
	}
}

func TestFileKeyWithoutEscrowIsRefused(t *testing.T) {
	connector := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		socket, err := websocket.Accept(w, r, nil)
		if err != nil {
			return // the dial fails
		}
		c := newConn(r.Context(), socket)
		defer c.close()
		for c.receive(r.Context(), new(request)) == nil && c.send(r.Context(), response{FileKey: []byte("sealed")}) == nil {
		}
	}))
	defer connector.Close()
	e := &endpoint{transport: redirect{must.Get(url.Parse(connector.URL))(t)}, path: sessionPath}
	s := &session{client: Client{Hub: NewHub(HubConfig{})}, caller: caller{endpoint: e, conn: must.Get(e.dial(t.Context()))(t)}}
	defer s.conn.close()
	if err := s.SetFileKey(t.Context(), "id", "account", nil); err == nil || !strings.Contains(err.Error(), "no escrow") {
		t.Errorf("got %v", err)
	}
}

func FuzzMediaKeys(f *testing.F) {
	fileKey := make([]byte, fileKeyBytes)
	dir := writeMediaKeys(f, fileKey)
	path := filepath.Join(dir, mediaKeysFile)
	valid, err := os.ReadFile(path)
	if err != nil {
		f.Fatal(err)
	}
	f.Add(valid)
	f.Add([]byte("{}\n"))
	f.Fuzz(func(t *testing.T, content []byte) {
		must.Succeed(t, os.WriteFile(path, content, 0o600))
		d, err := newDecryption([]string{dir}, "room", fileKey, nil)
		if err != nil && !errors.Is(err, errBadKey) || err == nil && (len(d.epochs) != 1 || len(d.epochs["ann"]) != 1) {
			t.Errorf("%+v, %v", d, err)
		}
	})
}
