package turn

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/cilium/ebpf"
	"github.com/cilium/ebpf/asm"
	"github.com/cilium/ebpf/link"
	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/bench/internal/proc"
	"github.com/sotto-edge/sotto/test/lab/netns"
	"github.com/sotto-edge/sotto/turn/relay"
)

// Frames are made by the kernel (BPF_PROG_TEST_RUN with live frames) and dropped by it. No socket sees one, and nothing is copied for
// any: that is what a network card's driver makes of the relay.
const (
	framePayload = 160
	frameHead    = 48 // headers of Ethernet, IPv4, UDP and ChannelData, and what makes it words of eight bytes
	liveFrames   = 2  // BPF_F_TEST_XDP_LIVE_FRAMES
	warmFrames   = 10_000
)

// frameFlow is the one that frames are of.
var frameFlow = relay.Flow{
	Client: netip.MustParseAddrPort("198.18.1.2:40000"), Server: netip.MustParseAddrPort("198.18.1.1:3478"),
	Relayed: netip.MustParseAddrPort("198.18.2.1:50000"), Peer: netip.MustParseAddrPort("198.18.2.2:4000"), Channel: 0x4001,
}

// frames measures what a frame costs that is dropped where it arrives, and one that is relayed by XDP and dropped where that arrives.
func frames(ctx context.Context, n int) (_ *Frames, err error) {
	p, err := newPlace(false, devices{})
	if err != nil {
		return nil, err
	}
	defer p.close()
	if p.server == nil {
		return nil, netns.Possible()
	}
	head, from, err := p.frame()
	if err != nil {
		return nil, err
	}
	g, err := newGenerator(from.Index, head)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, g.Close()) }()
	out := &Frames{Frames: n}
	drop, err := newSink(p.server, "s0")
	if err != nil {
		return nil, err
	}
	out.DropNS, err = g.cost(ctx, p.client, drop, n)
	if err = errors.Join(err, drop.close()); err != nil {
		return nil, err
	}
	e, sink, err := p.relayFrames()
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, e.Close(), sink.close()) }()
	if out.RelayNS, err = g.cost(ctx, p.client, sink, n); err != nil {
		return nil, err
	}
	out.Ratio = out.RelayNS / out.DropNS
	return out, nil
}

// frame returns the beginning of a frame of the flow from its client, and the interface that it leaves by.
func (p *place) frame() (b []byte, from *net.Interface, err error) {
	to, err := device(p.server, "s0")
	if err == nil {
		from, err = device(p.client, "c0")
	}
	if err != nil {
		return nil, nil, err
	}
	return head(frameFlow, to.HardwareAddr, from.HardwareAddr), from, nil
}

// relayFrames relays the flow by XDP, and drops what comes to its peer.
func (p *place) relayFrames() (*relay.Kernel, *sink, error) {
	far, err := device(p.peer, "p0")
	if err != nil {
		return nil, nil, err
	}
	// What is asked for there is dropped, too.
	if err := p.server.IP("neigh replace " + frameFlow.Peer.Addr().String() + " dev s1 nud permanent lladdr " + far.HardwareAddr.String()); err != nil {
		return nil, nil, err
	}
	s, err := newSink(p.peer, "p0")
	if err != nil {
		return nil, nil, err
	}
	var e *relay.Kernel
	p.server.Do(func() {
		if e, err = relay.NewXDP(1); err != nil {
			return
		}
		if err = e.Add(frameFlow); err != nil {
			err = errors.Join(err, e.Close())
		}
	})
	if err != nil {
		return nil, nil, errors.Join(fmt.Errorf("bench: relay frames: %w", err), s.close())
	}
	return e, s, nil
}

// device finds an interface of a machine.
func device(m *netns.Machine, name string) (i *net.Interface, err error) {
	m.Do(func() { i, err = net.InterfaceByName(name) })
	if err != nil {
		return nil, fmt.Errorf("bench: %w", err)
	}
	return i, nil
}

