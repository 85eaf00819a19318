package turntest

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"syscall"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// openConfig lets clients reach the peers of a topology.
const openConfig = relayConfig + "enabled = true\nallow_peers = ['198.18.2.0/24']\n"

// operatedRelay is a server whose configuration and commands a test uses as an operator would.
type operatedRelay struct {
	*topology
	file, data string
	command    []string
	extra      string // ends every configuration
}

// operate starts a program with a configuration. command is what runs it, such as "sotto-turn serve --admin".
func (l *topology) operate(command, document string) *operatedRelay {
	l.t.Helper()
	words := strings.Fields(command)
	r := &operatedRelay{topology: l, data: l.t.TempDir(), command: words[1:]}
	if l.program = lab.Binary(l.t); words[0] != "sotto" {
		l.program = lab.Program(l.t, words[0])
	} else {
		r.extra = "\n[kms]\ndomain = ''\n[identity]\ndomain = ''\n"
	}
	r.file = lab.WriteFile(l.t, "sotto.toml", document+r.extra)
	r.start()
	return r
}

func (r *operatedRelay) start() {
	r.t.Helper()
	r.startServer(append(r.command, "--config", r.file, "--data", r.data)...)
}

func (r *operatedRelay) newCommand(line string) *exec.Cmd {
	words := strings.Fields(line)
	return exec.Command(r.program, append([]string{words[0], "--config", r.file, "--data", r.data}, words[1:]...)...)
}

// expectOutput runs a command of the program, and checks its exit code and parts of its output, in which
// runs of spaces count as one.
func (r *operatedRelay) expectOutput(line string, wantCode int, parts ...string) string {
	r.t.Helper()
	code, stdout, stderr := lab.RunCommand(r.t, r.server, r.newCommand(line))
	out := strings.Join(strings.Fields(stdout+stderr), " ")
	for _, part := range parts {
		if !strings.Contains(out, part) {
			r.t.Errorf("%s: the output lacks %q:\n%s%s", line, part, stdout, stderr)
		}
	}
	if code != wantCode {
		r.t.Errorf("%s: exit code %d, want %d:\n%s%s", line, code, wantCode, stdout, stderr)
	}
	return out
}

// reload replaces the configuration, and waits until the server has logged a result.
func (r *operatedRelay) reload(document, result string) {
	r.t.Helper()
	before := strings.Count(r.log(), result)
	must.Succeed(r.t, os.WriteFile(r.file, []byte(document+r.extra), 0o600), r.process.Signal(syscall.SIGHUP))
	must.WaitFor(r.t, result, func() bool { return strings.Count(r.log(), result) > before })
}

// awaitPage waits until a page of the admin listener has a status and a text.
func (l *topology) awaitPage(path string, status int, text string) {
	l.t.Helper()
	must.Eventually(l.t, func() error {
		if got, body := l.fetchPage(path); got != status || !strings.Contains(body, text) {
			return fmt.Errorf("%s: status %d, want %d and %q:\n%s", path, got, status, text, body)
		}
		return nil
	})
}

func (l *topology) fetchPage(path string) (status int, body string) {
	l.t.Helper()
	client := http.Client{Transport: &http.Transport{
		TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true,
		DialContext: func(_ context.Context, network, address string) (net.Conn, error) {
			return l.tryDial(l.server, network, address)
		},
	}}
	response := must.Get(client.Get("https://127.0.0.1:8444" + path))(l.t)
	defer response.Body.Close()
	return response.StatusCode, string(must.Get(io.ReadAll(response.Body))(l.t))
}
