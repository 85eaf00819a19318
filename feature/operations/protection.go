package operations

import (
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/internal/net/unixsock"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/capability"
)

// protectionTimeout limits the requests to the services, and separately the start of ffmpeg.
const protectionTimeout = 5 * time.Second

// examineProtections reports the protections of the operating system that can fall back, as the running
// appliance and its services have them. It leaves out what this user cannot see.
func examineProtections(appliancePID int, dir string, e Examination) (lines []doctor.Line) {
	ctx, cancel := context.WithTimeout(context.Background(), protectionTimeout)
	defer cancel()
	root := os.DirFS("/")
	appliance, isVisible := readProcess(root, supervisor.Core, appliancePID)
	var services []process
	for _, d := range e.Services.Enabled() {
		pid, _ := unixsock.FindListener(ctx, d.LocateStatusSocket(dir)) // the service's own line reports a failure
		if p, ok := readProcess(root, d.Name, pid); ok {
			services = append(services, p)
		}
	}
	if datadir.IsSeparated(dir) {
		lines = append(lines, examineSwap(root, services)...)
	}
	if e.Services.Runs("kms") {
		lines = append(lines, examineKeyMemory(ctx, datadir.KMSOpsSocket(datadir.KMS(dir)))...)
	}
	if isVisible {
		lines = slices.Concat(lines, examineUsers(appliance, services), examineCapabilities(appliance), examineDecoders(appliance, e))
	}
	return lines
}

// process is a running process, as proc(5) shows it.
type process struct {
	name                 string
	root                 fs.FS
	pid                  int
	uid                  uint64
	effective, permitted capability.Set
}

func readProcess(root fs.FS, name string, pid int) (p process, isVisible bool) {
	p = process{name: name, root: root, pid: pid}
	status := p.readFile("status")
	parse := func(field string, base int) uint64 {
		value, _, _ := strings.Cut(findValue(status, field+":\t", "\n"), "\t")
		number, _ := strconv.ParseUint(value, base, 64) // every status has these fields
		return number
	}
	p.uid, p.effective, p.permitted = parse("Uid", 10), capability.Set(parse("CapEff", 16)), capability.Set(parse("CapPrm", 16))
	return p, status != ""
}

// readFile returns a file of the process, or "" if this user cannot read it.
func (p process) readFile(name string) string {
	text, _ := fs.ReadFile(p.root, fmt.Sprintf("proc/%d/%s", p.pid, name))
	return string(text)
}

// findValue returns the rest of the first record that begins with a prefix.
func findValue(records, prefix, separator string) string {
	_, rest, _ := strings.Cut(separator+records, separator+prefix)
	value, _, _ := strings.Cut(rest, separator)
	return value
}

func examineCapabilities(appliance process) []doctor.Line {
	if !capability.ExceedsLimit(appliance.effective, appliance.permitted) {
		return nil
	}
	return []doctor.Line{{
		Status: doctor.Warn, Check: "capabilities", Found: "the running process has not dropped those that it does not need",
		Do: "use a binary that is built with CGO_ENABLED=0, allow capset in any system call filter, and restart",
	}}
}

func examineDecoders(appliance process, e Examination) []doctor.Line {
	if e.ProbeDecoder == nil || appliance.uid != 0 || os.Geteuid() != 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), protectionTimeout)
	defer cancel()
	isInstalled, runsAsNobody := e.ProbeDecoder(ctx, findValue(appliance.readFile("environ"), "PATH=", "\x00"))
	if !isInstalled || ctx.Err() != nil || runsAsNobody && appliance.effective.CanSwitchUser() {
		return nil
	}
	return []doctor.Line{{
		Status: doctor.Warn, Check: "decoders", Found: "ffmpeg decodes participants' media as root, because it cannot be started as the user nobody",
		Do: "run Sotto as another user, or let nobody run ffmpeg and give Sotto CAP_SETUID and CAP_SETGID",
	}}
}

