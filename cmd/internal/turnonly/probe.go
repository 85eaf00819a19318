package turnonly

import (
	"bufio"
	"cmp"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/cli"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/format/textfile"
	"github.com/sotto-edge/sotto/turn/auth"
	"github.com/sotto-edge/sotto/turn/probe"
)

// TestCommand tests a relay as a client.
type TestCommand struct {
	Relays       []string       `arg:"" name:"relay" help:"A host, to test every transport, or a turn: or turns: URL."`
	SecretFile   string         `xor:"credentials" placeholder:"FILE" help:"File with the shared secret; - is standard input."`
	PasswordFile string         `xor:"credentials" placeholder:"FILE" help:"File with the password of --user; - is standard input."`
	Config       string         `placeholder:"FILE" help:"The relay's configuration, for its secret, ports and transports (default: the installed one). Ignored with other credentials."`
	User         string         `help:"User name. With a secret, the default is sotto-turn-test."`
	Peer         netip.AddrPort `placeholder:"IP:PORT" help:"Also check that the relay permits this peer, such as a media server."`
	CA           string         `placeholder:"FILE" help:"Trust these PEM certificates instead of the system's."`
	Timeout      time.Duration  `default:"5s" help:"How long to wait for each response."`
}

// Validate checks the flags.
func (c *TestCommand) Validate() error {
	switch {
	case c.Timeout <= 0:
		return errors.New("--timeout must be positive")
	case c.PasswordFile != "" && c.User == "":
		return errors.New("--password-file needs --user")
	}
	return nil
}

// Run prints a line for each transport and address, and fails if any of them does.
func (c *TestCommand) Run(env cli.Environment) error {
	var settings config.Config
	var err error
	if c.SecretFile != "" || c.PasswordFile != "" {
		c.Config = "" // the installed file may describe another relay
	}
	if c.Config != "" {
		if settings, _, err = (cli.Location{Config: c.Config}).Load(env); err != nil {
			return err
		}
	}
	targets, err := c.listTargets(settings.TURN)
	if err != nil {
		return err
	}
	cfg := probe.Config{Peer: c.Peer, Timeout: c.Timeout}
	if cfg.Username, cfg.Password, err = c.loadCredentials(env, settings.TURN); err != nil {
		return err
	}
	if c.CA != "" {
		pem, err := textfile.Read(c.CA)
		if err != nil {
			return err
		}
		if cfg.Roots = x509.NewCertPool(); !cfg.Roots.AppendCertsFromPEM(pem) {
			return fmt.Errorf("--ca: %s has no PEM certificate", c.CA)
		}
	}
	for _, target := range targets {
		for _, r := range probe.Run(cfg, target) {
			fmt.Fprintf(env.Out, "%-7s  %-4s  %s  %s\n", r.Status, strings.ToUpper(string(target.Transport)), r.Server, r.Detail)
			if r.Status == probe.Failed {
				err = cli.Failed{Code: 1}
			}
		}
	}
	return err
}

func (c *TestCommand) listTargets(settings config.TURN) (out []probe.Target, err error) {
	for _, text := range c.Relays {
		targets, err := probe.ParseTargets(text)
		if err != nil {
			return nil, err
		}
		for _, t := range targets {
			if t.Implied && c.Config != "" {
				t.Port = findPort(settings, t)
			}
			if t.Port != 0 {
				out = append(out, t)
			}
		}
	}
	if len(out) == 0 {
		return nil, fmt.Errorf("%s has no fixed port; give a URL such as turn:HOST:3478", c.Config)
	}
	return out, nil
}

// findPort returns the port on which a relay serves a target's transport, or 0.
func findPort(settings config.TURN, t probe.Target) uint16 {
	listen := settings.Listen
	switch {
	case !settings.Serves(string(t.Transport)):
		return 0
	case t.Transport == probe.TLS && settings.DetectTLS:
		listen = cmp.Or(settings.TLSListen, listen)
	case t.IsSecure():
		listen = settings.TLSListen
	}
	_, text, _ := net.SplitHostPort(listen)
	port, _ := strconv.ParseUint(text, 10, 16)
	return uint16(port)
}

func (c *TestCommand) loadCredentials(env cli.Environment, settings config.TURN) (username, password string, err error) {
	var secret string
	switch {
	case c.PasswordFile != "":
		password, err = readSecret(env, c.PasswordFile)
		return c.User, password, err
	case c.SecretFile != "":
		if secret, err = readSecret(env, c.SecretFile); err != nil {
			return "", "", err
		}
	case len(settings.Secrets) > 0:
		secret = settings.Secrets[0]
	default:
		return "", "", errors.New("the test needs credentials: give --secret-file, --user with --password-file, or --config with a file that has turn.secrets")
	}
	authority, err := auth.New(auth.Config{Realm: "unused", Secrets: []auth.Secret{auth.NewSecret(secret)}})
	if err != nil {
		return "", "", err
	}
	issued, err := authority.Issue(cmp.Or(c.User, "sotto-turn-test"), time.Now().Add(time.Hour))
	return issued.Username, issued.Password, err
}

// readSecret returns the first line of a file, or of standard input.
func readSecret(env cli.Environment, name string) (string, error) {
	in := env.In
	if name != "-" || in == nil {
		f, err := os.Open(name)
		if err != nil {
			return "", err
		}
		defer f.Close()
		in = f
	}
	line, err := bufio.NewReader(textfile.NewReader(io.LimitReader(in, 4096))).ReadString('\n')
	if err != nil && !errors.Is(err, io.EOF) {
		return "", err
	}
	if line = strings.TrimSpace(line); line == "" {
		return "", fmt.Errorf("%s: the first line is empty", name)
	}
	return line, nil
}
