package killtest

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const (
	machineAddress = "198.18.0.1"
	machinePath    = "PATH=/run/bin:/usr/bin:/usr/sbin:/bin:/sbin"
	serviceID      = 900 // the user and the group of every unit

	// systemctl passes its arguments to the test, so that a kill of its caller spares the servers. Its
	// last write makes the moment after each change a point.
	systemctl = `#!/bin/bash
exec 3<>/dev/tcp/127.0.0.1/1
echo "$*" >&3
read -r code text <&3
if [ "$code" = 0 ]; then printf '%b\n' "$text"; else printf '%b\n' "$text" >&2; fi
case $1 in show | is-*) ;; *) : >"/run/systemctl-$1" ;; esac
exit "$code"
`
)

// machineDirs are the directories that a machine replaces with those of its installation.
var machineDirs = []string{"/etc", "/run", "/var/lib", "/var/backups"}

// A machine is a mount and network namespace with its own users, and with a stand-in for systemd that runs
// the packages' unit files. It applies their users, conditions and readiness, but not their sandbox.
type machine struct {
	*installation
	calls chan func()

	mu      sync.Mutex
	units   map[string]unit // as of the last daemon-reload
	running map[string]*service
	enabled map[string]bool
}

// unit is the text of a unit file and its drop-ins.
type unit string

// get joins the values of a setting.
func (u unit) get(key string) string {
	var values []string
	for line := range strings.Lines(string(u)) {
		if value, ok := strings.CutPrefix(strings.TrimSpace(line), key+"="); ok {
			values = append(values, value)
		}
	}
	return strings.Join(values, " ")
}

type service struct {
	*lab.Process
	unit unit // as of its start
}

// installPackage writes the files of a machine on which the program's package is installed.
func installPackage(t *testing.T, in *installation) {
	suite.RequireTool(t, "ip")
	for _, dir := range []string{"etc/systemd/system", "run/systemd/system", "run/bin", "var/lib", "var/backups"} {
		must.Succeed(t, os.MkdirAll(in.locate(dir), 0o755))
	}
	users, groups := "root:x:0:0::/:/bin/sh\n", "root:x:0:\n"
	for _, name := range []string{"sotto", "sotto-turn"} {
		users += fmt.Sprintf("%s:x:%d:%[2]d::/:/bin/false\n", name, serviceID)
		groups += fmt.Sprintf("%s:x:%d:\n", name, serviceID)
	}
	const defaultLimit = "212992"
	for name, text := range map[string]string{
		"etc/passwd": users, "etc/group": groups, "run/bin/systemctl": systemctl, "run/bin/" + in.program: "",
		"run/rmem_max": defaultLimit, "run/wmem_max": defaultLimit,
	} {
		must.Succeed(t, os.WriteFile(in.locate(name), []byte(text), 0o755))
	}
	runTool(t, "cp", filepath.Join("../../deploy", strings.TrimPrefix(in.program, "sotto-"), in.program+".service"), in.locate("etc/systemd/system"))
	runTool(t, "chmod", "-R", "a+rX", in.locate("etc"), in.locate("run"), in.locate("var"))
}

// bootMachine starts a machine with the files of installPackage.
func bootMachine(t *testing.T, in *installation) *machine {
	m := &machine{installation: in, calls: make(chan func()), running: map[string]*service{}, enabled: map[string]bool{}}
	entered := make(chan error)
	go func() {
		runtime.LockOSThread() // the namespaces are those of this thread, which ends with the goroutine
		err := m.enterNamespaces()
		if entered <- err; err == nil {
			for call := range m.calls {
				call()
			}
		}
	}()
	must.Succeed(t, <-entered)
	t.Cleanup(func() { close(m.calls) })
	m.mustRun(t, `ip link set lo up; ip link add sotto0 type veth peer name sotto1; ip link set sotto0 up; ip link set sotto1 up
		ip address add `+machineAddress+"/24 dev sotto0; ip route add default dev sotto0")
	must.Succeed(t, m.loadUnits())

	var listener net.Listener
	var err error
	m.Do(func() { listener, err = net.Listen("tcp", "127.0.0.1:1") })
	must.Succeed(t, err)
	var server sync.WaitGroup
	server.Go(func() { m.serveSystemctl(t, listener) })
	t.Cleanup(func() {
		_ = listener.Close()
		server.Wait()
	})
	return m
}