// head is the beginning of a frame of the flow from its client.
func head(f relay.Flow, to, from net.HardwareAddr) []byte {
	const udp = 8 + 4 + framePayload
	b := append(append(append([]byte{}, to...), from...), 8, 0)
	b = binary.BigEndian.AppendUint16(append(b, 0x45, 0), 20+udp)
	b = append(b, 0, 1, 0x40, 0, 64, unix.IPPROTO_UDP, 0, 0)
	b = append(append(b, f.Client.Addr().AsSlice()...), f.Server.Addr().AsSlice()...)
	b = binary.BigEndian.AppendUint16(b, f.Client.Port())
	b = binary.BigEndian.AppendUint16(b, f.Server.Port())
	b = binary.BigEndian.AppendUint16(b, udp)
	b = append(b, 0x12, 0x34) // a checksum, wrong but to be kept up
	b = binary.BigEndian.AppendUint16(b, f.Channel)
	b = binary.BigEndian.AppendUint16(b, framePayload)
	return append(b, make([]byte, frameHead-len(b))...)
}

// generator makes frames and sends them by a device. It writes each anew: buffers come back as the relay has left them.
type generator struct {
	*ebpf.Program
	head  *ebpf.Map
	frame []byte
}

func newGenerator(index int, head []byte) (*generator, error) {
	var err error
	g := &generator{frame: make([]byte, frameHead-2+framePayload)}
	if g.head, err = ebpf.NewMap(&ebpf.MapSpec{Type: ebpf.Array, KeySize: 4, ValueSize: frameHead, MaxEntries: 1}); err == nil {
		err = g.head.Put(uint32(0), head)
	}
	if err != nil {
		return nil, fmt.Errorf("bench: make frames: %w", err)
	}
	code := asm.Instructions{
		asm.LoadMem(asm.R2, asm.R1, 0, asm.Word), // xdp_md.data
		asm.LoadMem(asm.R3, asm.R1, 4, asm.Word), // and data_end
		asm.Mov.Reg(asm.R4, asm.R2),
		asm.Add.Imm(asm.R4, frameHead),
		asm.JGT.Reg(asm.R4, asm.R3, "drop"),
		asm.LoadMapValue(asm.R5, g.head.FD(), 0),
	}
	for at := int16(0); at < frameHead; at += 8 {
		code = append(code, asm.LoadMem(asm.R0, asm.R5, at, asm.DWord), asm.StoreMem(asm.R2, at, asm.R0, asm.DWord))
	}
	code = append(code, asm.Mov.Imm(asm.R1, int32(index)), asm.Mov.Imm(asm.R2, 0), asm.FnRedirect.Call(), asm.Return(),
		asm.Mov.Imm(asm.R0, xdpDrop).WithSymbol("drop"), asm.Return())
	if g.Program, err = ebpf.NewProgram(&ebpf.ProgramSpec{Type: ebpf.XDP, Instructions: code, License: "GPL"}); err != nil {
		return nil, errors.Join(fmt.Errorf("bench: make frames: %w", err), g.head.Close())
	}
	return g, nil
}

// Close lets go of it.
func (g *generator) Close() error { return errors.Join(g.Program.Close(), g.head.Close()) }

const xdpDrop = 1

// sink drops all frames that come by a device, and counts them.
type sink struct {
	program *ebpf.Program
	count   *ebpf.Map
	link    link.Link
}

