package library

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/feature/recording/bucket"
	"github.com/sotto-edge/sotto/feature/recording/catalog"
	"github.com/sotto-edge/sotto/feature/recording/compose"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
	"github.com/sotto-edge/sotto/sfu/record"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/s3test"
	"github.com/sotto-edge/sotto/test/lab/storetest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func TestMain(m *testing.M) { storetest.Main(m) }

func TestQueries(t *testing.T) { storetest.Check(t, catalog.Domain) }

const (
	entryID   = "11111111-2222-3333-4444-555555555555"
	entryPath = accountPath + "/" + entryID
	details   = `"details":{"key":"kms://example.org/keys/` + entryID + `","data":"AAAA"}`
)

// testCluster has nodes that share a database. A test runs their periodic work itself.
type testCluster struct {
	*testing.T
	db     *store.Store
	bucket *bucket.Bucket
	signer *token.Signer
	nodes  map[string]*testNode
	held   string // account
	// renderErr fails the renderings, which otherwise write the names of the parts' files.
	renderNotes  []string
	renderErr    error
	duringRender func() // may be nil
	events       []string
	missing      []string // as last reported
	lostActivity bool     // the activity log knows no participant
}

type testNode struct {
	*Library
	cluster *testCluster
	mux     http.ServeMux
	down    bool
}

func newTestCluster(t *testing.T, e storetest.Engine, b *bucket.Bucket) (c *testCluster, first, second *testNode) {
	c = &testCluster{T: t, db: e.Open(t, catalog.Domain), bucket: b, signer: token.NewSigner(token.NewSeed()), nodes: map[string]*testNode{}}
	return c, c.addNode("a"), c.addNode("b")
}

func (c *testCluster) addNode(name string) *testNode {
	n := &testNode{cluster: c}
	n.Library = New(Config{
		Directory: c.TempDir(), Available: func() int64 { return 1000 }, Bucket: c.bucket, Keep: time.Hour, Database: c.db, Accounts: c, Renderer: c, Node: name, Cluster: c,
		HasAccount:    func(_ context.Context, account string) (bool, error) { return account != "nobody", nil },
		ReportMissing: func(recordings []string) error { c.missing = recordings; return nil },
		Log:           slog.New(slog.DiscardHandler), Metrics: obs.NewMetrics(""),
		Audit: func(e Event) { c.events = append(c.events, strings.TrimSpace(e.Name+" "+e.Detail)) },
	})
	c.Cleanup(func() { must.Succeed(c, n.Close()) })
	n.MountHostAPI(&n.mux, c.signer, c, func(h http.Handler) http.Handler { return h })
	c.nodes[name] = n
	return n
}

func (c *testCluster) FindAccount(_ context.Context, _, participant string) (string, error) {
	if c.lostActivity {
		return "", nil
	}
	return strings.TrimPrefix(participant, "p_"), nil
}

func (c *testCluster) IsHeld(_ *store.Tx, account string) (bool, error) {
	return account == c.held, nil
}

type accountKey struct{}

func (c *testCluster) Middleware(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		next.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), accountKey{}, r.Header.Get("Authorization"))))
	})
}

func (c *testCluster) GetCaller(ctx context.Context) signaling.Caller {
	header, _ := ctx.Value(accountKey{}).(string)
	account, isApplication := strings.CutPrefix(header, "application of ")
	claims := token.Claims{Subject: account}
	if isApplication {
		claims.Audience = token.Application
	}
	return signaling.Caller{Account: &claims}
}

func (c *testCluster) GatherParts(ctx context.Context, rooms []string) (all []Part, err error) {
	for name, n := range c.nodes {
		if n.down {
			err = &admin.PartialError{Unreachable: []string{name}}
		} else {
			all = append(all, must.Get(n.ListOwnParts(ctx, rooms))(c)...)
		}
	}
	return all, err
}

func (c *testCluster) Transport(node string) http.RoundTripper { return c.nodes[node] }

func (n *testNode) RoundTrip(r *http.Request) (*http.Response, error) {
	if n.down {
		return nil, errors.New("the node is down")
	}
	w := httptest.NewRecorder()
	n.PeerHandler().ServeHTTP(w, r)
	return w.Result(), nil
}