func (m *machine) enterNamespaces() error {
	if err := unix.Unshare(unix.CLONE_NEWNS | unix.CLONE_NEWNET); err != nil {
		return err
	}
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""); err != nil {
		return err
	}
	bind := func(from, to string) error { return unix.Mount(from, to, "", unix.MS_BIND|unix.MS_REC, "") }
	// The limits of the socket buffers belong to the whole kernel, so ordinary files replace them.
	const limits = "/proc/sys/net/core"
	err := errors.Join(bind(m.Binary, m.locate("run/bin/"+m.program)), unix.Mount("tmpfs", limits, "tmpfs", 0, "mode=755"))
	if err != nil {
		return err
	}
	for _, file := range []string{udp.ReceiveLimitFile, udp.SendLimitFile} {
		err = errors.Join(err, os.Symlink("/run/"+filepath.Base(file), file))
	}
	for _, dir := range machineDirs {
		err = errors.Join(err, bind(m.locate(dir), dir))
	}
	return err
}

// Do implements lab.Namespace.
func (m *machine) Do(call func()) {
	done := make(chan struct{})
	m.calls <- func() {
		defer close(done)
		call()
	}
	<-done
}

// formatShell returns the command line of a script, with the umask of a hardened machine.
func formatShell(script string) []string {
	return []string{"/usr/bin/env", machinePath, "sh", "-ec", "umask 077; " + script}
}

func (m *machine) run(t *testing.T, script string) (string, error) {
	line := formatShell(script)
	cmd := exec.Command(line[0], line[1:]...)
	cmd.Env = []string{formatTempVariable(m.root)}
	code, stdout, stderr := lab.RunCommand(t, m, cmd)
	if code != 0 {
		return stdout, fmt.Errorf("%s: exit code %d: %s%s", script, code, stdout, stderr)
	}
	return stdout, nil
}

func (m *machine) mustRun(t *testing.T, script string) string {
	t.Helper()
	return must.Get(m.run(t, script))(t)
}

func (m *machine) trace(t *testing.T, tr *tracer, command string) {
	tr.machine = m
	tr.start(t, formatShell("exec "+command)...)
	tr.wait(t)
}

func (m *machine) loadUnits() error {
	m.units = map[string]unit{}
	files, _ := filepath.Glob(m.locate("etc/systemd/system/*.service")) // the patterns are valid
	for _, file := range files {
		dropIns, _ := filepath.Glob(file + ".d/*.conf")
		for _, part := range append([]string{file}, dropIns...) {
			text, err := os.ReadFile(part)
			if err != nil {
				return err
			}
			m.units[filepath.Base(file)] += unit(text)
		}
	}
	return nil
}

