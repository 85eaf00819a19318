package operationstest

import (
	"context"
	"database/sql"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httptrace"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/coder/websocket"

	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// abandonRequest cancels a request shortly after it has been sent.
func abandonRequest(t *testing.T, client *http.Client, method, url, token string, delay time.Duration) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{WroteRequest: func(httptrace.WroteRequestInfo) { time.AfterFunc(delay, cancel) }})
	request := must.GetOrPanic(http.NewRequestWithContext(ctx, method, url, nil))
	if token != "" {
		request = must.GetOrPanic(http.NewRequestWithContext(ctx, method, url, strings.NewReader(`{"rules":{"chat":false}}`)))
		request.Header = http.Header{"Authorization": {"Bearer " + token}, "Content-Type": {"application/json"}}
	}
	if response, err := client.Do(request); err == nil {
		_ = response.Body.Close()
	}
}

func TestAbandonedRequestsAffectNoOtherClient(t *testing.T) {
	for name, postgres := range map[string]bool{"sqlite": false, "postgres": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := appliancelab.Start(t, lab.Config{Postgres: postgres})
			owner := r.ReadOwnerToken(t)
			room, conn := r.CreateAndJoin(t, r.URL, owner)
			appliancelab.DiscardEvents(t, conn)
			var guests sync.WaitGroup
			for range 4 {
				guests.Go(func() {
					client := &http.Client{Transport: &http.Transport{TLSClientConfig: appliancelab.InsecureTLS(), ForceAttemptHTTP2: true}}
					defer client.CloseIdleConnections()
					for i := range 1500 {
						delay := time.Duration(i%100) * 5 * time.Microsecond
						abandonRequest(t, client, http.MethodGet, r.URL+"/api/v1/meetings/"+room+"/schedule", "", delay)
						if i%10 == 0 {
							abandonRequest(t, client, http.MethodPost, r.URL+"/api/v1/meetings", owner, 4*delay)
						}
					}
				})
			}
			guests.Wait()

			for range 8 {
				_, conn := r.CreateAndJoin(t, r.URL, owner)
				appliancelab.DiscardEvents(t, conn)
			}
			if failures := readFromNode(t, r.Node, "/admin/v1/activity?kind=failure"); strings.Contains(failures, `"failure"`) {
				t.Errorf("the departures of clients are logged as errors: %s", failures)
			}
			if page := readFromNode(t, r.Node, "/readyz"); strings.Contains(page, "database") {
				t.Errorf("/readyz: %s", page)
			}
		})
	}
}

func TestFaultFailingSQLite(t *testing.T) {
	suite.Require(t, suite.Operations)
	t.Parallel()
	r := appliancelab.Start(t, lab.Config{})
	db := must.Get(sql.Open("sqlite", "file:"+datadir.CoreDatabase(r.DataDir)+"?_pragma=busy_timeout(60000)&_txlock=immediate"))(t)
	defer db.Close()
	lock := must.Get(db.Begin())(t)
	r.Send(t, http.MethodGet, r.AdminURL+"/admin/v1/conferences", "", "Authorization", "Bearer wrong") // the activity log writes the refusal
	expectedFault{"database_unavailable", "database", "the SQLite database in", "any other program", http.StatusOK}.await(t, r)
	must.Succeed(t, lock.Rollback())
	awaitRecovery(t, r)
}

func TestOperatorIsWarnedBeforeUploadsStop(t *testing.T) {
	suite.Require(t, suite.Operations)
	t.Parallel()
	cfg := lab.Config{Services: true, DataDir: lab.TempDir(t)}
	suite.RequireKernel(t, "tmpfs", syscall.Mount("tmpfs", cfg.DataDir, "tmpfs", 0, "size=1500m,mode=0700"))
	t.Cleanup(func() { _ = syscall.Unmount(cfg.DataDir, syscall.MNT_DETACH) })
	r := appliancelab.Start(t, cfg)
	must.WaitFor(t, "the advice", func() bool {
		_, page := r.Send(t, http.MethodGet, r.AdminURL+"/readyz?strict", "")
		return strings.Contains(page, "new files are refused below 1024 MiB")
	})
	var lines []doctor.Line
	_, out, _ := lab.Run(t, "doctor", "-json", "-config", r.ConfigFile, "-data", r.DataDir)
	must.Succeed(t, json.Unmarshal([]byte(out), &lines))
	if !slices.ContainsFunc(lines, func(l doctor.Line) bool { return l.Check == "disk" && l.Status == doctor.Warn }) {
		t.Errorf("doctor:\n%s", doctor.Print(lines))
	}
	must.Succeed(t, syscall.Mount("tmpfs", cfg.DataDir, "tmpfs", syscall.MS_REMOUNT, "size=700m"))
	awaitFinding(t, r.Node, health.StorageFull, "files")
}

func TestChurnHidesNoOtherMeeting(t *testing.T) {
	suite.Require(t, suite.Operations)
	var awaited atomic.Pointer[string]
	var before atomic.Int64
	opened, arrived := make(chan struct{}), make(chan int64, 1)
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, request *http.Request) {
		body, _ := io.ReadAll(request.Body)
		select {
		case <-opened:
		case <-request.Context().Done():
			return
		}
		if count := before.Add(1); strings.Contains(string(body), *awaited.Load()) && len(arrived) == 0 {
			arrived <- count
		}
	}))
	t.Cleanup(receiver.Close)
	r := appliancelab.Start(t, lab.Config{TOML: fmt.Sprintf("[webhooks]\nurls = [%q]\n", receiver.URL)})
	owner := r.ReadOwnerToken(t)
	busy, conn := r.CreateAndJoin(t, r.URL, owner)
	must.Succeed(t, conn.Close(websocket.StatusNormalClosure, ""))
	for range 3500 {
		conn, _ := r.JoinRoom(t, r.URL, busy, "")
		must.Succeed(t, conn.Write(t.Context(), websocket.MessageText, []byte(`{"id":2,"type":"leave"}`)))
		_ = conn.Close(websocket.StatusNormalClosure, "") // the server may be first
	}

	quiet, conn := r.CreateAndJoin(t, r.URL, owner)
	appliancelab.DiscardEvents(t, conn)
	for range 9 {
		conn, _ := r.JoinRoom(t, r.URL, quiet, "")
		appliancelab.DiscardEvents(t, conn)
	}
	must.Eventually(t, func() error {
		entries := readFromNode(t, r.Node, "/admin/v1/activity?room="+quiet)
		if strings.Count(entries, "participant.joined") != 10 || !strings.Contains(entries, "meeting.opened") || !strings.Contains(entries, "meeting.started") {
			return fmt.Errorf("the other meeting's entries: %s", entries)
		}
		return nil
	})
	awaited.Store(&quiet)
	close(opened)
	select {
	case count := <-arrived:
		if count > 200 {
			t.Errorf("the other meeting's first webhook is number %d", count)
		}
	case <-must.Context(t).Done():
		t.Error("the other meeting's webhook does not arrive")
	}
}
