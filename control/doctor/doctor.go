// Package doctor checks whether a host is fit to run the appliance.
//
// Call [Examine] and show the result with [Print]. Each check yields a status, a finding and, if
// something is wrong, a remedy. The checks change nothing and contact no other host. Package config
// validates the configuration file itself.
package doctor

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/destination"
)

// Status is the verdict of one line.
type Status string

// The verdicts.
const (
	OK   Status = "ok"
	Warn Status = "warn" // it runs, but not for everybody or not as well as it could
	Fail Status = "fail" // it does not run
)

// Line is what one check found.
type Line struct {
	Status Status `json:"status"`
	Check  string `json:"check"`
	Found  string `json:"found"`
	Do     string `json:"do,omitempty"` // empty when all is well
}

// Machine is what the checks ask of the system.
type Machine interface {
	// ListenTCP says whether the address can be listened on.
	ListenTCP(addr string) error
	// OpenMedia opens the media port as the appliance would, and closes it.
	OpenMedia(m config.Media) (Media, error)
	// Addresses returns the addresses of the interfaces that are up.
	Addresses() ([]netip.Addr, error)
	// Clock returns the wall clock, and whether something keeps it right.
	Clock() (now time.Time, synchronised bool, err error)
	// Files looks at files and limits.
	Files() Files
}

// Media is what the kernel grants a media port.
type Media struct {
	Family                    string
	GSO, GRO                  bool
	ReceiveBuffer, SendBuffer int // 0: not known
}

// Config is what to look at.
type Config struct {
	Config  config.Config
	DataDir string
	// RunningPID is the process that runs on the data folder, 0 for none.
	// That its ports are taken is as it should be.
	RunningPID int
	Machine    Machine
	// Engine is what was found out about the relay's engine; nil: there is no relay.
	Engine *Engine
	// Services are the processes beside a running appliance.
	Services []Service
	// Backups are those that the appliance makes by itself.
	Backups []Backup
	// Steering is what would bring media to its thread.
	Steering Steering
}

// Service is a process that the appliance runs beside itself.
type Service struct {
	Name string
	Why  error // that it does not do its work; nil: it does
}

// Backup is how the regular backups of one part of the appliance are in one place.
type Backup struct {
	Of, To string
	Every  time.Duration
	Made   time.Time // the last one that was kept; zero: there is none
	Why    string    // another one could not be made since; empty: nothing has gone wrong
	Proved time.Time // when one was last restored for trial; zero: not yet
	Doubt  string    // the last trial went wrong; empty: it did not
	Future string    // describes the backups that are dated in the future; empty: there are none
}

// FutureBackupRemedy is the remedy for Backup.Future.
const FutureBackupRemedy = "if the clock is correct now, delete these backups; this clears after the next backup"

// Steering is how datagrams of media find the thread that has their session.
type Steering struct {
	Name string // as "ebpf"; empty: there is nothing to find
	Why  string // not eBPF
}

// Engine is what would relay the channels of TURN.
type Engine struct {
	Wanted     string   // turn.engine
	Name       string   // what it would be, as "tcx"; empty: the appliance would not start
	Interfaces []string // that it sees
	Why        string   // not the kernel, or not all interfaces
}

// Examine runs all checks, in the order in which they matter.
func Examine(cfg Config) []Line {
	var lines report
	add := lines.add
	now, synchronised, clockErr := cfg.Machine.Clock()
	add("clock", clock(now, synchronised, clockErr))
	add("data folder", dataFolder(cfg))
	add("https port", tcpPort(cfg, cfg.Config.Server.Listen, "server.listen"))
	add("admin port", tcpPort(cfg, cfg.Config.Server.AdminListen, "server.admin_listen"), adminScope(cfg.Config.Server))
	add("local access", checkLoopbackTrust(cfg.Config.Server))
	media, mediaErr := cfg.Machine.OpenMedia(cfg.Config.Media)
	add("media port", mediaPort(cfg, media, mediaErr))
	if mediaErr == nil || cfg.RunningPID != 0 {
		if mediaErr != nil { // taken by the running one: any other port tells the same
			any := cfg.Config.Media
			any.Port = 0
			media, mediaErr = cfg.Machine.OpenMedia(any)
		}
		if mediaErr == nil {
			add("udp buffers", buffers(cfg.Config.Media, media))
			add("udp offload", offload(media))
		}
	}
	add("addresses", addresses(cfg, "for participants outside this network, forward the media port")...)
	add("certificate", certificate(cfg, now)...)
	add("open files", checkOpenFiles(cfg, cfg.Config.Media.MaxSessions, "media.max_sessions"))
	add("media steering", steering(cfg.Steering))
	add("turn engine", turnEngine(cfg.Engine))
	add("turn firewall", describeFirewallBypass(cfg.Engine))
	for _, s := range cfg.Services {
		add(s.Name, service(s))
	}
	for _, b := range cfg.Backups {
		add("backup of "+b.Of, regularBackup(b, now, cfg.RunningPID != 0))
	}
	return lines
}