// serveSystemctl finishes each request, as systemd does, even if its sender is killed.
func (m *machine) serveSystemctl(t *testing.T, listener net.Listener) {
	for {
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		if line, err := bufio.NewReader(conn).ReadString('\n'); err == nil {
			code := 0
			text, err := m.controlUnit(t, strings.Fields(line))
			if err != nil {
				code, text = 1, err.Error()
			}
			fmt.Fprintln(conn, code, strings.NewReplacer(`\`, `\\`, "\n", `\n`).Replace(text))
		}
		_ = conn.Close()
	}
}

func (m *machine) controlUnit(t *testing.T, args []string) (string, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	verb, name := args[0], strings.TrimSuffix(args[len(args)-1], ".service")+".service"
	u, isActive := m.units[name], m.running[name] != nil && !m.running[name].Exited()
	switch {
	case verb == "daemon-reload":
		return "", m.loadUnits()
	case verb == "show":
		return u.formatProperty(strings.TrimPrefix(args[len(args)-2], "--property=")), nil
	case u == "", verb == "is-enabled" && !m.enabled[name], (verb == "is-active" || verb == "reload") && !isActive:
		return "", fmt.Errorf("%s %s: no", verb, name)
	}
	if isActive && (verb == "stop" || verb == "restart" || verb == "disable" && slices.Contains(args, "--now")) {
		_, isActive = m.running[name].Stop(), false // its exit code does not matter
	}
	switch verb {
	case "enable", "disable":
		m.enabled[name] = verb == "enable"
		return "", m.loadUnits()
	case "reload":
		return "", m.running[name].Signal(syscall.SIGHUP)
	case "start", "restart":
		if !isActive {
			return "", m.startUnit(t, name)
		}
	case "stop", "is-active", "is-enabled":
	default:
		t.Errorf("the stand-in lacks systemctl %q", args)
	}
	return "", nil
}

func (u unit) formatProperty(name string) string {
	switch {
	case u == "":
		return ""
	case name == "LoadState":
		return "loaded"
	case name == "FragmentPath":
		return "/etc/systemd/system"
	case name == "ExecStart":
		return "{ argv[]=" + u.get(name) + " ; }"
	case name == "AmbientCapabilities,CapabilityBoundingSet":
		return strings.ToLower(u.get("AmbientCapabilities") + "\n" + u.get("CapabilityBoundingSet"))
	}
	return u.get(name)
}

func (m *machine) hasFile(name string) bool {
	_, err := os.Lstat(m.locate(name))
	return err == nil
}

// startUnit waits for the server's notification (sd_notify(3)), or for its exit.
func (m *machine) startUnit(t *testing.T, name string) (err error) {
	u := m.units[name]
	if file, ok := strings.CutPrefix(u.get("ConditionPathExists"), "!"); ok && m.hasFile(file) {
		return nil
	}
	if strings.Contains(u.get("Wants"), "sotto-turn-certificate.service") && m.hasFile("/etc/sotto-turn/source.crt") {
		defer m.run(t, "sotto-turn setup copy-certificate") // a wanted unit may fail
	}
	if state := u.get("StateDirectory"); state != "" {
		dir := m.locate("var/lib/" + state)
		if err := errors.Join(os.MkdirAll(dir, 0o700), os.Chown(dir, serviceID, serviceID)); err != nil {
			return err
		}
	}
	var notifications net.PacketConn
	if m.Do(func() { notifications, err = net.ListenPacket("unixgram", "@notify") }); err != nil {
		return err
	}
	defer notifications.Close()
	line := formatShell("exec " + strings.TrimPrefix(u.get("ExecStart"), "/usr/bin/"))
	cmd := exec.Command(line[0], line[1:]...)
	cmd.Dir, cmd.Env = "/", append(strings.Fields(u.get("Environment")), "NOTIFY_SOCKET=@notify")
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: serviceID, Gid: serviceID}, AmbientCaps: []uintptr{unix.CAP_NET_BIND_SERVICE}}
	s := &service{lab.StartProcess(t, m, cmd), u}
	m.running[name] = s
	ctx, cancel := context.WithTimeout(t.Context(), must.Timeout)
	defer cancel()
	for message := make([]byte, 1024); !s.Exited() && ctx.Err() == nil; {
		_ = notifications.SetDeadline(time.Now().Add(50 * time.Millisecond)) // the socket is open
		if n, _, _ := notifications.ReadFrom(message); strings.Contains(string(message[:max(n, 0)]), "READY=1") {
			return nil
		}
	}
	return fmt.Errorf("%s did not start: %s", name, s.Output())
}

// readStartedUnit returns the unit with which a server was last started.
func (m *machine) readStartedUnit(name string) unit {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.running[name+".service"].unit
}
