package appliancetest

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/acmetest"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netlab"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const acmeName = "meet.sotto.test"

func portOf(address string) int { return int(netip.MustParseAddrPort(address).Port()) }

// dialAddress connects to one address whatever the URL says, so that no name is looked up.
func dialAddress(address string) appliancelab.DialFunc {
	return func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, address)
	}
}

func awaitIssued(t *testing.T, ca *acmetest.CA, address string) (der []byte) {
	t.Helper()
	must.WaitFor(t, "the CA's certificate at "+address, func() bool {
		leaf, err := ca.FetchCertificate(t.Context(), address, acmeName)
		if err == nil {
			der = leaf.Raw
		}
		return err == nil
	})
	return der
}

// fetchJoinReply joins a room and returns the reply, which lists the TURN URLs.
func fetchJoinReply(t *testing.T, c appliancelab.Client, site, room string) string {
	var token wire.TokenReply
	_, text := c.Send(t, "POST", site+"/api/v1/meetings/"+room+"/token", "{}")
	must.Succeed(t, json.Unmarshal([]byte(text), &token))
	conn, reply := c.OpenSocket(t, site, fmt.Sprintf(`{"id":1,"type":"join","version":1,"token":%q,"name":"Bob"}`, token.Token))
	_ = conn.CloseNow()
	return reply
}

// C18: the server holds meetings while the CA is down, then gets its certificate through the shared
// port, uses it for TURN, and needs no CA to restart.
func TestACME(t *testing.T) {
	t.Parallel()
	dir := lab.TempDir(t)
	https, plain, turns := lab.ReserveAddress(t), lab.ReserveAddress(t), lab.ReserveAddress(t)
	site := fmt.Sprintf("https://%s:%d", acmeName, portOf(https))
	ca := acmetest.Start(t, acmetest.Config{TLSPort: portOf(https)})
	config := fmt.Sprintf("[server]\nlisten = %q\nurl = %q\nhttp_listen = %q\n", https, site, plain) +
		fmt.Sprintf("[turn]\nenabled = true\nengine = \"off\"\nlisten = %q\ntls_listen = %q\n", lab.ReserveAddress(t), turns) +
		ca.TOML() + "challenges = [\"tls-alpn-01\"]\n"
	ca.Unavailable.Store(true)
	s := appliancelab.Start(t, lab.Config{DataDir: dir, TOML: config})
	wantDoctor := func(text string) {
		t.Helper()
		if out, _ := lab.RunCombined(t, "doctor", "-config", s.ConfigFile); !strings.Contains(out, text) {
			t.Errorf("doctor does not say %q:\n%s", text, out)
		}
	}
	visitor := appliancelab.NewClient(dialAddress(https))
	room, conn := visitor.CreateAndJoin(t, site, s.ReadOwnerToken(t))
	conn.CloseRead(t.Context())
	if reply := fetchJoinReply(t, visitor, site, room); !strings.Contains(reply, "turn:") || strings.Contains(reply, "turns:") {
		t.Errorf("want TURN without TLS while the certificate is self-signed: %s", reply)
	}
	must.WaitFor(t, "the failure in the log", func() bool { return strings.Contains(s.Log(), "certificate issuance failed") })
	wantDoctor("ACME issuance is failing")
	if status, text := appliancelab.NewClient(nil).Send(t, "GET", s.AdminURL+"/readyz", ""); status != http.StatusOK {
		t.Errorf("not ready while issuance fails: %d %s", status, text)
	}

	ca.Unavailable.Store(false)
	must.Succeed(t, s.Signal(syscall.SIGHUP))
	issued := awaitIssued(t, ca, https)
	awaitIssued(t, ca, turns)
	wantDoctor(acmeName + " by ACME, valid until")
	visitor.HTTP.Transport.(*http.Transport).TLSClientConfig = &tls.Config{RootCAs: ca.Roots}
	must.WaitFor(t, "a turns: URL", func() bool { return strings.Contains(fetchJoinReply(t, visitor, site, room), "turns:"+acmeName) })

	request := must.Get(http.NewRequestWithContext(t.Context(), "GET", "http://"+acmeName+"/m/room?a=b", nil))(t)
	resp := must.Get(appliancelab.NewClient(dialAddress(plain)).HTTP.Transport.RoundTrip(request))(t)
	if _ = resp.Body.Close(); resp.StatusCode != http.StatusPermanentRedirect || resp.Header.Get("Location") != site+"/m/room?a=b" {
		t.Errorf("plain HTTP: %s, Location %q", resp.Status, resp.Header.Get("Location"))
	}

	must.Succeed(t, s.Shutdown())
	ca.Unavailable.Store(true)
	appliancelab.Start(t, lab.Config{DataDir: dir, TOML: config})
	if leaf, err := ca.FetchCertificate(t.Context(), https, acmeName); err != nil || !bytes.Equal(leaf.Raw, issued) {
		t.Errorf("the certificate did not survive the restart: %v", err)
	}
}

