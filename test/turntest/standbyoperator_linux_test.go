package turntest

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/dirlock"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/feature/cluster/pki"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/relaylab"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func TestMemberStartsOnAFullDisk(t *testing.T) {
	p := newSingle(t)
	r := p.standby
	must.Succeed(t, os.Mkdir(r.DataDir, 0o700))
	suite.RequireKernel(t, "tmpfs", syscall.Mount("tmpfs", r.DataDir, "tmpfs", 0, "size=1m,mode=0700"))
	t.Cleanup(func() { _ = syscall.Unmount(r.DataDir, syscall.MNT_DETACH) })
	p.active.TakeAddress(floatingIP)
	r.Join(p.active.Invite())
	r.Start()
	c := p.startCall("udp", floating, "ann")
	p.awaitSaved(p.active)
	must.Succeed(t, r.Process.Signal(syscall.SIGTERM))
	must.WaitFor(t, "the stop", func() bool {
		lock, err := dirlock.Lock(r.DataDir)
		return err == nil && lock.Release() == nil
	})

	// All three certificates are due.
	log, _ := obs.NewLogger(t.Output())
	for _, dir := range []string{datadir.TLS(r.DataDir), datadir.Admin(r.DataDir)} {
		must.Get(tlscert.New(tlscert.Config{Dir: dir, Now: func() time.Time { return time.Now().AddDate(-2, 0, 0) }}, log))(t)
	}
	identity := must.Get(pki.Load(datadir.RelayCluster(r.DataDir)))(t)
	must.Get(identity.Renew(identity.Expiry()))(t)
	must.Succeed(t, identity.Save(datadir.RelayCluster(r.DataDir)))

	for i := range 2 { // after a stop, and after a kill
		if err := os.WriteFile(filepath.Join(r.DataDir, fmt.Sprint("filler", i)), make([]byte, 1<<20), 0o600); !errors.Is(err, syscall.ENOSPC) {
			t.Fatalf("the disk is not full: %v", err)
		}
		r.Start()
		expectText(t, r.Process.Output(), "node certificate not saved")
		if running, ok := dirlock.ReadInstance(r.DataDir); !ok || running.Admin == "" { // keepalived's check reads this too
			t.Errorf("the relay is announced as %+v", running)
		}
		r.AwaitProblems()
		awaitMetric(t, r, `sotto_fault{fault="allocations_not_saved"} 1`)
		if i == 0 {
			r.Process.Kill()
		}
	}
	p.active.PowerOff()
	r.TakeAddress(floatingIP)
	c.awaitFlow()
}

func TestRelayStartsInAnUnwritableDirectory(t *testing.T) {
	p := newSingle(t)
	r := p.active
	r.Process.Kill()
	log, _ := obs.NewLogger(t.Output())
	must.Get(tlscert.New(tlscert.Config{Dir: datadir.Admin(r.DataDir), Now: func() time.Time { return time.Now().AddDate(0, 0, -350) }}, log))(t)
	setMode := func(mode os.FileMode) {
		must.Succeed(t, os.Chmod(r.DataDir, mode), os.Chmod(datadir.Admin(r.DataDir), mode))
	}
	setMode(0o500)
	defer setMode(0o700)
	r.Process = lab.StartProcess(t, r.Namespace, exec.Command("setpriv", "--inh-caps=-dac_override", "--bounding-set=-dac_override",
		lab.Program(t, "sotto-turn"), "serve", "--admin", "--config", r.File))
	r.Process.AwaitOutput(t, "msg=serving")
	expectText(t, r.Process.Output(), "certificate not renewed", "until the data directory is writable")
	p.startCall("udp", r.IP+":3478", "ann").awaitFlow()
	awaitUsers(t, r, "ann")
	setMode(0o700)
	must.WaitFor(t, "the announcement", func() bool { _, ok := dirlock.ReadInstance(r.DataDir); return ok })
}

func TestSecretsCountTheAllocationsOfAllRelays(t *testing.T) {
	p := newPair(t, "turn.secrets", []any{Secret, "a-secret-that-nobody-uses"})
	listSecrets := func() string { return strings.Join(strings.Fields(p.standby.Ctl("turn", "secrets")), " ") }
	p.startCall("udp", floating, "ann")
	p.startCall("tcp", floating, "bob")
	p.startCall("udp", p.active.IP+":3478", "cy")
	p.awaitSaved(p.active)
	expectText(t, listSecrets(), " 3 not since", " 0 not since")
	expectText(t, p.active.Ctl("turn", "status"), "has 1 allocation:")
	_, out := p.active.Try("", "ctl", "--config", p.active.File, "turn", "end", "a_typo")
	expectText(t, out, "ctl turn list")
	p.active.PowerOff()
	expectText(t, listSecrets(), " 1 or more not since", " unknown not since", "no answer from active")
}

