package calls

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"

	"github.com/sotto-edge/sotto/bench/internal/child"
	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const gatewayConfig = `[log]
level = "warn"

[sip]
server_url = %q
server_token = %q
server_ca_file = %q
listen = "127.0.0.1:0"
tls_listen = ""
metrics_listen = %q
first_port = 20000
last_port = 29999
max_calls = %d
`

// site is a server with a separate gateway, to which the benchmark's telephones are a trunk.
type site struct {
	binary     string
	server     *child.Server
	gateway    *child.Process
	address    string // of the gateway's SIP listener
	metricsURL string
}

func startSite(ctx context.Context, c *Command) (_ *site, err error) {
	s := &site{binary: c.Server}
	if s.server, err = child.Start(ctx, child.Options{Binary: c.Server, People: c.Participants + 1, DefaultLoudest: true}); err != nil {
		return nil, err
	}
	if err := s.startGateway(ctx, c); err != nil {
		return nil, errors.Join(err, s.stop())
	}
	return s, nil
}

func (s *site) startGateway(ctx context.Context, c *Command) error {
	token, err := s.runCtl(ctx, "sip", "token")
	if err != nil {
		return err
	}
	metrics, err := findFreeAddress()
	if err != nil {
		return err
	}
	s.metricsURL = "http://" + metrics + "/metrics"
	s.gateway, err = child.Run(func(dir string) (*exec.Cmd, error) {
		file := filepath.Join(dir, "sotto.toml")
		cmd := exec.Command(s.binary, "sip", "-config", file, "-data", filepath.Join(dir, "data"), "-cpu-profile="+c.Profile)
		cmd.Env = append(os.Environ(), "GOMAXPROCS="+strconv.Itoa(c.Cores))
		return cmd, os.WriteFile(file, fmt.Appendf(nil, gatewayConfig, s.server.URL, bytes.TrimSpace(token), s.server.Cert, metrics, c.Calls), 0o600)
	})
	if err != nil {
		return err
	}
	err = s.gateway.Await(ctx, func() (bool, error) {
		var status struct{ Gateways []struct{ Listen string } }
		if text, err := s.runCtl(ctx, "-json", "sip", "status"); err != nil || json.Unmarshal(text, &status) != nil || len(status.Gateways) == 0 {
			return false, nil
		}
		s.address = status.Gateways[0].Listen
		return true, nil
	})
	if err == nil {
		_, err = s.runCtl(ctx, "sip", "trunks", "set", "bench", "networks=127.0.0.1")
	}
	return err
}

func findFreeAddress() (string, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	return l.Addr().String(), l.Close()
}

func (s *site) runCtl(ctx context.Context, args ...string) ([]byte, error) {
	var stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, s.binary, append([]string{"ctl", "-data", filepath.Join(s.server.Dir, "data")}, args...)...)
	cmd.Stderr = &stderr
	output, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("ctl %v: %w: %s", args, err, &stderr)
	}
	return output, nil
}

// createMeeting returns a new meeting and its code.
func (s *site) createMeeting(ctx context.Context) (wire.Meeting, string, error) {
	meeting, err := client.OpenUnguardedMeeting(ctx, s.server.URL, s.server.TLS, "")
	if err != nil {
		return meeting, "", err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, s.server.URL+"/api/v1/meetings/"+meeting.Room+"/code", nil)
	if err != nil {
		return meeting, "", err
	}
	request.Header.Set("Authorization", "Bearer "+meeting.HostToken)
	response, err := (&http.Client{Transport: &http.Transport{TLSClientConfig: s.server.TLS, DisableKeepAlives: true}}).Do(request)
	if err != nil {
		return meeting, "", err
	}
	defer response.Body.Close()
	var reply wire.CodeReply
	if json.NewDecoder(response.Body).Decode(&reply) != nil || reply.Code == "" {
		return meeting, "", fmt.Errorf("create a meeting code: %s", response.Status)
	}
	return meeting, reply.Code, nil
}

func (s *site) readMetrics(ctx context.Context) (map[string]float64, error) {
	return child.ReadMetrics(ctx, &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}, s.metricsURL)
}

func (s *site) stop() (err error) {
	if s.gateway != nil {
		err = s.gateway.Stop()
	}
	return errors.Join(err, s.server.Stop())
}