// HTTP-01 works after an in-place upgrade, which passes port 80 on.
func TestACMEOverHTTPAfterUpgrade(t *testing.T) {
	suite.Require(t, suite.Operations)
	t.Parallel()
	https, plain := lab.ReserveAddress(t), lab.ReserveAddress(t)
	ca := acmetest.Start(t, acmetest.Config{HTTPPort: portOf(plain)})
	ca.Unavailable.Store(true)
	s := appliancelab.Start(t, lab.Config{TOML: fmt.Sprintf("[server]\nlisten = %q\nurl = \"https://%s\"\nhttp_listen = %q\n", https, acmeName, plain) + ca.TOML()})
	if out, err := lab.RunCombined(t, "ctl", "node", "upgrade", "-config", s.ConfigFile); err != nil {
		t.Fatalf("upgrade: %v: %s", err, out)
	}
	ca.Unavailable.Store(false)
	awaitIssued(t, ca, https)
}

func TestACMEForTURNAlone(t *testing.T) {
	suite.Require(t, suite.Operations)
	t.Parallel()
	for _, challenge := range []string{"tls-alpn-01", "http-01"} {
		turns, plain := lab.ReserveAddress(t), lab.ReserveAddress(t)
		ca := acmetest.Start(t, acmetest.Config{TLSPort: portOf(turns), HTTPPort: portOf(plain)})
		config := lab.WriteFile(t, "sotto.toml", fmt.Sprintf("[server]\nurl = \"https://%s\"\nhttp_listen = %q\n", acmeName, plain)+
			fmt.Sprintf("[turn]\nengine = \"off\"\nlisten = %q\ntls_listen = %q\n", lab.ReserveAddress(t), turns)+
			ca.TOML()+fmt.Sprintf("mode = \"on\"\nchallenges = [%q]\n", challenge))
		lab.StartProcess(t, nil, lab.Command(t, "turn", "-data", t.TempDir(), "-config", config))
		awaitIssued(t, ca, turns)
	}
}

// Without the capability, a configured low port ends the start with the remedy, and port 80 only
// gives a warning.
func TestLowPortsNameTheRemedy(t *testing.T) {
	suite.Require(t, suite.Operations)
	t.Parallel()
	const nobody = 65534
	network, dir := netlab.New(t), lab.TempDir(t)
	network.IP("link set lo up")
	sotto := filepath.Join(dir, "sotto")
	// A file that this process had written could still be open in the child of a parallel test.
	must.Succeed(t, exec.Command("install", lab.Binary(t), sotto).Run(), os.Chown(dir, nobody, nobody))
	for want, config := range map[string]string{
		"server.listen":          strings.Replace(baseConfig, ":0", ":443", 1),
		"media.port":             strings.Replace(baseConfig, "port = 0", "port = 443", 1),
		"server.http_listen":     baseConfig + "http_listen = \":80\"\n",
		":443":                   baseConfig + "[turn]\nenabled = true\nengine = \"off\"\nlisten = \"127.0.0.1:3478\"\ntls_listen = \"127.0.0.1:443\"\n",
		"port 80 is unavailable": baseConfig + "url = \"https://" + acmeName + "\"\n[acme]\ndirectory = \"https://127.0.0.1:1/\"\n",
	} {
		file := lab.WriteFile(t, filepath.Join(dir, "sotto.toml"), noServices+config)
		_ = os.Chown(file, nobody, nobody)
		cmd := exec.Command(sotto, "serve", "-data", filepath.Join(dir, "data"), "-config", file)
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
		p := lab.StartProcess(t, network, cmd)
		must.WaitFor(t, "the remedy for "+want, func() bool {
			out := p.Output()
			return strings.Contains(out, want) && strings.Contains(out, "setcap cap_net_bind_service=+ep "+sotto) &&
				strings.Contains(out, "msg=serving") == strings.HasPrefix(want, "port 80")
		})
		_ = p.Stop() // most have failed to start
	}
}