// report collects the lines of the checks.
type report []Line

// add appends the lines of a check, except for empty ones.
func (r *report) add(check string, lines ...Line) {
	for _, l := range lines {
		if l.Check = check; l.Status != "" {
			*r = append(*r, l)
		}
	}
}

// Worst returns the gravest verdict.
func Worst(lines []Line) Status {
	worst := OK
	for _, l := range lines {
		if l.Status == Fail || l.Status == Warn && worst == OK {
			worst = l.Status
		}
	}
	return worst
}

func clock(now time.Time, synchronised bool, err error) Line {
	// Certificates and tokens are about time. No build of this program is
	// older than this date.
	sane := time.Date(2025, 1, 1, 0, 0, 0, 0, time.UTC)
	shown := now.UTC().Format(time.RFC3339)
	switch {
	case now.Before(sane):
		return Line{Status: Fail, Found: shown + " is in the past", Do: "set the clock, or certificates and tokens will be rejected"}
	case err != nil:
		return Line{Status: OK, Found: shown + "; synchronization status unknown"}
	case !synchronised:
		return Line{Status: Warn, Found: shown + ", not synchronized", Do: "run chrony, systemd-timesyncd or another NTP client: some tokens are valid for only a few minutes"}
	}
	return Line{Status: OK, Found: shown + ", synchronized"}
}

func dataFolder(cfg Config) Line {
	dir := cfg.DataDir
	mode, err := cfg.Machine.Files().Mode(dir)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		if err := cfg.Machine.Files().Creatable(dir); err != nil {
			return Line{Status: Fail, Found: dir + " cannot be created: " + err.Error(), Do: "create it, or choose another with --data or server.data_dir"}
		}
		return Line{Status: OK, Found: dir + ", will be created at the first start"}
	case err != nil:
		return Line{Status: Fail, Found: err.Error(), Do: "choose another directory with --data or server.data_dir"}
	case !mode.IsDir():
		return Line{Status: Fail, Found: dir + " is not a directory", Do: "choose another with --data or server.data_dir"}
	}
	if err := cfg.Machine.Files().Creatable(dir); err != nil {
		return Line{Status: Fail, Found: dir + " is not writable: " + err.Error(), Do: "run as its owner, or choose another with --data or server.data_dir"}
	}
	// Services with users of their own pass through it (mode 0711) and see nothing.
	if mode.Perm()&0o066 != 0 {
		return Line{Status: Warn, Found: fmt.Sprintf("%s is accessible to other users (mode %04o)", dir, mode.Perm()), Do: "chmod go-rw " + dir + ": it holds keys and tokens"}
	}
	return Line{Status: OK, Found: dir}
}

func tcpPort(cfg Config, addr, key string) Line {
	return describePort(cfg, addr, key, "ss -ltnp", cfg.Machine.ListenTCP(addr))
}

// describePort returns the line for an attempt to listen. tool shows the process that has the port.
func describePort(cfg Config, addr, key, tool string, err error) Line {
	switch {
	case err == nil:
		return Line{Status: OK, Found: addr + " is free"}
	case cfg.RunningPID != 0 && errors.Is(err, syscall.EADDRINUSE):
		return Line{Status: OK, Found: fmt.Sprintf("%s is in use by the running server (process %d)", addr, cfg.RunningPID)}
	}
	return portTrouble(addr, key, tool, err)
}

func portTrouble(addr, key, who string, err error) Line {
	do := "choose another with " + key
	switch {
	case errors.Is(err, syscall.EADDRINUSE):
		do = "`" + who + "` shows the process that uses it; stop that process, or " + do
	case errors.Is(err, syscall.EACCES):
		do = "ports below 1024 need root or CAP_NET_BIND_SERVICE; or " + do
	case errors.Is(err, syscall.EADDRNOTAVAIL):
		do = "the address is not assigned to this host; " + do
	}
	return Line{Status: Fail, Found: addr + ": " + err.Error(), Do: do}
}

