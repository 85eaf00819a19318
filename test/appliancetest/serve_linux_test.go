package appliancetest

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/coder/websocket"
	"github.com/coder/websocket/wsjson"

	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/sfu/record"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// Row A2: the appliance serves the web client with a self-signed certificate. Rows TR1 and BT9:
// every listener uses TLS, and refuses plain HTTP with the remedy.
func TestServe(t *testing.T) {
	t.Parallel()
	bannerFile := filepath.Join(t.TempDir(), "stdout")
	r := appliancelab.Start(t, lab.Config{Wrapper: []string{"sh", "-c", `exec "$@" >"$0"`, bannerFile}})
	banner := string(must.Get(os.ReadFile(bannerFile))(t))

	response := must.Get(r.HTTP.Get(r.URL + "/"))(t)
	defer response.Body.Close()
	page := string(must.Get(io.ReadAll(response.Body))(t))
	if response.StatusCode != http.StatusOK || !strings.Contains(page, "<title>Sotto</title>") || response.Header.Get("Content-Security-Policy") == "" {
		t.Errorf("page: %s %.100s", response.Status, page)
	}
	for _, plain := range []string{strings.Replace(r.URL, "https:", "http:", 1) + "/", strings.Replace(r.AdminURL, "https:", "http:", 1) + "/livez"} {
		if status, body := r.Send(t, "GET", plain, ""); status != http.StatusBadRequest || !strings.Contains(body, "proxy_pass https://") {
			t.Errorf("%s is answered without the remedy: %d %s", plain, status, body)
		}
	}
	for path, want := range map[string]string{
		"/livez": "ok", "/readyz": "ok", "/metrics": "sotto_sfu_transport_datagrams_total 0\n",
		"/metrics?": `sotto_sfu_quality_score_count{kind="audio",way="slot"} 0`,
	} {
		if status, body := r.Send(t, "GET", r.AdminURL+path, ""); status != http.StatusOK || !strings.Contains(body, want) {
			t.Errorf("%s: %d %s", path, status, body)
		}
	}
	owner, err := os.ReadFile(datadir.OwnerToken(r.DataDir))
	if err != nil || strings.Contains(banner, strings.TrimSpace(string(owner))) || !strings.Contains(banner, datadir.OwnerToken(r.DataDir)) || !strings.Contains(banner, datadir.AdminToken(r.DataDir)) {
		t.Errorf("a banner in a file must name the files of the tokens, and show none; %v:\n%s", err, banner)
	}
	if strings.Contains(r.Log(), strings.TrimSpace(string(owner))) {
		t.Error("the owner token is logged")
	}
	for _, secret := range []string{datadir.OwnerToken(r.DataDir), datadir.AdminToken(r.DataDir), datadir.Seed(r.DataDir)} {
		if info, err := os.Stat(secret); err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("%s: %v %v", secret, info, err)
		}
	}

	if code, _, errs := lab.Run(t, "serve", "-config", r.ConfigFile); code != 1 || !strings.Contains(errs, r.URL) {
		t.Errorf("a second appliance on the same data directory: %d %s", code, errs)
	}
}

// Rows A13 and C12: the operator creates, inspects and closes a meeting with `sotto ctl`, and
// issues tokens for it.
func TestOperatorAndMeeting(t *testing.T) {
	t.Parallel()
	r := appliancelab.Start(t, lab.Config{})

	code, out, errs := r.RunCtl(t, "conferences", "open", "-json")
	var opened wire.Meeting
	if err := json.Unmarshal([]byte(out), &opened); code != 0 || err != nil {
		t.Fatalf("open: %d %s%s", code, out, errs)
	}
	if want := r.URL + "/m/" + opened.Room; opened.URL != want {
		t.Errorf("link %s, want %s", opened.URL, want)
	}
	ann, annID := r.JoinRoom(t, r.URL, opened.Room, opened.HostToken)
	bob, bobID := r.JoinRoom(t, r.URL, opened.Room, "")

	code, out, _ = r.RunCtl(t, "conferences", "list")
	if code != 0 || !strings.Contains(out, opened.Room+"  2") {
		t.Errorf("list: %d\n%s", code, out)
	}
	code, out, _ = r.RunCtl(t, "participants", "list", strings.ToUpper(opened.Room))
	if code != 0 || !strings.Contains(out, annID+`  "Ann"  host`) || !strings.Contains(out, bobID+`  "Ann"  participant`) {
		t.Errorf("participants: %d\n%s", code, out)
	}
	if code, _, errs := r.RunCtl(t, "participants", "remove", opened.Room, bobID); code != 0 {
		t.Errorf("remove: %d %s", code, errs)
	}
	appliancelab.AwaitEvent(t, bob, "removed")
	if code, _, errs := r.RunCtl(t, "participants", "remove", opened.Room, bobID); code != 1 || !strings.Contains(errs, "not_found") {
		t.Errorf("remove again: %d %s", code, errs)
	}
	if code, out, errs := r.RunCtl(t, "tokens", "join", opened.Room, "-role", "host", "-name", "Eve"); code != 0 || !strings.HasPrefix(out, "st1.") {
		t.Errorf("join token: %d %s%s", code, out, errs)
	}

	code, out, _ = r.RunCtl(t, "tokens", "opener", "-lifetime", "1h")
	opener, _, _ := strings.Cut(out, "\n")
	if code != 0 {
		t.Fatalf("opener token: %d", code)
	}
	// A request through a proxy does not count as local.
	if status, body := r.Send(t, "POST", r.URL+"/api/v1/meetings", "{}", "X-Forwarded-For", "198.51.100.7"); status != http.StatusUnauthorized {
		t.Errorf("stranger without a token: %d %s", status, body)
	}
	if status, body := r.Send(t, "POST", r.URL+"/api/v1/meetings", "{}", "X-Forwarded-For", "198.51.100.7", "Authorization", "Bearer "+opener); status != http.StatusCreated {
		t.Errorf("stranger with a token: %d %s", status, body)
	}

	if code, _, errs := r.RunCtl(t, "conferences", "close", opened.Room); code != 0 {
		t.Errorf("close: %d %s", code, errs)
	}
	appliancelab.AwaitEvent(t, ann, "removed")
	if status, body := r.Send(t, "POST", r.URL+"/api/v1/meetings/"+opened.Room+"/token", "{}"); status != http.StatusGone {
		t.Errorf("the link of a closed room: %d %s", status, body)
	}
	if code, _, errs := r.RunCtl(t, "conferences", "get", opened.Room); code != 1 || !strings.Contains(errs, "not_found") {
		t.Errorf("get: %d %s", code, errs)
	}
}

