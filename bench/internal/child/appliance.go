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
	admin *tls.Config
	dial  func(context.Context, string, string) (net.Conn, error)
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
	// Env holds further environment variables, as "NAME=value".
	Env []string
	// Inside calls a function where the appliance is to run, in a namespace for instance; nil: here.
	Inside func(func())
}

// Start runs `serve`, and returns when it serves.
func Start(ctx context.Context, o Options) (*Server, error) {
	var data string
	s := &Server{dial: (&net.Dialer{}).DialContext}
	if o.Inside == nil {
		o.Inside = func(f func()) { f() }
	} else {
		s.dial = func(ctx context.Context, network, address string) (c net.Conn, err error) {
			o.Inside(func() { c, err = (&net.Dialer{}).DialContext(ctx, network, address) })
			return c, err
		}
	}
	media := fmt.Sprint("loudest = ", max(100, o.People))
	if o.DefaultLoudest {
		media = ""
	}
	if o.Viewers > 0 {
		media += fmt.Sprintf("\nmax_viewers = %d\nmax_sessions = %d", o.Viewers, o.Viewers+max(100, o.People))
	}
	var err error
	o.Inside(func() {
		s.Process, err = Run(func(dir string) (*exec.Cmd, error) {
			data = filepath.Join(dir, "data")
			file := filepath.Join(dir, "sotto.toml")
			args, public := []string{"serve", "-config", file, "-data", data}, cmp.Or(o.Public, "127.0.0.1")
			if o.RelayOnly {
				return exec.Command(o.Binary, append(args, "--admin")...), os.WriteFile(file, append(fmt.Appendf(nil, relayConfiguration, public), o.Config...), 0o600)
			}
			if err := os.WriteFile(file, append(fmt.Appendf(nil, configuration, cmp.Or(o.Listen, "127.0.0.1"), public, max(100, o.People), media), o.Config...), 0o600); err != nil {
				return nil, err
			}
			if o.Profile != "" {
				args = append(args, "-cpu-profile", o.Profile)
			}
			cmd := exec.Command(o.Binary, args...)
			// A benchmark must get the load that it asks for. Older releases would refuse the key in the file.
			cmd.Env = slices.Concat([]string{"SOTTO_MEDIA_SHED_LOAD=false"}, o.Env, os.Environ())
			if public == "127.0.0.1" { // loopback needs no tc programs on the host's devices
				cmd.Env = append(cmd.Env, "SOTTO_MEDIA_KERNEL_FAN_OUT=false")
			}
			if o.Unprivileged && os.Geteuid() == 0 {
				return cmd, dropPrivileges(cmd, dir, file)
			}
			return cmd, nil
		})
	})
	if err != nil {
		return nil, err
	}
	p := s.Process
	// By node.json the appliance tells the tools on its machine where it listens.
	err = p.Await(ctx, func() (bool, error) {
		var node struct {
			PID               int
			URL, Admin, Media string
		}
		text, err := os.ReadFile(filepath.Join(data, "node.json"))
		if err != nil || json.Unmarshal(text, &node) != nil || node.PID != p.PID {
			return false, nil
		}
		s.URL, s.Admin, s.Media = node.URL, node.Admin, node.Media
		if token, err := os.ReadFile(filepath.Join(data, "owner-token")); err == nil && o.Listen != "" {
			s.Token = strings.TrimSpace(string(token))
		}
		s.Cert = filepath.Join(data, "tls", "cert.pem")
		if s.TLS, err = Trust(s.Cert); err == nil {
			s.admin, err = Trust(filepath.Join(data, "admin", "cert.pem"))
		}
		return true, err
	})
	if err != nil {
		return nil, errors.Join(err, p.Stop())
	}
	return s, nil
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