// adminScope warns of an admin interface that strangers can reach; no line
// otherwise.
func adminScope(s config.Server) Line {
	addr := s.AdminListen
	ap, err := netip.ParseAddrPort(addr)
	if len(s.AdminAllow) > 0 || strings.HasPrefix(addr, "localhost:") || err == nil && (ap.Addr().IsLoopback() || ap.Addr().IsPrivate()) {
		return Line{}
	}
	return Line{Status: Warn, Found: addr + " may be reachable from other networks", Do: "keep server.admin_listen on loopback or a private network, or set server.admin_allow; metrics need no token"}
}

// checkLoopbackTrust warns if requests from this host need no token, because a reverse proxy can
// make every request look like one.
func checkLoopbackTrust(s config.Server) Line {
	if !s.LoopbackTrusted() {
		return Line{Status: OK, Found: "requests from this host need a token or an account to create meetings"}
	}
	do := "if you use one, set server.url to its public address"
	if s.TrustLoopback {
		do = "if you use one, remove server.trust_loopback and set server.url to its public address"
	}
	return Line{Status: Warn, Found: "requests from this host can create meetings without a token; behind a reverse proxy on this host, so can every visitor", Do: do}
}

func mediaPort(cfg Config, m Media, err error) Line {
	port := fmt.Sprintf("%d/udp", cfg.Config.Media.Port)
	bound := cfg.Config.Media.BindAddress
	switch {
	case bound != "" && errors.Is(err, syscall.EADDRNOTAVAIL):
		return portTrouble(port, "media.bind_address", "", err)
	case err == nil && m.Family == "ipv4" && bound == "":
		return Line{Status: Warn, Found: port + " is free, IPv4 only", Do: "enable IPv6 in the kernel if participants connect over IPv6"}
	case err == nil:
		return Line{Status: OK, Found: port + " is free"}
	case cfg.RunningPID != 0 && errors.Is(err, syscall.EADDRINUSE):
		return Line{Status: OK, Found: fmt.Sprintf("%s is in use by the running server (process %d)", port, cfg.RunningPID)}
	}
	return portTrouble(port, "media.port", "ss -lunp", err)
}

func buffers(asked config.Media, m Media) Line {
	if m.ReceiveBuffer == 0 && m.SendBuffer == 0 {
		return Line{Status: OK, Found: "the system does not report the buffer sizes"}
	}
	found := fmt.Sprintf("receive %s, send %s", size(m.ReceiveBuffer), size(m.SendBuffer))
	var do []string
	if m.ReceiveBuffer < asked.ReceiveBuffer {
		do = append(do, fmt.Sprintf("sysctl -w net.core.rmem_max=%d", asked.ReceiveBuffer))
	}
	if m.SendBuffer < asked.SendBuffer {
		do = append(do, fmt.Sprintf("sysctl -w net.core.wmem_max=%d", asked.SendBuffer))
	}
	if len(do) > 0 {
		return Line{
			Status: Warn, Found: found + fmt.Sprintf("; requested %s and %s", size(asked.ReceiveBuffer), size(asked.SendBuffer)),
			Do: strings.Join(do, " && ") + ": small buffers drop packets in bursts; a running server needs a restart afterwards",
		}
	}
	return Line{Status: OK, Found: found}
}

func size(n int) string {
	switch {
	case n >= 1<<20 && n%(1<<20) == 0:
		return fmt.Sprintf("%d MiB", n>>20)
	case n >= 1<<10:
		return fmt.Sprintf("%d KiB", n>>10)
	}
	return fmt.Sprintf("%d B", n)
}

func offload(m Media) Line {
	switch {
	case m.GSO && m.GRO:
		return Line{Status: OK, Found: "GSO and GRO are available"}
	case m.GSO:
		return Line{Status: Warn, Found: "GSO, but no GRO", Do: "use Linux 5.0 or later: GRO lowers the CPU cost of receiving"}
	}
	return Line{Status: Warn, Found: "no GSO", Do: "use Linux 4.18 or later: GSO lowers the CPU cost of sending"}
}

