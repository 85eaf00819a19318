// Package appliancelab uses a single node of a lab as its operator and its users do: through the
// command line, HTTP, the signaling WebSocket and accounts. Call [Start].
package appliancelab

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// Appliance is a running node, with a client that trusts the certificates in its data directory.
type Appliance struct {
	*lab.Node
	Client
}

// Start starts a lab and waits until its node serves. If the node still runs when the test ends, it
// must shut down without an error.
func Start(t testing.TB, cfg lab.Config) *Appliance {
	t.Helper()
	a := &Appliance{Node: lab.Start(t, cfg).Nodes[0]}
	t.Cleanup(func() {
		if !a.Running() {
			return
		}
		if err := a.Shutdown(); err != nil {
			t.Error(err)
		}
	})
	must.WaitFor(t, "the end of the start", func() bool { return servingRecord.MatchString(a.Log()) })
	roots := x509.NewCertPool()
	for _, dir := range []string{datadir.TLS(a.DataDir), datadir.Admin(a.DataDir)} {
		text, _ := os.ReadFile(tlscert.CertFile(dir)) // absent if the configuration names a certificate
		roots.AppendCertsFromPEM(text)
	}
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}
	t.Cleanup(transport.CloseIdleConnections)
	a.HTTP = &http.Client{Transport: transport}
	return a
}

var servingRecord = regexp.MustCompile(`msg=serving|"msg":"serving"`)

// RunCtl runs `sotto ctl` and returns its exit code and output.
func (a *Appliance) RunCtl(t testing.TB, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	return lab.RunCommand(t, a, lab.Command(t, slices.Concat([]string{"ctl", "-config", a.ConfigFile}, args)...))
}

// ExpectCtl runs `sotto ctl`, ends the test unless its exit code and a part of its output are as
// given, and returns its standard output.
func (a *Appliance) ExpectCtl(t testing.TB, code int, part string, args ...string) string {
	t.Helper()
	got, stdout, stderr := a.RunCtl(t, args...)
	if got != code || !strings.Contains(stdout+stderr, part) {
		t.Fatalf("ctl %v: exit code %d, want %d with %q in\n%s%s", args, got, code, part, stdout, stderr)
	}
	return stdout
}

// AwaitLog waits until the log contains a text.
func (a *Appliance) AwaitLog(t testing.TB, text string) {
	t.Helper()
	must.WaitFor(t, fmt.Sprintf("%q in the log", text), func() bool { return strings.Contains(a.Log(), text) })
}

// AwaitServices waits until the KMS, the identity service and all other child services are ready.
func (a *Appliance) AwaitServices(t testing.TB) {
	t.Helper()
	must.Succeed(t, lab.WaitForServices(must.Context(t), a.Node))
	must.WaitFor(t, "all services", func() bool {
		_, body, err := a.Request(t.Context(), http.MethodGet, "/readyz", nil)
		return err == nil && !strings.Contains(string(body), "not ready")
	})
}

// AwaitChild returns the ID of the first process of a child service.
func (a *Appliance) AwaitChild(t testing.TB, name string) int {
	t.Helper()
	a.AwaitLog(t, "process="+name+" pid=")
	record := regexp.MustCompile(`msg="process started".* process=` + name + ` pid=(\d+)`)
	return must.Get(strconv.Atoi(record.FindStringSubmatch(a.Log())[1]))(t)
}

// ReadAdminToken returns the token of the admin API.
func (a *Appliance) ReadAdminToken(t testing.TB) string {
	t.Helper()
	return strings.TrimSpace(string(must.Get(os.ReadFile(datadir.AdminToken(a.DataDir)))(t)))
}

// ReadOwnerToken returns the token that allows creating meetings.
func (a *Appliance) ReadOwnerToken(t testing.TB) string {
	t.Helper()
	return strings.TrimSpace(string(must.Get(os.ReadFile(datadir.OwnerToken(a.DataDir)))(t)))
}

// FindRoom returns the room in the output of `sotto ctl conferences open`.
func FindRoom(t testing.TB, output string) string {
	t.Helper()
	_, rest, ok := strings.Cut(output, "/m/")
	if !ok {
		t.Fatalf("no link in %q", output)
	}
	return strings.FieldsFunc(rest, func(r rune) bool { return r == '"' || r == '#' || r <= ' ' })[0]
}

// NewBackupKey returns an age key, and a file that holds it.
func NewBackupKey(t testing.TB) (key *age.X25519Identity, file string) {
	t.Helper()
	key = must.Get(age.GenerateX25519Identity())(t)
	return key, lab.WriteFile(t, "backup-key", key.String()+"\n")
}

// OwnerOf returns the user ID of a file's owner.
func OwnerOf(info os.FileInfo) int { return int(info.Sys().(*syscall.Stat_t).Uid) }
