package appliancetest

import (
	"debug/elf"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// Row A2: the binary that the Makefile builds needs no dynamic loader and no shared library.
func TestBinaryIsStatic(t *testing.T) {
	suite.Require(t, suite.Appliance) // a plain `go test` may build the binary with cgo
	binary := must.Get(elf.Open(lab.Binary(t)))(t)
	defer binary.Close()
	if slices.ContainsFunc(binary.Progs, func(p *elf.Prog) bool { return p.Type == elf.PT_INTERP }) {
		t.Error("the binary names a dynamic loader")
	}
	if libraries := must.Get(binary.ImportedLibraries())(t); len(libraries) > 0 {
		t.Errorf("the binary needs %v", libraries)
	}
}

// listSocketInodes returns the inodes of the sockets of a process and of all its descendants.
func listSocketInodes(t *testing.T, pid string) (inodes []string) {
	t.Helper()
	for _, descriptor := range must.Get(filepath.Glob("/proc/" + pid + "/fd/*"))(t) {
		target, _ := os.Readlink(descriptor) // may have been closed since
		if inode, ok := strings.CutPrefix(target, "socket:"); ok {
			inodes = append(inodes, strings.Trim(inode, "[]"))
		}
	}
	for _, file := range must.Get(filepath.Glob("/proc/" + pid + "/task/*/children"))(t) {
		children, _ := os.ReadFile(file) // the thread may have exited since
		for child := range strings.FieldsSeq(string(children)) {
			inodes = append(inodes, listSocketInodes(t, child)...)
		}
	}
	return inodes
}

// listOpenPorts returns the ports, as "tcp/443", on which a process or one of its descendants accepts
// TCP connections or UDP datagrams from any peer.
func listOpenPorts(t *testing.T, pid int) (ports []string) {
	t.Helper()
	inodes := listSocketInodes(t, strconv.Itoa(pid))
	const listening, unconnected = "0A", "07"
	for protocol, state := range map[string]string{"tcp": listening, "udp": unconnected} {
		for _, table := range must.Get(filepath.Glob(fmt.Sprintf("/proc/%d/net/%s*", pid, protocol)))(t) {
			for line := range strings.Lines(string(must.Get(os.ReadFile(table))(t))) {
				if fields := strings.Fields(line); fields[3] == state && slices.Contains(inodes, fields[9]) {
					_, port, _ := strings.Cut(fields[1], ":")
					ports = append(ports, fmt.Sprintf("%s/%d", protocol, must.Get(strconv.ParseUint(port, 16, 16))(t)))
				}
			}
		}
	}
	slices.Sort(ports)
	return slices.Compact(ports)
}

// Rows TR5 and N4: with a signed-in user and a meeting, the appliance and its services have one TCP
// and one UDP port open, besides the admin port.
func TestOpenPorts(t *testing.T) {
	t.Parallel()
	a := appliancelab.Start(t, lab.Config{Services: true})
	a.AwaitServices(t)
	admin := a.SignUpAdministrator(t)
	defer func() { _ = admin.Close() }()
	meeting := must.Get(client.OpenUnguardedMeeting(must.Context(t), a.URL, appliancelab.InsecureTLS(), a.ReadOwnerToken(t)))(t)
	for _, name := range []string{"Ann", "Ben"} {
		c := must.Get(client.Join(t.Context(), client.Config{URL: a.URL, Plaintext: true, TLS: appliancelab.InsecureTLS(), Room: meeting.Room, Name: name}))(t)
		defer c.Close()
	}

	want := []string{fmt.Sprint("tcp/", a.Ports.HTTPS), fmt.Sprint("udp/", a.Ports.HTTPS), fmt.Sprint("tcp/", a.Ports.Admin)}
	slices.Sort(want)
	if got := listOpenPorts(t, a.PID()); !slices.Equal(got, want) {
		t.Errorf("open ports: got %v, want %v", got, want)
	}
	inodes := listSocketInodes(t, strconv.Itoa(a.PID()))
	if ofKMS := listSocketInodes(t, strconv.Itoa(a.AwaitChild(t, "kms"))); len(ofKMS) == 0 || !slices.Contains(inodes, ofKMS[0]) {
		t.Error("the search misses the sockets of child processes")
	}
}

// Row TR1: the identity service's own listener refuses plain HTTP.
func TestIdentityListenerRequiresTLS(t *testing.T) {
	t.Parallel()
	address := lab.ReserveAddress(t)
	a := appliancelab.Start(t, lab.Config{Services: true, TOML: fmt.Sprintf("identity.listen = %q", address)})
	a.AwaitServices(t)
	caller := appliancelab.NewClient(nil)
	for scheme, want := range map[string]int{"https": http.StatusUnauthorized, "http": http.StatusBadRequest} {
		if status, body := caller.Send(t, http.MethodGet, fmt.Sprintf("%s://%s/v1/me", scheme, address), ""); status != want {
			t.Errorf("%s: got %d %s, want %d", scheme, status, body, want)
		}
	}
}