func (c *testCluster) Render(ctx context.Context, job Job, video io.Writer) (_ []string, err error) {
	if c.duringRender != nil {
		c.duringRender()
	}
	for _, part := range job.Parts {
		err = errors.Join(err, job.ReadFiles(ctx, part, func(name string, _ int64, content io.Reader) (err error) {
			if name == "track" {
				_, err = fmt.Fprintf(video, "%s%s%s ", job.ConnectorKeys["c"], must.Get(io.ReadAll(content))(c), part[14:15])
			}
			return err
		}))
	}
	return c.renderNotes, errors.Join(err, c.renderErr)
}

func (c *testCluster) OfferKey(context.Context, string, string) (KeyOffer, error) {
	return KeyOffer{}, ErrRendererUnavailable
}

func (c *testCluster) AcceptKey(_ context.Context, _, _, _ string, sealed []byte) (string, []byte, error) {
	return "c", sealed, nil
}

func (n *testNode) send(method, path, authorization, body string, want int) []byte {
	n.cluster.Helper()
	w, r := httptest.NewRecorder(), httptest.NewRequest(method, path, strings.NewReader(body))
	r.Header.Set("Authorization", authorization)
	if n.mux.ServeHTTP(w, r); w.Code != want {
		n.cluster.Fatalf("%s %s as %q: %d %s, want %d", method, path, authorization, w.Code, w.Body, want)
	}
	return w.Body.Bytes()
}

func post[T any](n *testNode, path, account, body string) (out T) {
	n.cluster.Helper()
	must.Succeed(n.cluster, json.Unmarshal(n.send(http.MethodPost, path, account, body, http.StatusOK), &out))
	return out
}

// expectEntry compares the state, the reason and the notes of an account's only entry.
func (n *testNode) expectEntry(account, want string) {
	n.cluster.Helper()
	var got []string
	for _, e := range post[entryList](n, accountPath, account, "{}").Entries {
		got = slices.Concat(got, []string{e.State}, strings.Fields(e.Reason), e.Notes)
	}
	if strings.Join(got, " ") != want {
		n.cluster.Fatalf("entries of %s: %q, want %q", account, got, want)
	}
}

func (n *testNode) expectVideo(account, want string) (authorization string) {
	n.cluster.Helper()
	authorization = "Bearer " + post[openResponse](n, entryPath+"/open", account, "{}").Ticket
	if got := n.send(http.MethodGet, entryPath+"/video", authorization, "", http.StatusOK); string(got) != want {
		n.cluster.Fatalf("video: %q, want %q", got, want)
	}
	return authorization
}

// record writes a part that ended the given time ago.
func (n *testNode) record(number int, age time.Duration, m record.Manifest) string {
	dir := writePart(n.cluster.T, n.cfg.Directory, number, record.Manifest{}, true)
	m.ID, m.Conference, m.UpdatedAt = formatID(number), "room", time.Now().Add(-age)
	m.StartedAt = m.UpdatedAt.Add(-time.Second)
	must.Succeed(n.cluster, os.WriteFile(filepath.Join(dir, "manifest.json"), must.Get(json.Marshal(m))(n.cluster), 0o600))
	return m.ID
}

func (n *testNode) recordEntry(age time.Duration, m record.Manifest) {
	n.send(http.MethodPost, entryPath+"/create", "ann", `{"room":"room",`+details+`}`, http.StatusOK)
	must.Succeed(n.cluster, n.Intake.AttachRecording(n.cluster.Context(), entryID, "room", "ann", n.record(1, age, m)))
}

// work does what the node's tasks do.
func (n *testNode) work() {
	c := n.cluster
	c.Helper()
	must.Succeed(c, errors.Join(n.inventory.scan(c.Context(), true), n.inventory.removeDeleted(c.Context())))
	for _, e := range must.Get(n.queue.listEnded(c.Context()))(c) {
		_ = n.queue.attempt(c.Context(), e.ID) // the entry shows the outcome
	}
	must.Succeed(c, n.inventory.removeDeleted(c.Context()))
}

func (n *testNode) expectDirectories(want int) {
	n.cluster.Helper()
	if found := must.Get(os.ReadDir(n.cfg.Directory))(n.cluster); len(found) != want {
		n.cluster.Fatalf("node %s has %v, want %d directories", n.cfg.Node, found, want)
	}
}

