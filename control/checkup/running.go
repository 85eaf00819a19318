package checkup

import (
	"crypto/tls"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/control/dirlock"
	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/internal/net/egress"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/system/capability"
)

const adminTimeout = 5 * time.Second

// MatchRunningProcess corrects doctor's lines by the process that runs on a data directory, if any. That
// process may have other privileges for eBPF than doctor.
func MatchRunningProcess(lines []doctor.Line, dir string) []doctor.Line {
	running, ok := dirlock.ReadInstance(dir)
	if !ok {
		return lines
	}
	metrics, _ := fetchAdminPage(running, dir, "/metrics") // the readiness check reports a failure
	return matchMetrics(lines, metrics)
}

// readLabel returns the value of a metric's first label. series is the text before its equals sign.
func readLabel(metrics, series string) string {
	_, rest, _ := strings.Cut(metrics, "\n"+series+`="`)
	value, _, _ := strings.Cut(rest, `"`)
	return value
}

// AdoptFindings replaces doctor's lines about the media port by those of the running appliance, whose
// sockets and addresses date from its own start.
func AdoptFindings(lines []doctor.Line, findings []adminops.Finding) []doctor.Line {
	for _, check := range []string{"udp buffers", "addresses"} {
		var adopted []doctor.Line
		for _, f := range findings {
			if f.Check == check {
				adopted = append(adopted, doctor.Line{Status: doctor.Status(f.Status), Check: check, Found: f.Found, Do: f.Remedy})
			}
		}
		isCheck := func(l doctor.Line) bool { return l.Check == check }
		if at := slices.IndexFunc(lines, isCheck); at >= 0 && len(adopted) > 0 {
			lines = slices.Insert(slices.DeleteFunc(lines, isCheck), at, adopted...)
		}
	}
	return lines
}

func matchMetrics(lines []doctor.Line, metrics string) (out []doctor.Line) {
	const running = " in the running process"
	const reason = running + "; for eBPF, " + capability.KernelForwardingRemedy + ", and restart"
	engine, steering := readLabel(metrics, "sotto_turn_engine{engine"), readLabel(metrics, "sotto_sfu_steering{by")
	inUserSpace := engine == "batch" || engine == "off"
	for _, l := range lines {
		unprivileged := strings.Contains(l.Found, "not permitted to use eBPF")
		switch {
		case l.Check == "turn firewall" && inUserSpace:
			continue
		case l.Check == "turn engine" && engine != "" && !inUserSpace && unprivileged:
			l = doctor.Line{Status: doctor.OK, Check: l.Check, Found: engine + running}
		case l.Check == "media steering" && steering == "ebpf" && unprivileged:
			l.Found = steering + running
		case l.Check == "media fan-out" && strings.Contains(metrics, "\nsotto_sfu_kernel_fan_out 1\n") && unprivileged:
			l.Found = "kernel" + running
		case l.Status != doctor.OK:
		case l.Check == "turn engine" && inUserSpace && (strings.HasPrefix(l.Found, "tcx") || strings.HasPrefix(l.Found, "xdp")):
			l.Found = engine + reason
		case l.Check == "media steering" && l.Found == "ebpf" && steering != "" && steering != l.Found:
			l.Found = steering + reason
		case l.Check == "media fan-out" && strings.HasPrefix(l.Found, "kernel") && strings.Contains(metrics, "\nsotto_sfu_kernel_fan_out 0\n"):
			l.Found = "sockets" + reason
		}
		out = append(out, l)
	}
	return out
}

// fetchAdminPage reads a page of the admin listener that needs no token.
// ReadAdminAPI decodes the response of the process that runs on a data directory to a GET request.
func ReadAdminAPI(dir, path string, out any) error {
	running, _ := dirlock.ReadInstance(dir) // without it, the request fails
	bearer, err := os.ReadFile(datadir.AdminToken(dir))
	if err != nil {
		return err
	}
	page, err := requestAdminPage(running, dir, path, http.Header{"Authorization": {"Bearer " + strings.TrimSpace(string(bearer))}})
	if err != nil {
		return err
	}
	return json.Unmarshal([]byte(page), out)
}

func fetchAdminPage(running dirlock.Instance, dir, path string) (string, error) {
	return requestAdminPage(running, dir, path, http.Header{})
}

func requestAdminPage(running dirlock.Instance, dir, path string, header http.Header) (string, error) {
	request, err := http.NewRequest(http.MethodGet, running.Admin+path, nil)
	if err != nil {
		return "", err
	}
	request.Header = header
	roots, err := certfile.LoadPool(tlscert.CertFile(datadir.Admin(dir)))
	if err != nil {
		return "", err
	}
	// The admin certificate always names localhost, whatever address the listener has.
	transport := egress.NewDirectTransport(&tls.Config{RootCAs: roots, ServerName: "localhost"})
	transport.DisableKeepAlives = true
	resp, err := (&http.Client{Transport: transport, Timeout: adminTimeout}).Do(request)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK && resp.StatusCode != http.StatusServiceUnavailable {
		return "", errors.New(path + ": " + resp.Status)
	}
	body, err := io.ReadAll(io.LimitReader(resp.Body, 1<<20))
	return string(body), err
}
