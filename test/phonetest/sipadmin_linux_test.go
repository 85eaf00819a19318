package phonetest

import (
	"bytes"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	meeting "github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/control/tlscert"
	sipapi "github.com/sotto-edge/sotto/feature/sip/admin"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// sipOperator runs sotto ctl against one appliance.
type sipOperator struct {
	t   *testing.T
	dir string
}

// ctl runs a command, checks that its output matches a regular expression, and returns the output.
func (o sipOperator) ctl(command, want string) string {
	o.t.Helper()
	out, err := lab.RunCombined(o.t, slices.Concat([]string{"ctl", "-data", o.dir}, strings.Fields(command))...)
	if (err != nil) != strings.HasPrefix(want, "ctl: ") || !regexp.MustCompile(want).MatchString(out) {
		o.t.Fatalf("ctl %s: %v\n%s\nwant %s", command, err, out, want)
	}
	return out
}

func (o sipOperator) awaitGateways(count int) []sipapi.GatewayInfo {
	o.t.Helper()
	var list sipapi.GatewayList
	must.WaitFor(o.t, "the gateways to connect", func() bool {
		out, _ := lab.RunCombined(o.t, "ctl", "-data", o.dir, "-json", "sip", "status")
		return json.Unmarshal([]byte(out), &list) == nil && len(list.Gateways) == count
	})
	return list.Gateways
}

// FR1, I6: an operator configures a child gateway, is alerted to fraud, exports CDRs, and restores
// a backup as a separate gateway. No password appears in a response, a log or a file.
func TestSIPAdministration(t *testing.T) {
	t.Parallel()
	var webhooks sync.Map
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		webhooks.Store(string(body), true)
	}))
	defer receiver.Close()
	awaitWebhook := func(pattern string) {
		t.Helper()
		must.WaitFor(t, "a webhook like "+pattern, func() (found bool) {
			for body := range webhooks.Range {
				found = found || regexp.MustCompile(pattern).MatchString(body.(string))
			}
			return found
		})
	}

	dir, files := lab.TempDir(t), lab.TempDir(t)
	const ports = "listen = \"127.0.0.1:0\"\ntls_listen = \"127.0.0.1:0\"\n"
	s := appliancelab.Start(t, lab.Config{DataDir: dir, TOML: fmt.Sprintf("[webhooks]\nurls = [%q]\n[sip]\nenabled = true\nname = \"child\"\n", receiver.URL) + ports})
	o, web := sipOperator{t, dir}, appliancelab.NewClient(nil)
	child := o.awaitGateways(1)[0]
	if status, _ := web.Send(t, "GET", s.AdminURL+"/admin/v1/sip/token", ""); status != http.StatusUnauthorized {
		t.Errorf("without the admin token: %d", status)
	}
	fetchCertificate := func(address string) []byte {
		conn := must.Get(tls.Dial("tcp", address, appliancelab.InsecureTLS()))(t)
		defer conn.Close()
		return conn.ConnectionState().PeerCertificates[0].Raw
	}
	if !bytes.Equal(fetchCertificate(child.TLSListen), fetchCertificate(strings.TrimPrefix(s.URL, "https://"))) {
		t.Error("SIP over TLS does not use the HTTPS certificate")
	}

	password := lab.WriteFile(t, filepath.Join(files, "password"), "classified-password\r\n")
	o.ctl("sip trunks set carrier address="+child.Listen+" keepaliveSeconds=-1 username=u passwordFile="+password, `srtp +optional`)
	o.ctl("sip trunks set carrier transport=tls networks=198.18.0.1", `(?s)198.18.0.1/32.*username +u.*srtp +required\nkeying +sdes`)
	o.ctl("sip trunks set carrier password=x", "ctl: .*passwordFile")
	o.ctl("sip trunks set carrier srpt=none", "ctl: unknown key.*srtp")
	o.ctl("sip accounts set desk passwordFile="+password, "desk")
	o.ctl("sip routes set all direction=outbound number=+ trunks=carrier", "carrier")
	o.ctl("sip trunks delete carrier", `ctl: route "all" uses`)
	o.ctl("sip policy set countries=us,jp forbiddenCalls=1", `(?s)US,JP.*dailyCalls +500`)
	o.ctl("sip calls end none", "ctl: .*not_found")

	room := must.Get(meeting.OpenUnguardedMeeting(t.Context(), s.URL, appliancelab.InsecureTLS(), ""))(t)
	host := must.Get(meeting.Join(t.Context(), meeting.Config{URL: s.URL, Plaintext: true, Room: room.Room, HostToken: room.HostToken, Name: "Ann", TLS: appliancelab.InsecureTLS()}))(t)
	defer host.Close()
	must.WaitFor(t, "dial-out to be offered", func() bool {
		_, err := meeting.DialOut(t.Context(), host, "+1 900 234 5678")
		return err == nil
	})
	awaitWebhook(`"sip.fraud.alert".*"rule":"premium"`)
	awaitWebhook(`"sip.call.ended".*"to":"\+19002345678".*"status":403`)
	for event := range host.Events() {
		if changed, ok := event.(*wire.CallChanged); ok && changed.State == "not-allowed" {
			break
		}
	}
	must.Get(meeting.DialOut(t.Context(), host, "+881 6 1234 5678"))(t)
	awaitWebhook(`"sip.fraud.alert".*"rule":"forbiddenCalls".*"block":`)
	awaitWebhook(`"sip.call.ended".*"to":"\+881612345678"`)
	o.ctl("sip blocks", "user +room:"+room.Room+".*forbiddenCalls")
	o.ctl("sip blocks delete user room:"+room.Room, "deleted")
	o.ctl("sip blocks add caller +44 -for 1h", "blocked")
	o.ctl("sip cdrs -since 1h -number +19002345678", `^STARTED.*\n.*outbound.*\+19002345678.* 403 .*premium.*\n$`)
	export := filepath.Join(files, "cdrs.csv")
	o.ctl("sip cdrs -csv "+export, "bytes")
	if text := string(must.Get(os.ReadFile(export))(t)); strings.Count(text, ",outbound,") != 2 {
		t.Errorf("export:\n%s", text)
	}
	must.WaitFor(t, "the activity log", func() bool {
		return regexp.MustCompile(`(?s)put-sip-trunk.*carrier.*sip.fraud.alert.*put-sip-block.*caller \+44`).MatchString(o.ctl("activity", ""))
	})
	if _, metrics := web.Send(t, "GET", s.AdminURL+"/metrics", ""); !strings.Contains(metrics, "\nsotto_sip_fraud_blocks_total 1\n") || strings.Count(metrics, "# TYPE go_goroutines") != 1 {
		t.Errorf("metrics:\n%s", metrics)
	}

	pid := s.AwaitChild(t, "sip")
	if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	must.WaitFor(t, "the child to restart", func() bool { return strings.Count(s.Log(), "SIP gateway started") == 2 })
	o.awaitGateways(1)
	o.ctl("sip blocks", `caller +\+44`)

	_, key := appliancelab.NewBackupKey(t)
	backup, restored := filepath.Join(files, "sip.age"), lab.TempDir(t)
	for _, args := range [][]string{
		{"sip", "backup", "-data", datadir.SIP(dir), "-key-file", key, "-output", backup},
		{"sip", "restore", "-data", restored, "-key-file", key, "-from", backup},
	} {
		if out, err := lab.RunCombined(t, args...); err != nil {
			t.Fatalf("%v: %v\n%s", args, err, out)
		}
	}
	token := lab.WriteFile(t, filepath.Join(files, "token"), o.ctl("sip token", `^\S+\n$`))
	config := fmt.Sprintf("[sip]\nname = \"remote\"\nserver_url = %q\nserver_token_file = %q\nserver_ca_file = %q\n", s.URL, token, tlscert.CertFile(datadir.TLS(dir)))
	remote := lab.StartProcess(t, nil, lab.Command(t, "sip", "-data", restored, "-config", lab.WriteFile(t, filepath.Join(files, "sip.toml"), config+ports)))
	o.awaitGateways(2)
	o.ctl("sip trunks", "ctl: .*separate databases.*child, remote")
	o.ctl("sip -gateway remote trunks set carrier maxCalls=3", `(?s)username +u.*maxCalls +3`)
	o.ctl("sip -gateway remote cdrs", `\+881612345678`)
	o.ctl("sip -gateway child trunks get carrier", `maxCalls +0`)

	seen := s.Log() + remote.Output() + o.ctl("-json sip -gateway child trunks", "carrier") + o.ctl("-json sip -gateway child accounts", "desk")
	for _, name := range must.Get(filepath.Glob(filepath.Join(datadir.SIP(dir), "sip.db*")))(t) {
		seen += string(must.Get(os.ReadFile(name))(t))
	}
	if strings.Contains(seen, "classified") {
		t.Error("a password appears in a response, a log or the database")
	}
	if err := remote.Stop(); err != nil {
		t.Errorf("the separate gateway exited with %v", err)
	}
}