// addresses warns if only the local network can connect. forwarding begins the remedy for that.
// The omitted addresses of the interfaces are not listed.
func addresses(cfg Config, forwarding string, omitted ...netip.Addr) []Line {
	all, err := cfg.Machine.Addresses()
	if bound, _ := netip.ParseAddr(cfg.Config.Media.BindAddress); bound.IsValid() {
		all = []netip.Addr{bound.Unmap()}
	}
	if err != nil {
		return []Line{{Status: Fail, Found: err.Error(), Do: "allow the appliance to list the network interfaces: it offers their addresses as ICE candidates"}}
	}
	var offered, public []string
	for _, a := range all {
		a = a.Unmap()
		if a.IsLoopback() || a.IsLinkLocalUnicast() || a.IsMulticast() || a.IsUnspecified() || slices.Contains(omitted, a) {
			continue
		}
		offered = append(offered, a.String())
		if !a.IsPrivate() && !shared.Contains(a) {
			public = append(public, a.String())
		}
	}
	public = append(public, cfg.Config.Media.PublicAddresses...)
	switch {
	case len(offered) == 0 && len(cfg.Config.Media.PublicAddresses) == 0:
		return []Line{{Status: Warn, Found: "loopback only", Do: "connect a network interface: other hosts cannot connect, and Firefox does not use loopback candidates"}}
	case len(public) == 0:
		return []Line{{
			Status: Warn, Found: strings.Join(offered, ", ") + ": private addresses only",
			Do: forwarding + " and add the public address to media.public_addresses",
		}}
	}
	return []Line{{Status: OK, Found: strings.Join(append(offered, cfg.Config.Media.PublicAddresses...), ", ")}}
}

// shared is the address space of carrier-grade NAT (RFC 6598 §7).
var shared = netip.MustParsePrefix("100.64.0.0/10")

func certificate(cfg Config, now time.Time) []Line {
	own := cfg.Config.TLS.CertFile != ""
	leaf, err := cfg.Machine.Files().Certificate(cfg.Config.TLS, cfg.DataDir)
	switch {
	case !own && errors.Is(err, fs.ErrNotExist):
		return []Line{{Status: OK, Found: "self-signed, will be created at the first start; browsers show a warning"}}
	case err != nil:
		return []Line{{Status: Fail, Found: err.Error(), Do: "tls.cert_file and tls.key_file must hold a chain and its key in PEM"}}
	}
	until := leaf.NotAfter.UTC().Format("2006-01-02")
	lines := []Line{}
	switch {
	case now.After(leaf.NotAfter) && !own:
		lines = append(lines, Line{Status: OK, Found: "self-signed, expired on " + until + ", will be replaced at the next start"})
	case now.After(leaf.NotAfter):
		lines = append(lines, Line{Status: Fail, Found: "expired on " + until, Do: "renew it; the server reloads the files automatically"})
	case now.Before(leaf.NotBefore):
		lines = append(lines, Line{Status: Fail, Found: "not valid before " + leaf.NotBefore.UTC().Format("2006-01-02"), Do: "check the clock, or use another certificate"})
	case own && now.After(leaf.NotAfter.Add(-14*24*time.Hour)):
		lines = append(lines, Line{Status: Warn, Found: "expires on " + until, Do: "renew it; the server reloads the files automatically"})
	case !own:
		lines = append(lines, Line{Status: OK, Found: "self-signed, valid until " + until + "; browsers show a warning"})
	default:
		lines = append(lines, Line{Status: OK, Found: leaf.Subject.String() + ", valid until " + until})
	}
	if u, err := url.Parse(cfg.Config.Server.URL); err == nil && u.Hostname() != "" {
		// VerifyHostname takes addresses with or without brackets.
		if err := leaf.VerifyHostname(u.Hostname()); err != nil {
			do := "use a certificate for " + u.Hostname()
			if !own {
				do = "restart the server to replace it"
			}
			lines = append(lines, Line{Status: Warn, Found: "does not match server.url: " + err.Error(), Do: do})
		}
	}
	return lines
}

// checkOpenFiles wants the descriptors that a key needs, and some for everything else.
func checkOpenFiles(cfg Config, needed int, key string) Line {
	limit, err := cfg.Machine.Files().Limit()
	want := uint64(needed) + 256
	switch {
	case err != nil:
		return Line{Status: OK, Found: "the system does not report the limit"}
	case limit < want:
		return Line{Status: Warn, Found: fmt.Sprintf("limit %d", limit), Do: fmt.Sprintf("raise it to %d (ulimit -n, or LimitNOFILE= in systemd), or lower %s", want, key)}
	}
	return Line{Status: OK, Found: fmt.Sprintf("limit %d", limit)}
}

// steering says what brings media to its thread; no line where there is one thread.
func steering(s Steering) Line {
	switch {
	case s.Name == "":
		return Line{}
	case s.Why != "":
		return Line{Status: OK, Found: s.Name + ", limited to about 1500 concurrent clients: " + s.Why}
	}
	return Line{Status: OK, Found: s.Name}
}

