//go:build linux

// Package prosodytest runs Prosody and slixmpp clients. Call [Start], then [Server.SignIn].
package prosodytest

import (
	_ "embed"
	"encoding/json"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// The accounts of the server, and the component's domain and secret.
const (
	Bob, Carol, Dave = "bob@chat.example", "carol@chat.example", "dave@other.example"
	Domain, Secret   = "sotto.chat.example", "component-secret"
)

var (
	//go:embed server.sh
	serverScript string
	//go:embed client.py
	clientScript string
)

// Server is a Prosody process.
type Server struct {
	*lab.Process
	t         *testing.T
	dir, host string
	ports     [3]string // for clients, components, and components with TLS
}

// Start runs a server on an address until the test ends.
func Start(t *testing.T, host string) *Server {
	t.Helper()
	suite.RequireTool(t, "prosody")
	suite.RequireTool(t, "slixmpp")
	s := &Server{t: t, dir: t.TempDir(), host: host}
	for i := range s.ports {
		_, s.ports[i], _ = net.SplitHostPort(lab.ReserveAddress(t))
	}
	s.Restart()
	return s
}

// Restart starts the server after Stop or Kill.
func (s *Server) Restart() {
	s.t.Helper()
	s.Process = lab.StartProcess(s.t, nil, exec.Command("sh", append([]string{"-c", serverScript, "server.sh", s.dir, s.host}, s.ports[:]...)...))
	s.AwaitOutput(s.t, "Activated service 'c2s' on")
}

// ListSettings returns the arguments of `sotto kms settings set xmpp` for the server.
func (s *Server) ListSettings(useTLS bool) []string {
	if useTLS {
		return s.listTLSSettings(s.ports[2])
	}
	return s.listPlainSettings(s.ports[1])
}

func (s *Server) listPlainSettings(port string) []string {
	return []string{
		"domain=" + Domain, "secret=@" + lab.WriteFile(s.t, "secret", Secret), "contact-domains=chat.example", "server=" + net.JoinHostPort(s.host, port),
	}
}

func (s *Server) listTLSSettings(port string) []string {
	return append(s.listPlainSettings(port), "tls=true", "roots=@"+filepath.Join(s.dir, "cert.pem"))
}

// StartProxy runs HAProxy with the manual's configuration, and returns the settings that lead through it.
func (s *Server) StartProxy(config string) []string {
	s.t.Helper()
	_, port, _ := net.SplitHostPort(lab.ReserveAddress(s.t))
	certificate := filepath.Join(s.dir, "cert.pem")
	must.Succeed(s.t, os.Symlink("key.pem", certificate+".key"))
	config = strings.NewReplacer(
		":5348", net.JoinHostPort(s.host, port), "/etc/haproxy/xmpp.pem", certificate, "127.0.0.1:5347", net.JoinHostPort(s.host, s.ports[1]),
	).Replace(config)
	lab.StartProcess(s.t, nil, exec.Command(suite.RequireTool(s.t, "haproxy"), "-db", "-n", "16", "-f", lab.WriteFile(s.t, "haproxy.cfg", config)))
	return s.listTLSSettings(port)
}

// Client is a slixmpp process.
type Client struct {
	*lab.Process
	t        *testing.T
	commands *json.Encoder
	position int // of the first stanza that Expect has not passed
}

// SignIn connects a client until the test ends.
func (s *Server) SignIn(jid string) *Client {
	s.t.Helper()
	cmd := exec.Command("/usr/bin/python3", "-X", "utf8", "-c", clientScript, jid, s.host, s.ports[0], filepath.Join(s.dir, "cert.pem"))
	c := &Client{t: s.t, commands: json.NewEncoder(must.Get(cmd.StdinPipe())(s.t))}
	c.Process = lab.StartProcess(s.t, nil, cmd)
	c.AwaitOutput(s.t, "signed in")
	return c
}

// Call takes a method of slixmpp.ClientXMPP and its arguments.
func (c *Client) Call(command ...any) { must.Succeed(c.t, c.commands.Encode(command)) }

// SendChat sends a message as slixmpp composes it.
func (c *Client) SendChat(to, body string) { c.Call("send_message", to, body, nil, "chat") }

// Expect waits for a stanza that contains all parts, after the one that it last returned.
func (c *Client) Expect(parts ...string) (stanza string) {
	c.t.Helper()
	must.WaitFor(c.t, "a stanza with "+strings.Join(parts, " and "), func() bool {
		for lines := strings.Split(c.Output(), "\n"); c.position < len(lines)-1; {
			stanza = lines[c.position]
			if c.position++; !slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(stanza, part) }) {
				return true
			}
		}
		return false
	})
	return stanza
}
