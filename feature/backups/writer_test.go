package backups

import (
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/control/backup/regular"
	"github.com/sotto-edge/sotto/control/destination"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestMarkerIdentifiesDestination(t *testing.T) {
	root := t.TempDir()
	to := root + "/mounted"
	mountShare := func(name string) {
		must.Succeed(t, os.RemoveAll(to), os.MkdirAll(root+"/"+name, 0o700), os.Symlink(name, to))
	}
	backUp := func(share string) (Node, *writer) {
		mountShare(share)
		n := Node{Core: Target{Name: "core", Dir: t.TempDir()}}
		n.Config.Backup.To = []string{to}
		d := must.Get(Schedule{}.openWriter(to, n.Core, ""))(t)
		must.Get(regular.Open(regular.Config{
			Of: "core", Source: n.Core.source("test"), Place: must.Get(d.open("core"))(t), Where: to, Dir: d.stateDir,
			Keys: []age.Recipient{must.Get(age.GenerateX25519Identity())(t).Recipient()}, Log: slog.New(slog.DiscardHandler),
		}))(t).Step(t.Context(), time.Unix(int64(1e9+len(share)), 0))
		return n, d
	}
	backUp("foreign")
	n, d := backUp("own")
	expect := func(share string, want error) {
		t.Helper()
		mountShare(share)
		err := putStream(t.Context(), must.Get(d.open("kms"))(t), "", "file", strings.NewReader(""))
		if _, missing := os.Stat(to + "/kms"); !errors.Is(err, want) || (missing == nil) != (want == nil) {
			t.Fatalf("%s: got %v, want %v; the directory: %v", share, err, want, missing)
		}
	}
	record := locateState(d.stateDir, to, "marker")
	removeMarker := func() { must.Succeed(t, os.Remove(root+"/own/core/"+string(must.Get(os.ReadFile(record))(t)))) }
	for _, change := range []func(){
		func() {},
		func() { removeMarker(); must.Succeed(t, os.Remove(record)) },                               // as after an upgrade
		func() { removeMarker(); must.Succeed(t, regular.Write(d.stateDir, to, regular.Status{})) }, // only the installation ID tells
	} {
		change()
		expect("empty", destination.ErrNoMarker)
		expect("foreign", destination.ErrNoMarker)
		expect("own", nil)
	}
	must.Get(n.AcceptDestination(to + "/"))(t)
	expect("empty", nil)
	expect("another", destination.ErrNoMarker)
}

func TestServiceReachesOnlyItsOwnBackups(t *testing.T) {
	const own, link = "sip-20260101T000000Z-full.age", "sip-20260102T000000Z-full.age"
	to, data := t.TempDir(), t.TempDir()
	must.Succeed(t, os.WriteFile(data+"/seed", nil, 0o600), os.Mkdir(to+"/sip", 0o700), os.Symlink(data+"/seed", to+"/sip/"+link))
	handler := must.Get(Schedule{}.openWriter(to, Target{Name: "core", Dir: data}, "n1"))(t).newOrderHandler("sip", order{})
	for request, allowed := range map[string]bool{
		"PUT /file?dir=sip&name=" + own:                        true,
		"PUT /file?dir=sip/node-n1/database&name=" + own:       true,
		"PUT /file?dir=sip/node-n2&name=" + own:                false,
		"PUT /file?dir=sip/../kms&name=" + own:                 false,
		"PUT /file?dir=sip&name=../" + own:                     false,
		"PUT /file?dir=sip&name=kms-20260101T000000Z-full.age": false,
		"GET /file?dir=sip&name=" + link:                       false,
		"GET /files?dir=core":                                  false,
	} {
		method, url, _ := strings.Cut(request, " ")
		response := httptest.NewRecorder()
		if handler(response, httptest.NewRequest(method, url, nil)); (response.Code == http.StatusOK) != allowed {
			t.Errorf("%s: %d %s", request, response.Code, response.Body)
		}
	}
}

func TestBackupsLeaveSpaceForTheData(t *testing.T) {
	to, dir := t.TempDir(), t.TempDir()
	files := must.Get(must.Get(Schedule{}.openWriter(to, Target{Name: "core", Dir: dir}, ""))(t).open("core"))(t)
	free, _ := atomicfile.Free(to)
	sparse := must.Get(atomicfile.OpenUnnamed(dir))(t)
	defer sparse.Close()
	must.Succeed(t, sparse.Truncate(free-(destination.DataReserve+destination.ComputeReserve(to))/2))
	must.Get(sparse.Seek(0, io.SeekEnd))(t) // so that a missing check copies nothing
	if err := files.Put(t.Context(), "large", sparse); !destination.IsFull(err) {
		t.Errorf("a backup that would leave recordings no room: %v", err)
	}
}