func newSink(m *netns.Machine, device string) (*sink, error) {
	s := &sink{}
	var err error
	if s.count, err = ebpf.NewMap(&ebpf.MapSpec{Type: ebpf.Array, KeySize: 4, ValueSize: 8, MaxEntries: 1}); err != nil {
		return nil, fmt.Errorf("bench: drop frames: %w", err)
	}
	if s.program, err = ebpf.NewProgram(&ebpf.ProgramSpec{Type: ebpf.XDP, License: "GPL", Instructions: asm.Instructions{
		asm.LoadMapValue(asm.R1, s.count.FD(), 0), asm.Mov.Imm(asm.R2, 1), asm.StoreXAdd(asm.R1, asm.R2, asm.DWord), asm.Mov.Imm(asm.R0, xdpDrop), asm.Return(),
	}}); err == nil {
		m.Do(func() {
			var i *net.Interface
			if i, err = net.InterfaceByName(device); err == nil {
				s.link, err = link.AttachXDP(link.XDPOptions{Program: s.program, Interface: i.Index, Flags: link.XDPDriverMode})
			}
		})
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("bench: drop frames: %w", err), s.close())
	}
	return s, nil
}

func (s *sink) dropped() (n uint64, err error) {
	if err := s.count.Lookup(uint32(0), &n); err != nil {
		return 0, fmt.Errorf("bench: %w", err)
	}
	return n, nil
}

func (s *sink) close() error {
	var errs []error
	if s.link != nil {
		errs = append(errs, s.link.Close())
	}
	if s.program != nil {
		errs = append(errs, s.program.Close())
	}
	return errors.Join(append(errs, s.count.Close())...)
}

// cost sends n frames from one core and returns what each took that has arrived, in nanoseconds of it.
func (g *generator) cost(ctx context.Context, from *netns.Machine, to *sink, n int) (ns float64, err error) {
	from.Do(func() {
		var all unix.CPUSet
		if err = unix.SchedGetaffinity(0, &all); err != nil {
			return
		}
		core, one := 0, unix.CPUSet{}
		for !all.IsSet(core) {
			core++
		}
		one.Set(core)
		if err = unix.SchedSetaffinity(0, &one); err != nil {
			return
		}
		defer func() { err = errors.Join(err, unix.SchedSetaffinity(0, &all)) }()
		helper := softirqs(core)
		if _, err = g.Run(&ebpf.RunOptions{Data: g.frame, Repeat: warmFrames, Flags: liveFrames}); err != nil {
			return
		}
		before, err1 := to.dropped()
		ran, err2 := spent(helper)
		_, err3 := g.Run(&ebpf.RunOptions{Data: g.frame, Repeat: uint32(n), Flags: liveFrames})
		settled, err4 := to.settle(ctx)
		then, err5 := spent(helper)
		if err = errors.Join(err1, err2, err3, err4, err5); err == nil && settled-before < uint64(n)/2 {
			err = fmt.Errorf("%d of %d frames arrive", settled-before, n)
		}
		ns = float64(then-ran) / float64(settled-before)
	})
	if err != nil {
		return 0, fmt.Errorf("bench: send frames: %w", err)
	}
	return ns, nil
}

// settle waits until no more frames come.
func (s *sink) settle(ctx context.Context) (uint64, error) {
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	for last := uint64(0); ; {
		now, err := s.dropped()
		if err != nil || now == last {
			return now, err
		}
		last = now
		select {
		case <-tick.C:
		case <-ctx.Done():
			return now, ctx.Err()
		}
	}
}

// softirqs is the process that a core leaves network work to when it is too much; 0: none is to be seen.
func softirqs(core int) int {
	names, _ := filepath.Glob("/proc/[0-9]*/comm") // the pattern is good
	for _, name := range names {
		text, err := os.ReadFile(name)
		if err == nil && strings.TrimSpace(string(text)) == "ksoftirqd/"+strconv.Itoa(core) {
			pid, _ := strconv.Atoi(filepath.Base(filepath.Dir(name)))
			return pid
		}
	}
	return 0
}

// spent is the time that this thread and its helper have worked.
func spent(helper int) (time.Duration, error) {
	var own unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &own); err != nil {
		return 0, fmt.Errorf("bench: %w", err)
	}
	if helper == 0 {
		return time.Duration(own.Nano()), nil
	}
	more, err := proc.Ran(helper)
	return time.Duration(own.Nano()) + more, err
}
