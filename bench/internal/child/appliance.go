package child

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// Server is a running appliance.
type Server struct {
	*Process
	URL   string
	Admin string // URL of the admin listener
	Media string // address of the media port
	TLS   *tls.Config
	Cert  string // file that TLS trusts
	Token string // creates meetings, which a caller on loopback may do without it

	ConfigFile, DataDir string

	options Options
	admin   *tls.Config
	dial    func(context.Context, string, string) (net.Conn, error)
}

// configuration puts everything on loopback, on ports that the system chooses. The media port is on all addresses, of which
// one is offered first.
const configuration = `
[server]
listen = "%s:0"
admin_listen = "127.0.0.1:0"

[media]
port = 0
public_addresses = ["%s"]
max_participants = %d
%s

[kms]
domain = "" # no process beside the one that is measured

[identity]
domain = ""

[log]
level = "warn"
`

// relayConfiguration replaces it for sotto-turn.
const relayConfiguration = `
server.admin_listen = "127.0.0.1:0"
media.public_addresses = ["%s"]
log.level = "warn"
`

// Options are what a bench may change of an appliance.
type Options struct {
	Binary  string
	People  int    // most in one room; 0: a hundred
	Viewers int    // most of one broadcast; 0: the default
	Profile string // file for CPU profiles, which SIGUSR2 begins and ends; empty: none
	Public  string // the address that clients are told; empty: 127.0.0.1
	Listen  string // the address of the HTTPS port; empty: 127.0.0.1
	Config  string // more of the configuration: tables that are not in the bench's own
	// DefaultLoudest keeps the default of media.loudest. Otherwise all audio is forwarded, as it is by
	// the servers that Sotto is compared with.
	DefaultLoudest bool
	// Unprivileged runs the appliance as the user nobody if this process is root.
	Unprivileged bool
	// RelayOnly says that Binary is sotto-turn.
	RelayOnly bool
	// WriteConfig replaces the benchmark's configuration of sotto-turn. It runs where the server will.
	WriteConfig func(file, dataDir string) error
	// Env holds further environment variables, as "NAME=value".
	Env []string
	// Inside calls a function where the appliance is to run, in a namespace for instance; nil: here.
	Inside func(func())
}

// Start runs `serve`, and returns when it serves.
func Start(ctx context.Context, o Options) (*Server, error) {
	s := &Server{dial: (&net.Dialer{}).DialContext}
	if o.Inside == nil {
		o.Inside = func(f func()) { f() }
	} else {
		s.dial = func(ctx context.Context, network, address string) (c net.Conn, err error) {
			o.Inside(func() { c, err = (&net.Dialer{}).DialContext(ctx, network, address) })
			return c, err
		}
	}
	s.options = o
	var err error
	o.Inside(func() {
		s.Process, err = Run(func(dir string) (*exec.Cmd, error) {
			s.ConfigFile, s.DataDir = filepath.Join(dir, "sotto.toml"), filepath.Join(dir, "data")
			if err := s.writeConfig(); err != nil {
				return nil, err
			}
			return s.buildCommand(dir)
		})
	})
	if err != nil {
		return nil, err
	}
	if err := s.awaitServing(ctx); err != nil {
		return nil, errors.Join(err, s.Stop())
	}
	return s, nil
}

// Restart ends the process with a signal, replaces it as soon as it has exited, and returns when the new one
// serves. The files stay.
func (s *Server) Restart(ctx context.Context, signal os.Signal) error {
	err := s.endBy(signal)
	if err != nil {
		return err
	}
	var next *Process
	if s.options.Inside(func() { next, err = runIn(s.Dir, s.buildCommand) }); err != nil {
		return err
	}
	s.Process = next
	return s.awaitServing(ctx)
}

func (s *Server) writeConfig() error {
	o := s.options
	if o.WriteConfig != nil {
		return o.WriteConfig(s.ConfigFile, s.DataDir)
	}
	public := cmp.Or(o.Public, "127.0.0.1")
	if o.RelayOnly {
		return os.WriteFile(s.ConfigFile, append(fmt.Appendf(nil, relayConfiguration, public), o.Config...), 0o600)
	}
	media := fmt.Sprint("loudest = ", max(100, o.People))
	if o.DefaultLoudest {
		media = ""
	}
	if o.Viewers > 0 {
		media += fmt.Sprintf("\nmax_viewers = %d\nmax_sessions = %d", o.Viewers, o.Viewers+max(100, o.People))
	}
	return os.WriteFile(s.ConfigFile, append(fmt.Appendf(nil, configuration, cmp.Or(o.Listen, "127.0.0.1"), public, max(100, o.People), media), o.Config...), 0o600)
}

func (s *Server) buildCommand(dir string) (*exec.Cmd, error) {
	o, args := s.options, []string{"serve", "-config", s.ConfigFile, "-data", s.DataDir}
	if o.RelayOnly {
		return exec.Command(o.Binary, append(args, "--admin")...), nil
	}
	if o.Profile != "" {
		args = append(args, "-cpu-profile", o.Profile)
	}
	cmd := exec.Command(o.Binary, args...)
	// A benchmark must get the load that it asks for. Older releases would refuse the key in the file.
	cmd.Env = slices.Concat([]string{"SOTTO_MEDIA_SHED_LOAD=false"}, o.Env, os.Environ())
	if cmp.Or(o.Public, "127.0.0.1") == "127.0.0.1" { // loopback needs no tc programs on the host's devices
		cmd.Env = append(cmd.Env, "SOTTO_MEDIA_KERNEL_FAN_OUT=false")
	}
	if o.Unprivileged && os.Geteuid() == 0 {
		return cmd, dropPrivileges(cmd, dir, s.ConfigFile)
	}
	return cmd, nil
}

// awaitServing waits for node.json, which tells the tools on a server's machine where it listens.
func (s *Server) awaitServing(ctx context.Context) error {
	return s.Await(ctx, func() (bool, error) {
		var node struct {
			PID               int
			URL, Admin, Media string
		}
		text, err := os.ReadFile(filepath.Join(s.DataDir, "node.json"))
		if err != nil || json.Unmarshal(text, &node) != nil || node.PID != s.PID {
			return false, nil
		}
		s.URL, s.Admin, s.Media = node.URL, node.Admin, node.Media
		if token, err := os.ReadFile(filepath.Join(s.DataDir, "owner-token")); err == nil && s.options.Listen != "" {
			s.Token = strings.TrimSpace(string(token))
		}
		s.Cert = filepath.Join(s.DataDir, "tls", "cert.pem")
		if s.TLS, err = Trust(s.Cert); err == nil {
			s.admin, err = Trust(filepath.Join(s.DataDir, "admin", "cert.pem"))
		}
		return true, err
	})
}

// Trust takes the self-signed certificate that a server has made.
func Trust(file string) (*tls.Config, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("bench: the server's certificate: %w", err)
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(text) {
		return nil, fmt.Errorf("bench: %s holds no certificate", file)
	}
	return &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS13}, nil
}
