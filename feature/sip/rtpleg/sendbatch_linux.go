package rtpleg

import (
	"net/netip"
	"sync/atomic"
	"unsafe"

	"golang.org/x/sys/unix"
)

const (
	// batchPackets holds one tick of a worker's legs, also with packets of 10 ms.
	batchPackets = 2 * batchLegs
	// maxBatchedBytes is above the size of a protected audio packet.
	maxBatchedBytes = 512
)

// From linux/io_uring.h.
const (
	ringOpSendmsg      = 9
	ringEnterGetEvents = 1
	ringOffsetEntries  = 0x10000000
	// ringFeatures are IORING_FEAT_SINGLE_MMAP and IORING_FEAT_NATIVE_WORKERS (Linux 5.12).
	ringFeatures = 1<<0 | 1<<9
)

// ringParams is struct io_uring_params.
type ringParams struct {
	sqEntries, cqEntries uint32
	_                    [3]uint32
	features             uint32
	_                    [4]uint32
	sq                   struct{ head, tail, _, _, _, _, array, _, _, _ uint32 }
	cq                   struct{ head, tail, _, _, _, entries, _, _, _, _ uint32 }
}

// submission is struct io_uring_sqe.
type submission struct {
	opcode       uint8
	_            [3]uint8
	fd           int32
	_, header    uint64
	count, flags uint32
	_            [4]uint64
}

// completion is struct io_uring_cqe.
type completion struct {
	_      uint64
	result int32
	_      uint32
}

// sendBatch sends the datagrams of many sockets with one system call, through an io_uring. Where the
// kernel or a seccomp filter refuses one, it sends each datagram at once, as does a nil batch.
type sendBatch struct {
	fd             int
	params         ringParams
	rings, entries []byte // mapped; nil without a ring

	queued  int
	packets [batchPackets]struct {
		socket *socket
		header unix.Msghdr
		vector unix.Iovec
		to     rawAddr
		data   [maxBatchedBytes]byte
	}
}

// open creates the ring if it can. The batch must be on the heap.
func (b *sendBatch) open() {
	fd, _, errno := unix.Syscall(unix.SYS_IO_URING_SETUP, batchPackets, uintptr(unsafe.Pointer(&b.params)), 0)
	if errno != 0 {
		return
	}
	b.fd = int(fd)
	p := &b.params
	size := max(p.sq.array+4*p.sqEntries, p.cq.entries+p.cqEntries*uint32(unsafe.Sizeof(completion{})))
	const access = unix.PROT_READ | unix.PROT_WRITE
	if b.rings, _ = unix.Mmap(b.fd, 0, int(size), access, unix.MAP_SHARED); b.rings == nil {
		_ = unix.Close(b.fd)
		return
	}
	b.entries, _ = unix.Mmap(b.fd, ringOffsetEntries, int(p.sqEntries)*int(unsafe.Sizeof(submission{})), access, unix.MAP_SHARED)
	if b.entries == nil || p.features&ringFeatures != ringFeatures {
		b.close()
	}
}

func (b *sendBatch) close() {
	if b.rings != nil {
		_, _, _ = unix.Munmap(b.rings), unix.Munmap(b.entries), unix.Close(b.fd)
		b.rings, b.entries = nil, nil
	}
}

func (b *sendBatch) findWord(offset uint32) *atomic.Uint32 {
	return (*atomic.Uint32)(unsafe.Pointer(&b.rings[offset]))
}

// send queues a copy of a datagram or sends it, and reports whether it has done either.
func (b *sendBatch) send(s *socket, data []byte, to netip.AddrPort) bool {
	if b == nil || b.rings == nil || b.queued == batchPackets || len(data) > maxBatchedBytes {
		return s.send(data, to)
	}
	p := &b.packets[b.queued]
	s.retain()
	p.socket, p.to, p.vector.Base = s, encodeAddr(to), &p.data[0]
	p.vector.SetLen(copy(p.data[:], data))
	p.header = unix.Msghdr{Name: &p.to[0], Namelen: uint32(len(p.to)), Iov: &p.vector, Iovlen: 1}
	(*[batchPackets]submission)(unsafe.Pointer(&b.entries[0]))[b.queued] = submission{
		opcode: ringOpSendmsg, fd: int32(s.fd), header: uint64(uintptr(unsafe.Pointer(&p.header))), count: 1, flags: unix.MSG_DONTWAIT,
	}
	tail := b.findWord(b.params.sq.tail)
	b.findWord(b.params.sq.array + 4*(tail.Load()%b.params.sqEntries)).Store(uint32(b.queued))
	tail.Add(1)
	b.queued++
	return true
}

// flush sends the queued datagrams, and returns the number that the kernel has refused. With
// MSG_DONTWAIT they complete during the system call; a ring that fails to do so is not used again.
func (b *sendBatch) flush() (failed int) {
	if b.queued == 0 {
		return 0
	}
	_, _, _ = unix.RawSyscall6(unix.SYS_IO_URING_ENTER, uintptr(b.fd), uintptr(b.queued), 0, ringEnterGetEvents, 0, 0)
	completions := unsafe.Slice((*completion)(unsafe.Pointer(&b.rings[b.params.cq.entries])), b.params.cqEntries)
	head, tail := b.findWord(b.params.cq.head).Load(), b.findWord(b.params.cq.tail).Load()
	failed = b.queued
	for i := head; i != tail; i++ {
		if completions[i%b.params.cqEntries].result >= 0 {
			failed--
		}
	}
	if b.findWord(b.params.cq.head).Store(tail); int(tail-head) != b.queued {
		b.close()
	}
	for i := range b.queued {
		b.packets[i].socket.close()
	}
	b.queued = 0
	return failed
}