func TestAccess(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		c, a, b := newTestCluster(t, e, nil)
		for _, body := range []string{`{"room":"room"}`, `{"room":"a b",` + details + `}`, `{"room":"room",` + strings.Replace(details, "AAAA", strings.Repeat("A", 4000), 1) + `}`} {
			a.send(http.MethodPost, entryPath+"/create", "ann", body, http.StatusBadRequest)
		}
		a.recordEntry(0, record.Manifest{By: "p_ann"})
		a.send(http.MethodPost, entryPath+"/create", "ben", `{"room":"room",`+details+`}`, http.StatusConflict)
		for _, err := range []error{
			a.Intake.AttachRecording(t.Context(), entryID, "room", "ann", a.record(2, 0, record.Manifest{By: "p_ben"})),
			a.Intake.AttachRecording(t.Context(), entryID, "room", "ben", formatID(1)),
			a.Intake.AddConnectorKey(t.Context(), entryID, "other", "ann", "c", []byte("key")),
		} {
			if !errors.Is(err, admin.ErrNotFound) {
				t.Errorf("an entry is used for another recording, account or room: %v", err)
			}
		}
		a.work()
		b.expectVideo("ann", "media1 ")

		b.expectEntry("ben", "")
		ownerCalls := []string{"rename", "share", "unshare", "retry", "key-offer", "delete"}
		fields := map[string]string{"rename": details, "share": `"account":"cy"`, "unshare": `"account":"cy"`}
		for _, action := range append(ownerCalls, "open") {
			b.send(http.MethodPost, entryPath+"/"+action, "ben", "{"+fields[action]+"}", http.StatusNotFound)
			b.send(http.MethodPost, entryPath+"/"+action, "", "{}", http.StatusUnauthorized)
			b.send(http.MethodPost, entryPath+"/"+action, "application of ann", "{}", http.StatusUnauthorized)
		}
		b.send(http.MethodPost, accountPath+"/"+formatID(1)+"/delete", "ben", "{}", http.StatusNotFound)
		host := must.Get(c.signer.Sign(token.Claims{Audience: token.Host, Room: "room", Role: "participant", Expires: time.Now().Add(time.Hour)}))(t)
		b.send(http.MethodPost, hostPath+"/"+formatID(1)+"/video", "", fmt.Sprintf(`{"hostToken":%q}`, host), http.StatusNotFound)
		if list := post[listResponse](b, hostPath, "ben", `{"owned":true}`).Recordings; len(list) != 1 || list[0].ID != formatID(2) || !list[0].Owned {
			t.Errorf("recordings without an entry: %+v", list)
		}

		a.send(http.MethodPost, entryPath+"/share", "ann", `{"account":"nobody"}`, http.StatusBadRequest)
		b.expectEntry("nobody", "")
		a.send(http.MethodPost, entryPath+"/share", "ann", `{"account":"ben"}`, http.StatusOK)
		ticket := b.expectVideo("ben", "media1 ")
		if e := post[entryList](b, accountPath, "ben", "{}").Entries[0]; e.Room != "" || e.ArchiveURL != "" || e.SharedWith != nil {
			t.Errorf("a reader sees %+v", e)
		}
		for _, action := range ownerCalls {
			b.send(http.MethodPost, entryPath+"/"+action, "ben", "{"+fields[action]+"}", http.StatusNotFound)
		}
		a.send(http.MethodPost, entryPath+"/unshare", "ann", `{"account":"ben"}`, http.StatusOK)
		b.send(http.MethodGet, entryPath+"/video", ticket, "", http.StatusNotFound)
		b.send(http.MethodGet, entryPath+"/video", "Bearer "+host, "", http.StatusUnauthorized)
		if want := []string{"recording.played", "recording.shared ben", "recording.played", "recording.unshared ben"}; !slices.Equal(c.events, want) {
			t.Errorf("events: %q", c.events)
		}
	})
}

