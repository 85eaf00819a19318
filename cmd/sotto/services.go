package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/internal/atomicfile"
	"github.com/sotto-edge/sotto/internal/obs"
	"github.com/sotto-edge/sotto/internal/run"
)

// service is a part of the appliance on the customer's side of the trust boundary: a process, a folder and, for root, a user of its own.
// What it holds is never in the memory or the files of the process that serves meetings.
type service struct {
	name    string
	args    []string // its command line
	env     []string // variables that it gets besides
	folders []string // that are its own, and nobody else's
	ops     string   // Unix socket on which GET /readyz says 200, or why not
	// user is whom it runs as when the appliance is root's and the machine has no user sotto-NAME: a number that nobody has. Between
	// 60578 and 61183 systemd gives none away.
	user int
	// tells says whether it has something to say to who has started the appliance, past this process.
	tells bool
}

// services are those that this appliance starts itself.
func services(cfg config.Config, dir string) []service {
	var out []service
	if kmsIsOurs(cfg.KMS) {
		out = append(out, kmsService(cfg, dir))
	}
	if identityIsOurs(cfg.Identity) {
		out = append(out, identityService(cfg, dir))
	}
	return out
}

// startServices starts them as children of the group.
func startServices(group *run.Group, all []service, dir string, terminal io.Writer, log *slog.Logger, metrics *obs.Metrics) ([]*run.Child, error) {
	var out []*run.Child
	for _, s := range all {
		as, err := s.prepare(dir)
		if err != nil {
			return nil, fmt.Errorf("service %s: %w", s.name, err)
		}
		if as == 0 && os.Geteuid() == 0 {
			log.Warn("a service runs as root: folders above its own keep other users out, or this process may not give files away", "process", s.name, "data", dir)
		}
		own := run.ChildConfig{Name: s.name, Args: s.args, Env: s.env, User: as, Ready: s.asked(), Log: log}
		if s.tells {
			own.Out, _ = terminal.(*os.File) // nil where there is none
		}
		c := run.NewChild(own)
		label := obs.Label{Name: "service", Value: s.name}
		metrics.GaugeFunc("sotto_service_ready", "whether a service of the appliance does its work", func() float64 {
			if c.State().Why != nil {
				return 0
			}
			return 1
		}, label)
		metrics.CounterFunc("sotto_service_starts_total", "processes started for a service", func() float64 { return float64(c.State().Starts) }, label)
		group.Go(s.name, c.Run)
		out = append(out, c)
	}
	return out, nil
}

// childOf returns the process of a service; nil if the appliance does not run it.
func childOf(all []*run.Child, service string) *run.Child {
	for _, c := range all {
		if c.State().Name == service {
			return c
		}
	}
	return nil
}

// prepare makes the folders of a service and returns whom it runs as: 0 for who runs the appliance.
func (s service) prepare(dir string) (int, error) {
	as, err := 0, error(nil)
	if os.Geteuid() == 0 {
		if as, err = s.account(dir); err != nil {
			return 0, err
		}
	}
	for _, folder := range s.folders {
		if err := atomicfile.Folder(folder); err != nil {
			return 0, err
		}
		if os.Geteuid() == 0 {
			if err := handOver(folder, as); err != nil {
				return 0, err
			}
		}
	}
	return as, nil
}

// account finds the user of a service, and lets him pass through the data folder, which he cannot read. 0: that cannot be, because
// folders above it keep him out, or this process may not give files away.
func (s service) account(dir string) (int, error) {
	if status, err := os.ReadFile("/proc/self/status"); err == nil && !almighty(string(status)) {
		return 0, nil
	}
	as := s.user
	if u, err := user.Lookup("sotto-" + s.name); err == nil {
		if as, err = strconv.Atoi(u.Uid); err != nil {
			return 0, err
		}
	}
	for above := filepath.Dir(dir); above != filepath.Dir(above); above = filepath.Dir(above) {
		if info, err := os.Stat(above); err != nil || info.Mode().Perm()&1 == 0 {
			return 0, err
		}
	}
	info, err := os.Stat(dir)
	if err != nil {
		return 0, err
	}
	return as, os.Chmod(dir, info.Mode().Perm()|0o011)
}