// countEvents counts the messages of a type in the background, so that pings are answered meanwhile.
func countEvents(t *testing.T, conn *websocket.Conn, eventType string) *atomic.Int32 {
	var count atomic.Int32
	go func() {
		var event struct{ Type string }
		for wsjson.Read(t.Context(), conn, &event) == nil {
			if event.Type == eventType {
				count.Add(1)
			}
		}
	}()
	return &count
}

// The operator records a meeting with `sotto ctl`, and the participants are notified. Recording is
// off by default.
func TestOperatorRecords(t *testing.T) {
	t.Parallel()
	r := appliancelab.Start(t, lab.Config{TOML: "[recording]\nenabled = true\n"})
	_, out, _ := r.RunCtl(t, "conferences", "open", "-json")
	var opened wire.Meeting
	if err := json.Unmarshal([]byte(out), &opened); err != nil {
		t.Fatal(err)
	}
	if code, _, errs := r.RunCtl(t, "recording", "start", opened.Room); code != 1 || !strings.Contains(errs, "not_found") {
		t.Errorf("a meeting that nobody is in: %d %s", code, errs)
	}
	ann, _ := r.JoinRoom(t, r.URL, opened.Room, "")
	events := countEvents(t, ann, "recording")
	code, out, errs := r.RunCtl(t, "recording", "start", opened.Room, "-json")
	var recording struct{ ID string }
	if err := json.Unmarshal([]byte(out), &recording); code != 0 || err != nil {
		t.Fatalf("start: %d %s%s", code, out, errs)
	}
	must.WaitFor(t, "the start event", func() bool { return events.Load() == 1 })
	if _, err := os.Stat(filepath.Join(r.DataDir, "recordings", recording.ID, "manifest.json")); err != nil {
		t.Error(err)
	}
	if code, out, _ := r.RunCtl(t, "recording", "start", opened.Room); code != 0 || !strings.Contains(out, recording.ID) {
		t.Errorf("start again: %d %s", code, out)
	}
	if code, out, _ := r.RunCtl(t, "recording", opened.Room); code != 0 || !strings.Contains(out, recording.ID) {
		t.Errorf("get: %d %s", code, out)
	}
	if code, _, errs := r.RunCtl(t, "recording", "stop", opened.Room); code != 0 {
		t.Errorf("stop: %d %s", code, errs)
	}
	must.WaitFor(t, "the stop event", func() bool { return events.Load() == 2 })
	for _, verb := range []string{"stop", "get"} {
		if code, _, errs := r.RunCtl(t, "recording", verb, opened.Room); code != 1 || !strings.Contains(errs, "not_found") {
			t.Errorf("%s without one: %d %s", verb, code, errs)
		}
	}

	_, out, _ = r.RunCtl(t, "recording", "start", opened.Room, "-json")
	if err := errors.Join(json.Unmarshal([]byte(out), &recording), r.Shutdown()); err != nil {
		t.Fatal(err)
	}
	m, err := record.ReadManifest(filepath.Join(r.DataDir, "recordings", recording.ID))
	if err != nil || m.State != record.StateFinished || m.Reason != record.Shutdown {
		t.Errorf("when the server stops the recording is %s by %q: %v", m.State, m.Reason, err)
	}

	off := appliancelab.Start(t, lab.Config{})
	_, out, _ = off.RunCtl(t, "conferences", "open", "-json")
	if err := json.Unmarshal([]byte(out), &opened); err != nil {
		t.Fatal(err)
	}
	off.JoinRoom(t, off.URL, opened.Room, "")
	if code, _, errs := off.RunCtl(t, "recording", "start", opened.Room); code != 1 || !strings.Contains(errs, "conflict") || !strings.Contains(errs, "[recording]") {
		t.Errorf("where it is not allowed: %d %s", code, errs)
	}
	if _, err := os.Stat(filepath.Join(off.DataDir, "recordings")); err == nil {
		t.Error("a folder for recordings is made where nobody records")
	}
}