func TestRenderingStates(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		c, a, b := newTestCluster(t, e, nil)
		a.recordEntry(0, record.Manifest{State: record.StateRecording})
		a.work()
		a.expectEntry("ann", "recording")
		a.send(http.MethodPost, entryPath+"/delete", "ann", "{}", http.StatusConflict)

		a.down = true // and b takes the recording over
		b.record(2, 0, record.Manifest{Continues: &record.Continuation{ID: formatID(1)}})
		b.work()
		for _, step := range []struct {
			err  error
			want string
		}{
			{ErrRendererUnavailable, "preparing part_unreachable"},
			{ErrNoConnectorKey, "preparing part_unreachable"},
			{errors.New("connector: " + compose.ErrNoFFmpeg.Error()), "failed no_ffmpeg"},
			{nil, "preparing part_unreachable"}, // that retry was not for the unreachable part
			{ErrBadKey, "preparing part_unreachable"},
			{compose.ErrNoMedia, "preparing part_unreachable"},
			{nil, "ready missing_part"},
		} {
			c.renderErr = step.err
			b.send(http.MethodPost, entryPath+"/retry", "ann", `{"sealed":"aw"}`, http.StatusOK)
			b.work()
			b.expectEntry("ann", step.want)
		}
		ticket := b.expectVideo("ann", "kmedia2 ")

		a.down = false
		must.Succeed(t, os.RemoveAll(a.storage.locate(formatID(1))))
		a.record(1, time.Minute, record.Manifest{State: record.StateInterrupted})
		c.duringRender = func() { a.expectEntry("ann", "ready completing missing_part") }
		a.work()
		a.expectEntry("ann", "ready")
		b.expectVideo("ann", "kmedia1 kmedia2 ")
		b.send(http.MethodGet, entryPath+"/video", ticket, "", http.StatusConflict)
		b.work()
		b.expectDirectories(1) // the incomplete video is gone
	})
}

func TestVideoWaitsForAnUnreachablePart(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		c, a, b := newTestCluster(t, e, nil)
		a.recordEntry(time.Second, record.Manifest{Reason: record.Moved})
		b.record(2, 0, record.Manifest{Continues: &record.Continuation{ID: formatID(1)}})
		a.down, c.duringRender = true, func() { t.Error("a video is made from one of two parts") }
		b.work()
		b.work()
		b.expectEntry("ann", "preparing part_unreachable")

		a.down, c.duringRender = false, func() {}
		b.work()
		b.expectEntry("ann", "ready")
		b.expectVideo("ann", "media1 media2 ")
	})
}

func TestReturnedPartIsNotCalledUnreachable(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		c, a, b := newTestCluster(t, e, nil)
		a.recordEntry(time.Second, record.Manifest{})
		c.renderErr = ErrRendererUnavailable
		a.work()
		a.down = true
		b.work()
		b.expectEntry("ann", "preparing part_unreachable")

		a.down, c.renderErr, c.duringRender = false, nil, func() { b.expectEntry("ann", "preparing") }
		b.work()
		b.expectEntry("ann", "ready")
	})
}

func TestRenderingFailures(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		c, a, b := newTestCluster(t, e, nil)
		a.recordEntry(time.Second, record.Manifest{})
		for _, step := range []struct {
			err  error
			want string
		}{{ErrRendererUnavailable, "preparing waiting"}, {ErrNoConnectorKey, "preparing no_connector_key"}, {ErrBadKey, "failed key"}} {
			c.renderErr = step.err
			a.work()
			a.expectEntry("ann", step.want)
			if v := must.Get(b.ListRecordings(t.Context(), admin.RecordingQuery{}))(t)[0].EncryptedVideo; v.State+" "+v.Reason != step.want {
				t.Errorf("the operator sees %+v, want %s", v, step.want)
			}
		}

		b.record(2, 0, record.Manifest{Continues: &record.Continuation{ID: formatID(1)}}) // on a node that was away
		c.renderErr, c.duringRender = nil, func() { a.expectEntry("ann", "preparing") }
		b.work()
		a.expectVideo("ann", "media1 media2 ")
	})
}

func TestMissingVideoIsMadeAgain(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		_, a, b := newTestCluster(t, e, nil)
		a.recordEntry(0, record.Manifest{})
		a.work()
		b.send(http.MethodPost, entryPath+"/retry", "ann", "{}", http.StatusOK)
		b.expectEntry("ann", "ready") // a video that exists is kept
		for _, step := range []struct {
			asked   *testNode
			scanned bool
		}{{a, false}, {b, false}, {b, true}} {
			ticket := b.expectVideo("ann", "media1 ")
			must.Succeed(t, os.Remove(must.Get(filepath.Glob(a.storage.locate("*/" + encryptedVideoName)))(t)[0]))
			step.asked.send(http.MethodGet, entryPath+"/video", ticket, "", http.StatusGone)
			if step.scanned {
				a.work()
				a.work()
				b.expectEntry("ann", "failed video_missing")
			}
			step.asked.send(http.MethodPost, entryPath+"/retry", "ann", "{}", http.StatusOK)
			b.expectEntry("ann", "preparing")
			a.work()
		}
		b.expectVideo("ann", "media1 ")
	})
}

