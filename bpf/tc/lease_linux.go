package tc

import (
	"crypto/rand"
	"errors"
	"net"
	"strings"

	"github.com/cilium/ebpf"
	"github.com/cilium/ebpf/asm"
	"golang.org/x/sys/unix"
)

// leasePrefix begins the name of a lease and of its filters. Other versions of Sotto rely on it.
const leasePrefix = "sotto-lease-"

// lease lets filters run a program for as long as this process lives. It consists of file descriptors,
// so it needs no renewal and lapses when the process exits.
type lease struct {
	name string
	// entry is the filters' program. It tail-calls the one in target, or else passes the packet on.
	entry *ebpf.Program
	// target is a program array, which the kernel empties when its last file descriptor closes.
	target *ebpf.Map
	// socket has the name as its abstract address, which every process in the network namespace can
	// probe. Reading another process's map would need CAP_SYS_ADMIN.
	socket *net.UnixConn
}

func acquireLease(program *ebpf.Program) (_ *lease, err error) {
	l := &lease{name: leasePrefix + rand.Text()}
	defer func() {
		if err != nil {
			err = errors.Join(err, l.Close())
		}
	}()
	if l.socket, err = net.ListenUnixgram("unixgram", &net.UnixAddr{Name: "@" + l.name}); err != nil {
		return nil, err
	}
	if err := l.socket.CloseRead(); err != nil {
		return nil, err
	}
	if l.target, err = ebpf.NewMap(&ebpf.MapSpec{
		Name: "sotto_lease", Type: ebpf.ProgramArray, KeySize: 4, ValueSize: 4, MaxEntries: 1,
		Contents: []ebpf.MapKV{{Key: uint32(0), Value: program}},
	}); err != nil {
		return nil, err
	}
	l.entry, err = ebpf.NewProgram(&ebpf.ProgramSpec{
		Name: "sotto_lease", Type: ebpf.SchedCLS, License: "Dual MIT/GPL",
		Instructions: asm.Instructions{
			asm.LoadMapPtr(asm.R2, l.target.FD()),
			asm.Mov.Imm(asm.R3, 0),
			asm.FnTailCall.Call(),
			asm.Mov.Imm(asm.R0, -1), // TC_ACT_UNSPEC
			asm.Return(),
		},
	})
	return l, err
}

func (l *lease) Close() error {
	err := errors.Join(l.entry.Close(), l.target.Close())
	if l.socket != nil {
		err = errors.Join(err, l.socket.Close())
		l.socket = nil
	}
	return err
}

// hasLapsed reports whether a filter's name is that of a lease which is certainly no longer held.
func hasLapsed(name string) bool {
	if !strings.HasPrefix(name, leasePrefix) {
		return false
	}
	conn, err := net.Dial("unixgram", "@"+name)
	if err == nil {
		_ = conn.Close()
	}
	return errors.Is(err, unix.ECONNREFUSED)
}