// Clients are notified of a shutdown, and their links, tokens and certificates stay valid after the
// restart.
func TestRestart(t *testing.T) {
	t.Parallel()
	dir := lab.TempDir(t)
	r := appliancelab.Start(t, lab.Config{DataDir: dir})
	_, out, _ := r.RunCtl(t, "conferences", "open", "-json")
	var opened wire.Meeting
	if err := json.Unmarshal([]byte(out), &opened); err != nil {
		t.Fatal(err)
	}
	conn, _ := r.JoinRoom(t, r.URL, opened.Room, opened.HostToken)
	stopped := make(chan error, 1)
	go func() { stopped <- r.Shutdown() }()
	if closing := appliancelab.AwaitEvent(t, conn, "closing"); !strings.Contains(closing, `"retryAfterMs":1000`) {
		t.Errorf("closing: %s", closing)
	}
	_, _, err := conn.Read(t.Context())
	if websocket.CloseStatus(err) != websocket.StatusGoingAway {
		t.Errorf("closed with %v", err)
	}
	if err := <-stopped; err != nil {
		t.Errorf("stop: %v", err)
	}
	if code, _, errs := r.RunCtl(t, "conferences", "list"); code != 1 || !strings.Contains(errs, "is `sotto serve` running?") {
		t.Errorf("ctl without an appliance: %d %s", code, errs)
	}

	client := r.HTTP // trusts the certificates of the first start
	r = appliancelab.Start(t, lab.Config{DataDir: dir})
	r.HTTP = client
	if status, _ := r.Send(t, "GET", r.URL+"/m/"+opened.Room, ""); status != http.StatusOK {
		t.Errorf("the link after a restart: %d", status)
	}
	conn, _ = r.JoinRoom(t, r.URL, opened.Room, opened.HostToken)
	if err := conn.Close(websocket.StatusNormalClosure, ""); err != nil {
		t.Error(err)
	}
}

// Rows TR1 and A2: SIGHUP applies a new certificate and log settings from the configuration file.
// An invalid file changes nothing.
func TestReload(t *testing.T) {
	t.Parallel()
	own := t.TempDir()
	cert, key := filepath.Join(own, "own.pem"), filepath.Join(own, "own.key")
	// A self-signed certificate stands for the operator's own.
	copyPair := func(name string) *x509.Certificate {
		t.Helper()
		dir := t.TempDir()
		if _, err := tlscert.New(tlscert.Config{Dir: dir, Names: []string{name}}, slog.New(slog.DiscardHandler)); err != nil {
			t.Fatal(err)
		}
		var leaf *x509.Certificate
		for from, to := range map[string]string{tlscert.CertFile(dir): cert, filepath.Join(dir, "key.pem"): key} {
			text, err := os.ReadFile(from)
			if err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(to, text, 0o600); err != nil {
				t.Fatal(err)
			}
			if to == cert {
				block, _ := pem.Decode(text)
				if leaf, err = x509.ParseCertificate(block.Bytes); err != nil {
					t.Fatal(err)
				}
			}
		}
		return leaf
	}
	withOwn := fmt.Sprintf("[tls]\ncert_file = %q\nkey_file = %q\n", cert, key)

	r := appliancelab.Start(t, lab.Config{})
	presented := func() *x509.Certificate {
		t.Helper()
		conn, err := tls.Dial("tcp", strings.TrimPrefix(r.URL, "https://"), &tls.Config{InsecureSkipVerify: true})
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		return conn.ConnectionState().PeerCertificates[0]
	}
	reload := func(document, logged string) {
		t.Helper()
		must.Succeed(t, r.Configure(document), r.Signal(syscall.SIGHUP))
		r.AwaitLog(t, logged)
	}
	first := presented()

	want := copyPair("one.example.org")
	reload(withOwn, "configuration reloaded")
	if got := presented(); !got.Equal(want) {
		t.Errorf("presents %v, want one's own", got.DNSNames)
	}
	reload("tls = {cert_file = '', key_file = ''}\nlog.level = 'loud'", "log.level")
	if got := presented(); !got.Equal(want) {
		t.Error("a refused file changed the certificate")
	}
	reload("media.port = 9\nlog = {format = 'json', level = 'info'}", `"keys":["media.port"]`)
	if got := presented(); !got.Equal(first) {
		t.Errorf("presents %v, want the self-signed one of the start", got.DNSNames)
	}
}