func TestCatalogWithoutFiles(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		c, a, b := newTestCluster(t, e, nil)
		a.recordEntry(0, record.Manifest{})
		a.work()
		elsewhere := filepath.Join(t.TempDir(), "recordings")
		must.Succeed(t, errors.Join(os.Rename(a.cfg.Directory, elsewhere), os.Mkdir(a.cfg.Directory, 0o700)))
		a.work()
		b.expectEntry("ann", "failed files_missing")
		b.send(http.MethodPost, entryPath+"/retry", "ann", "{}", http.StatusConflict)
		if !slices.Equal(c.missing, []string{formatID(1)}) {
			t.Errorf("reported as missing: %q", c.missing)
		}

		must.Succeed(t, os.CopyFS(a.cfg.Directory, os.DirFS(elsewhere)))
		c.renderErr = ErrNoConnectorKey // the video that has returned needs no connector
		a.work()
		b.expectEntry("ann", "ready")
		b.expectVideo("ann", "media1 ")
		if len(c.missing) > 0 {
			t.Errorf("still reported as missing: %q", c.missing)
		}
	})
}

func TestRenderingWithoutSpace(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		_, a, _ := newTestCluster(t, e, nil)
		a.cfg.Available = func() int64 { return 10 }
		a.recordEntry(0, record.Manifest{})
		a.work()
		a.expectEntry("ann", "failed no_space")
		a.expectDirectories(1)
	})
}

// The operator's list has the title and the owner.
func TestListShowsTitleAndOwner(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		_, a, b := newTestCluster(t, e, nil)
		a.record(2, time.Minute, record.Manifest{By: "p_ann"})
		a.work()
		must.Succeed(t, a.update(t.Context(), func(tx *store.Tx) error { return catalog.SetKeylessTitle(tx, formatID(2), "Budget") }))
		if r := must.Get(b.ListRecordings(t.Context(), admin.RecordingQuery{}))(t)[0]; r.Title != "Budget" || r.Owner != "ann" {
			t.Errorf("listed %+v", r)
		}
	})
}

// Recordings expire and can be deleted.
func TestRetentionAndHolds(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		c, a, b := newTestCluster(t, e, nil)
		a.recordEntry(2*time.Hour, record.Manifest{})
		a.record(2, 2*time.Hour, record.Manifest{By: "p_ann"})
		a.record(3, 2*time.Hour, record.Manifest{By: "p_ben"})
		a.record(4, 2*time.Hour, record.Manifest{})
		a.record(5, time.Minute, record.Manifest{})
		a.work()
		c.held = "ann"
		for _, id := range []string{entryID, formatID(1), formatID(2)} {
			b.send(http.MethodPost, accountPath+"/"+id+"/delete", "ann", "{}", http.StatusForbidden)
		}
		if err := b.DeleteRecording(t.Context(), formatID(2)); !errors.Is(err, admin.ErrRefused) {
			t.Errorf("the operator deletes a held recording: %v", err)
		}
		must.Succeed(t, b.deleteExpired(t.Context()))
		if list := must.Get(b.ListRecordings(t.Context(), admin.RecordingQuery{}))(t); len(list) != 3 {
			t.Errorf("after retention: %+v", list)
		}
		a.work()
		a.expectDirectories(4)

		c.held = ""
		must.Succeed(t, b.deleteExpired(t.Context()))
		b.expectEntry("ann", "")
		b.record(6, 0, record.Manifest{Continues: &record.Continuation{ID: formatID(1)}}) // on a node that was away
		a.work()
		b.work()
		a.expectDirectories(1)
		b.expectDirectories(0)
	})
}