// turnEngine says who relays; no line without a relay.
func turnEngine(e *Engine) Line {
	const allow = "run it with CAP_BPF, CAP_NET_ADMIN and CAP_PERFMON, on Linux 6.1 or later (before 6.6, with turn.engine set to tcx), with an address on an Ethernet interface"
	switch {
	case e == nil:
		return Line{}
	case e.Name == "":
		return Line{Status: Fail, Found: "unavailable: " + e.Why, Do: allow + "; or set turn.engine to auto"}
	case e.Wanted == config.EngineOff || e.Wanted == config.EngineBatch && e.Why == "":
		return Line{Status: OK, Found: e.Name + ", as set in turn.engine"}
	case len(e.Interfaces) == 0:
		return Line{Status: Warn, Found: e.Name + ", kernel relay unavailable: " + e.Why, Do: allow + ", so that packets are relayed in the kernel; or set turn.engine to batch"}
	case e.Why != "":
		return Line{Status: OK, Found: fmt.Sprintf("%s on %s; not on all interfaces: %s", e.Name, strings.Join(e.Interfaces, ", "), e.Why)}
	}
	return Line{Status: OK, Found: fmt.Sprintf("%s on %s", e.Name, strings.Join(e.Interfaces, ", "))}
}

// describeFirewallBypass returns a line if TURN relays in the kernel, before netfilter.
func describeFirewallBypass(e *Engine) Line {
	if e == nil || len(e.Interfaces) == 0 {
		return Line{}
	}
	return Line{Status: OK, Found: "packets relayed in the kernel bypass the host's firewall; restrict peers with turn.deny_peers, or set turn.engine to batch"}
}

// service says how a process beside the appliance is. Meetings go on without it, which is why it is a warning.
func service(s Service) Line {
	if s.Why == nil {
		return Line{Status: OK, Found: "ready"}
	}
	return Line{Status: Warn, Found: "not ready: " + strings.ReplaceAll(s.Why.Error(), "\n", "; "), Do: "see the appliance's log lines with process=" + s.Name + ", or with the package `journalctl -u sotto@" + s.Name + "`"}
}

func regularBackup(b Backup, now time.Time, running bool) Line {
	last := "none yet in " + b.To
	if !b.Made.IsZero() {
		last = "last backup at " + b.Made.Format(time.RFC3339) + " in " + b.To
	}
	switch {
	case strings.Contains(b.Why, destination.ErrStalled.Error()):
		return Line{Status: Warn, Found: last + ": " + b.Why, Do: destination.StallRemedy}
	case b.Doubt != "":
		return Line{Status: Warn, Found: last + "; the test restore failed: " + b.Doubt, Do: "repair the destination or change backup.to; until a test restore succeeds, no old backups are removed"}
	case strings.Contains(b.Why, "read-only file system"):
		return Line{Status: Warn, Found: last + ": " + b.Why, Do: "make the destination writable; if it appeared after the start, restart Sotto, so that systemd allows writing there"}
	case destination.ReportsFull(b.Why):
		return Line{Status: Warn, Found: last + ": " + b.Why, Do: destination.FullRemedy}
	case b.Why != "":
		return Line{Status: Warn, Found: last + ": " + b.Why, Do: "make sure that the destination is reachable and writable; the backup is retried automatically"}
	case now.Sub(b.Made) > 3*b.Every && running:
		return Line{Status: Warn, Found: last, Do: "run `sotto backup`, which waits for a set; if a new version or configuration is not in use yet, first run `sotto ctl node upgrade`"}
	case now.Sub(b.Made) > 3*b.Every:
		return Line{Status: Warn, Found: last, Do: "start the appliance: backups are made only while it runs"}
	case b.Future != "":
		return Line{Status: Warn, Found: last + "; " + b.Future, Do: FutureBackupRemedy}
	case b.Proved.IsZero():
		return Line{Status: OK, Found: last}
	}
	return Line{Status: OK, Found: last + ", verified by a test restore on " + b.Proved.Format(time.DateOnly)}
}

// Print writes the lines as a table, what to do below each.
func Print(lines []Line) string {
	width := 0
	for _, l := range lines {
		width = max(width, len(l.Check))
	}
	var b strings.Builder
	for _, l := range lines {
		fmt.Fprintf(&b, "%-4s  %-*s  %s\n", cmp.Or(l.Status, OK), width, l.Check, l.Found)
		if l.Do != "" {
			fmt.Fprintf(&b, "      %-*s  → %s\n", width, "", l.Do)
		}
	}
	return b.String()
}
