//go:build linux

package installtest

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/acmetest"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const (
	guestAddress = "198.18.1.2" // as in scripts/guest.sh
	// guestTimeout allows for an emulated CPU on a busy machine.
	guestTimeout = 8 * time.Minute
	guestCAFile  = "/etc/test-ca.pem"
)

// guest is Debian 12 in QEMU. It has the release in /mnt/test and the Compose files in /mnt/compose, and
// reaches a CA on its own loopback. An SSH tunnel leads from adminURL to its admin interface.
type guest struct {
	t       *testing.T
	sshArgs []string
	ca      *acmetest.CA
}

func bootGuest(t *testing.T, kernel string) guest {
	suite.Require(t, suite.Kernels)
	if runtime.GOARCH != "amd64" {
		suite.Inapplicable(t, "the guest is amd64")
	}
	requireRelease(t, "qemu-system-x86_64", "ssh-keygen", "curl")
	dir := suite.RequireTool(t, "guest")
	createBridge(t)
	run(t, "sh", "-ec", "ip tuntap add tap0 mode tap; ip link set tap0 master br0 up")
	t.Cleanup(func() { _ = exec.Command("ip", "link", "delete", "tap0").Run() })

	// Without q35 and the clock's frequency, a busy host causes ACPI timeouts and a racing clock.
	qemu := exec.Command("qemu-system-x86_64", "-M", "q35", "-accel", "tcg", "-m", "3G", "-nodefaults", "-display", "none", "-serial", "stdio",
		"-kernel", dir+"/vmlinuz-"+kernel, "-initrd", dir+"/initrd-"+kernel,
		"-append", "root=/dev/vda rw console=ttyS0 quiet mitigations=off no_timer_check tsc_early_khz="+readClockFrequency(t),
		"-drive", "format=raw,if=virtio,snapshot=on,file="+dir+"/root.img", "-device", "virtio-rng-pci",
		"-netdev", "tap,id=net,ifname=tap0,script=no,downscript=no",
		"-device", "virtio-net-pci,netdev=net,romfile=,guest_csum=off", // packets arrive with checksums, as from a wire
		"-virtfs", "local,mount_tag=test,security_model=none,readonly=on,path="+os.Getenv(distVariable),
		"-virtfs", "local,mount_tag=compose,security_model=none,readonly=on,path="+checkout+"/deploy/compose")
	lab.StartProcess(t, nil, qemu)
	g := guest{t: t, ca: acmetest.Start(t, acmetest.Config{Address: netip.MustParseAddr(guestAddress), TLSPort: 443, HTTPPort: 80})}
	g.sshArgs = []string{
		"-F", "none", "-i", dir + "/key", "-S", t.TempDir() + "/ssh", "-o", "BatchMode=yes", "-o", "LogLevel=error",
		"-o", "StrictHostKeyChecking=no", "-o", "UserKnownHostsFile=/dev/null", "root@" + guestAddress,
	}
	g.await("uname -r", kernel+".")
	ca := must.Get(url.Parse(g.ca.Directory))(t).Host
	tunnel := append([]string{"-M", "-o", "ExitOnForwardFailure=yes", "-L", "8444:127.0.0.1:8444", "-R", ca + ":" + ca}, g.sshArgs...)
	lab.StartProcess(t, nil, exec.Command("ssh", append(tunnel, "echo connected; sleep infinity")...)).AwaitOutput(t, "connected")
	g.run(fmt.Sprintf(`for tag in test compose; do mount -m -t 9p -o ro,msize=512000 $tag /mnt/$tag; done
		echo %s %s >> /etc/hosts; echo '%s' | tee %s >> /etc/ssl/certs/ca-certificates.crt`,
		guestAddress, hostName, run(t, "cat", g.ca.DirectoryRootFile, g.ca.RootFile), guestCAFile))
	return g
}

// readClockFrequency returns the host's TSC frequency in kHz, which an emulated CPU shares. Unlike
// "cpu MHz", BogoMIPS does not follow frequency scaling.
func readClockFrequency(t *testing.T) string {
	return run(t, "awk", "/^bogomips/ { print int($3 * 500); exit }", "/proc/cpuinfo")
}

// try returns the standard output of a script.
func (g guest) try(script, input string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), guestTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, "ssh", g.sshArgs...)
	cmd.Args = append(cmd.Args, "set -eo pipefail; export COMPOSE_HTTP_TIMEOUT=600\n"+script)
	var stderr strings.Builder
	cmd.Stdin, cmd.Stderr, cmd.WaitDelay = strings.NewReader(input+"\n"), &stderr, 10*time.Second
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("%s: %w\n%s%s", script, err, out, &stderr)
	}
	return strings.TrimSpace(string(out)), err
}

func (g guest) run(script string) string {
	g.t.Helper()
	return must.Get(g.try(script, ""))(g.t)
}

// poll repeats a check until it succeeds, slowly enough to leave the guest's CPU to what is awaited.
func (g guest) poll(check func() error) {
	g.t.Helper()
	deadline := time.After(guestTimeout)
	for err := check(); err != nil; err = check() {
		select {
		case <-deadline:
			g.t.Fatal(err)
		case <-time.After(3 * time.Second):
		}
	}
}

// await runs a script until it succeeds and prints all parts.
func (g guest) await(script string, parts ...string) {
	g.t.Helper()
	g.poll(func() error {
		out, err := g.try(script, "")
		if err != nil {
			return err
		}
		return contains(out, parts...)
	})
}

// runSubtest logs the output of the script cleanUp if the test fails.
func (g guest) runSubtest(name, cleanUp string, test func(guest)) {
	g.t.Run(name, func(t *testing.T) {
		g.t = t
		defer func() {
			if out, err := g.try("set +e; exec 2>&1\n"+cleanUp, ""); t.Failed() {
				t.Log(out, err)
			}
		}()
		test(g)
	})
}

// readMetric returns 0 for a metric that is absent.
func (g guest) readMetric(name string) (value float64) {
	g.t.Helper()
	page := run(g.t, "curl", "-fsSk", "--noproxy", "*", "--retry", "60", "--retry-delay", "2", "--retry-all-errors", adminURL+"/metrics")
	if m := regexp.MustCompile(`(?m)^` + regexp.QuoteMeta(name) + ` (\S+)`).FindStringSubmatch(page); m != nil {
		return must.Get(strconv.ParseFloat(m[1], 64))(g.t)
	}
	return 0
}

// awaitIncrease repeats an action until each of some counters has grown by an amount.
func (g guest) awaitIncrease(amount float64, action func(), names ...string) {
	g.t.Helper()
	for _, name := range names {
		want := g.readMetric(name) + amount
		must.WaitFor(g.t, fmt.Sprint(name, " to reach ", want), func() bool {
			action()
			return g.readMetric(name) >= want
		})
	}
}

// awaitCertificate returns the server at a port once it has a certificate of the CA.
func (g guest) awaitCertificate(port string) server {
	g.t.Helper()
	s := server{g.t, net.JoinHostPort(guestAddress, port), g.ca.Roots}
	g.poll(func() error {
		_, err := g.ca.FetchCertificate(must.Context(g.t), s.address, hostName)
		return err
	})
	return s
}