func TestBucket(t *testing.T) {
	suite.Require(t, suite.Operations)
	s3 := s3test.Start(t)
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		c, a, b := newTestCluster(t, e, must.Get(bucket.Open(s3.URL+"/recordings", s3test.Credentials))(t))
		a.recordEntry(0, record.Manifest{})
		large := bytes.Repeat([]byte("0123456789"), 4<<20) // a multipart upload
		must.Succeed(t, os.WriteFile(filepath.Join(a.storage.locate(formatID(1)), "large"), large, 0o600))
		must.Succeed(t, os.WriteFile(filepath.Join(a.storage.locate(formatID(1)), "empty"), nil, 0o600))
		upload := func(n *testNode) {
			for range 2 {
				must.Succeed(t, uploader{n.Library}.uploadFinished(t.Context()))
			}
		}
		a.down = true
		if _, err := b.listChains(t.Context(), nil); !errors.As(err, new(*admin.PartialError)) {
			t.Errorf("the list lacks a recording that is only on a lost node, but its error is %v", err)
		}
		a.down = false
		upload(a)
		a.expectDirectories(1) // until its video is made

		a.down = true
		if chains, err := b.listChains(t.Context(), nil); len(chains) != 1 || err != nil {
			t.Errorf("with everything in the bucket: %d recordings, error %v", len(chains), err)
		}
		b.work()
		upload(b)
		b.expectDirectories(0)
		b.down = true
		third := c.addNode("c")
		third.expectVideo("ann", "media1 ")
		if archive := third.send(http.MethodGet, post[entryList](third, accountPath, "ann", "{}").Entries[0].ArchiveURL, "", "", http.StatusOK); !bytes.Contains(archive, large) {
			t.Error("the archive lacks a file")
		}
		third.send(http.MethodPost, entryPath+"/delete", "ann", "{}", http.StatusOK)
		third.work()
		if left := s3.List(t, "recordings/"); len(left) > 0 {
			t.Errorf("the bucket has %q", left)
		}
		a.work()
		a.expectDirectories(0)
	})
}

func TestEntryFollowsALatePart(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		_, a, b := newTestCluster(t, e, nil)
		a.send(http.MethodPost, entryPath+"/create", "ann", `{"room":"room",`+details+`}`, http.StatusOK)
		a.record(1, 2*time.Second, record.Manifest{})
		third := a.record(3, 0, record.Manifest{Continues: &record.Continuation{ID: formatID(2)}})
		must.Succeed(t, a.Intake.AttachRecording(t.Context(), entryID, "room", "ann", third))
		b.record(2, time.Second, record.Manifest{Continues: &record.Continuation{ID: formatID(1)}}) // on a node that was away
		b.work()
		a.expectEntry("ann", "ready")
		a.expectVideo("ann", "media1 media2 media3 ")
		a.send(http.MethodPost, entryPath+"/delete", "ann", "{}", http.StatusOK)
		a.expectEntry("ann", "")
	})
}

func TestWorkOfAKilledProcessIsRemoved(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		_, a, _ := newTestCluster(t, e, nil)
		for _, name := range []string{workDirectory, renderDirectory} {
			must.Succeed(t, os.MkdirAll(filepath.Join(a.storage.locate(name), "video"), 0o700))
		}
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		must.Succeed(t, errors.Join(a.inventory.run(ctx), a.queue.run(ctx)))
		a.expectDirectories(0)
	})
}

func TestIncompleteVideoAsksForTheKey(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		c, a, b := newTestCluster(t, e, nil)
		a.recordEntry(30*time.Minute, record.Manifest{Reason: record.Moved})
		a.work()
		a.expectEntry("ann", "ready missing_part")

		b.record(2, 0, record.Manifest{Continues: &record.Continuation{ID: formatID(1)}}) // copied back after a restore
		c.renderErr = ErrRendererUnavailable
		b.work()
		a.expectEntry("ann", "ready completing missing_part")
		c.renderErr = ErrNoConnectorKey
		b.work()
		a.expectEntry("ann", "ready no_connector_key missing_part")

		a.send(http.MethodPost, entryPath+"/retry", "ann", `{"sealed":"aw"}`, http.StatusOK)
		c.renderErr, c.duringRender = nil, func() { a.expectVideo("ann", "media1 ") }
		b.work()
		a.expectEntry("ann", "ready")
		a.expectVideo("ann", "kmedia1 kmedia2 ")
	})
}