// almighty says whether a process of root's may do what it takes to run another as somebody else and to reach its sockets, by the line CapEff
// of proc_pid_status(5). In containers root often may not.
func almighty(status string) bool {
	const needed = 1<<unix.CAP_CHOWN | 1<<unix.CAP_DAC_OVERRIDE | 1<<unix.CAP_SETGID | 1<<unix.CAP_SETUID
	_, rest, _ := strings.Cut(status, "\nCapEff:")
	line, _, _ := strings.Cut(rest, "\n")
	has, err := strconv.ParseUint(strings.TrimSpace(line), 16, 64)
	return err == nil && has&needed == needed
}

// handOver gives a folder, with what is in it, to another user, unless it is his. What he could have put there himself is never touched.
func handOver(folder string, to int) error {
	info, err := os.Stat(folder)
	if err != nil {
		return err
	}
	if owner(info) == to {
		return nil
	}
	return chownAll(folder, to)
}

// chownAll gives a folder and what is in it to a user.
func chownAll(folder string, to int) error {
	var inside []string // the folder itself last: it says that all is done
	if err := filepath.WalkDir(folder, func(path string, _ fs.DirEntry, err error) error {
		inside = append(inside, path)
		return err
	}); err != nil {
		return err
	}
	for i := len(inside) - 1; i >= 0; i-- {
		if err := os.Lchown(inside[i], to, to); err != nil {
			return err
		}
	}
	return nil
}

// ready asks a service once whether it does its work.
func (s service) ready(ctx context.Context) error {
	way := overUnix(s.ops)
	defer way.CloseIdleConnections()
	return askReady(ctx, way)
}

// asked asks it every time that it is called. The connection is kept: to open one each second was most of what an idle appliance did.
func (s service) asked() func(context.Context) error {
	way := overUnix(s.ops)
	return func(ctx context.Context) error { return askReady(ctx, way) }
}

func askReady(ctx context.Context, way http.RoundTripper) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://service/readyz", nil)
	if err != nil {
		return err
	}
	resp, err := way.RoundTrip(request)
	if err != nil {
		if dial := (*net.OpError)(nil); errors.As(err, &dial) {
			return errors.New("it does not answer")
		}
		return err
	}
	defer func() { _ = resp.Body.Close() }() // only read
	text, err := io.ReadAll(io.LimitReader(resp.Body, 4<<10))
	if err == nil && resp.StatusCode != http.StatusOK {
		err = errors.New(strings.TrimSpace(string(text)))
	}
	return err
}

// states are lines about the services for people: each with its name, and what keeps it from its work.
func states(children []*run.Child) []string {
	out := make([]string, 0, len(children))
	for _, c := range children {
		s := c.State()
		line := s.Name + ": ready"
		if s.Why != nil {
			line = s.Name + ": not ready: " + strings.ReplaceAll(s.Why.Error(), "\n", "; ")
		}
		out = append(out, line)
	}
	return out
}

// examineServices asks the services of a running appliance how they are.
func examineServices(cfg config.Config, dir string) []doctor.Service {
	var out []doctor.Service
	for _, s := range services(cfg, dir) {
		ctx, cancel := context.WithTimeout(context.Background(), farewell)
		out = append(out, doctor.Service{Name: s.name, Why: s.ready(ctx)})
		cancel()
	}
	return out
}

// serviceLogger is the logger of a service: lines of text for people, or JSON for the appliance that runs it, which passes them on.
func serviceLogger(env environment) *slog.Logger {
	log, control := obs.NewLogger(env.err)
	if run.Supervised() {
		if err := control.Set("json", "info"); err != nil {
			panic(err) // the words above are wrong
		}
	}
	return log
}