func examineUsers(appliance process, services []process) []doctor.Line {
	var sharing []string
	for _, p := range services {
		if p.uid == appliance.uid {
			sharing = append(sharing, p.name)
		}
	}
	line := doctor.Line{Status: doctor.OK, Check: "service users"}
	switch names := strings.Join(sharing, ", "); {
	case len(services) == 0:
		return nil
	case names == "":
		line.Found = "no service runs as the appliance's user"
	case appliance.uid != 0:
		line.Found = "the appliance's user also runs " + names + "; the Debian package separates them"
	default:
		line.Status, line.Found = doctor.Warn, "root runs "+names
		line.Do = "let other users traverse the parents of the data directory and write to the services' outputs, " +
			"give Sotto CAP_CHOWN, CAP_DAC_OVERRIDE, CAP_SETUID and CAP_SETGID, and restart"
	}
	return []doctor.Line{line}
}

// examineSwap reports the units that the kernel may swap to a disk. MemorySwapMax= has no effect without
// cgroup v2, and is not in the units of earlier versions.
func examineSwap(root fs.FS, units []process) []doctor.Line {
	swaps, _ := fs.ReadFile(root, "proc/swaps") // absent if the kernel cannot swap
	var devices, exposed []string
	for line := range strings.Lines(string(swaps)) {
		if strings.HasPrefix(line, "/") && !strings.HasPrefix(line, "/dev/zram") {
			devices = append(devices, strings.Fields(line)[0])
		}
	}
	for _, p := range units {
		limit, _ := fs.ReadFile(root, path.Join("sys/fs/cgroup", findValue(p.readFile("cgroup"), "0::", "\n"), "memory.swap.max"))
		if string(limit) != "0\n" {
			exposed = append(exposed, p.name)
		}
	}
	if len(devices) == 0 || len(exposed) == 0 {
		return nil
	}
	return []doctor.Line{{
		Status: doctor.Warn, Check: "swap", Found: "keys of " + strings.Join(exposed, ", ") + " can be written to " + strings.Join(devices, ", "),
		Do: "unless that is encrypted, turn it off, or use cgroup v2 and MemorySwapMax=0 in sotto@.service, and restart",
	}}
}

// examineKeyMemory asks a KMS where its root key is, because only root can list its pages.
func examineKeyMemory(ctx context.Context, opsSocket string) []doctor.Line {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://kms/v1/state", nil)
	if err != nil {
		return nil
	}
	transport := unixsock.Transport(opsSocket)
	defer transport.CloseIdleConnections()
	response, err := transport.RoundTrip(request)
	if err != nil {
		return nil
	}
	defer response.Body.Close()
	var state struct {
		Sealed     bool
		Protection string
	}
	if json.NewDecoder(response.Body).Decode(&state) != nil || state.Sealed || state.Protection == "" {
		return nil
	}
	found := "the KMS has its root key in memfd_secret pages"
	if state.Protection != "memfd_secret" {
		found = "the KMS has its root key in locked pages, because it cannot use memfd_secret; " +
			"a container's system call filter must allow it, and older kernels need the argument secretmem.enable=1"
	}
	return []doctor.Line{{Status: doctor.OK, Check: "key memory", Found: found}}
}

// examineDatabaseTLS reports the databases whose connections an attacker on the network can downgrade.
func examineDatabaseTLS(cfg config.Config) (lines []doctor.Line) {
	for _, db := range [][2]string{{"store", cfg.Store.Database}, {"kms", cfg.KMS.Database}, {"identity", cfg.Identity.Database}, {"sip", cfg.SIP.Database}} {
		if store.Remote(db[1]) && store.MayFallBackToPlaintext(db[1]) {
			lines = append(lines, doctor.Line{
				Status: doctor.Warn, Check: "database TLS", Found: db[0] + ".database falls back to plaintext if the server or the network refuses TLS",
				Do: "use sslmode=verify-full, or sslmode=disable on a trusted network",
			})
		}
	}
	return lines
}