func TestRepeatedJoinSaysWhetherAReloadSuffices(t *testing.T) {
	p := newPair(t)
	for _, c := range []struct {
		key   string
		value any
		want  string
	}{{"turn.secrets", []any{"the-secret-after-the-rotation"}, "kill -HUP"}, {"turn.first_port", 50000, "restart it"}} {
		p.active.Configure(c.key, c.value)
		p.active.Process.Kill()
		p.active.Start()
		_, out := p.standby.TryJoin(p.active.Invite())
		expectText(t, out, c.want)
	}
}

// TestAutomationFollowsTheRank applies the manual's rule for clouds.
func TestAutomationFollowsTheRank(t *testing.T) {
	p := newPair(t)
	holder, isOff, moves := p.active, map[*relaylab.Relay]bool{}, 0
	poll := func() {
		ranks := map[*relaylab.Relay]int{}
		for _, r := range []*relaylab.Relay{p.active, p.standby} {
			if !isOff[r] {
				_, page := r.FetchPage("/readyz?rank=" + floatingIP)
				ranks[r] = must.Get(strconv.Atoi(strings.TrimSpace(page)))(t)
			}
		}
		for r, rank := range ranks {
			if rank > ranks[holder] {
				if !isOff[holder] {
					holder.DropAddress(floatingIP)
				}
				r.TakeAddress(floatingIP)
				holder, moves = r, moves+1
			}
		}
	}
	c := p.startCall("udp", floating, "ann")
	p.awaitSaved(p.active)
	expect := func(want *relaylab.Relay, wantMoves int, when string) {
		t.Helper()
		must.WaitFor(t, "the address on "+want.Name+" "+when, func() bool { poll(); return holder == want })
		for range 12 { // outlasts two statuses between the relays
			time.Sleep(200 * time.Millisecond)
			poll()
		}
		if c.awaitFlow(); moves != wantMoves {
			t.Fatalf("%s, the address has moved %d times, want %d", when, moves, wantMoves)
		}
	}
	expect(p.active, 0, "at rest")
	if status, _ := p.standby.FetchPage("/readyz?prefer=" + floatingIP); status == 200 {
		t.Error("the standby prefers another relay's address")
	}
	p.active.PowerOff()
	isOff[p.active] = true
	expect(p.standby, 1, "after the loss")
	p.active.SetConnected(true)
	p.active.Start()
	isOff[p.active] = false
	expect(p.active, 2, "after the return")
	p.active.Ctl("turn", "drain")
	expect(p.standby, 3, "during the drain")
	if a := p.standby.ReadStatus().Addresses[0]; len(a.Standbys) > 0 {
		t.Errorf("a draining relay counts as ready: %+v", a)
	}
	expectText(t, p.standby.Ctl("turn", "status"), "active is draining")
	p.active.Ctl("turn", "drain", "--cancel")
	expect(p.active, 4, "after the drain")
}

func TestStalledLogDelaysNeitherTakeoverNorExit(t *testing.T) {
	p := newSingle(t)
	r := p.standby
	p.active.TakeAddress(floatingIP)
	r.Join(p.active.Invite())

	path := filepath.Join(t.TempDir(), "pipe")
	must.Succeed(t, syscall.Mkfifo(path, 0o600))
	pipe := must.Get(os.OpenFile(path, os.O_RDWR, 0))(t)
	defer pipe.Close()
	must.Succeed(t, pipe.SetWriteDeadline(time.Now().Add(time.Second)))
	if n, err := pipe.Write(make([]byte, 4<<20)); n == 0 || !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatalf("the pipe is not full after %d bytes: %v", n, err)
	}
	r.Process = lab.StartProcess(t, r.Namespace, exec.Command("sh", "-c", `exec "$0" serve --admin --config "$1" >"$2" 2>&1`, lab.Program(t, "sotto-turn"), r.File, path))
	p.active.AwaitProblems()
	c := p.startCall("udp", floating, "ann")
	p.awaitSaved(p.active)
	p.active.PowerOff()
	r.TakeAddress(floatingIP)
	c.awaitFlow()
	must.Succeed(t, r.Process.Signal(syscall.SIGHUP), r.Process.Stop())
}
