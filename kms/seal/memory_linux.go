package seal

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// pages maps a page for n bytes with memfd_secret(2). If the kernel lacks or refuses that call, the
// page is locked and left out of core dumps. A forked child inherits the content of neither.
func pages(n int) ([]byte, Protection, error) {
	if b, err := mapSecret(n); err == nil {
		return b, Hidden, nil
	}
	b, err := unix.Mmap(-1, 0, os.Getpagesize(), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANONYMOUS)
	if err != nil {
		return nil, "", err
	}
	err = errors.Join(unix.Mlock(b), unix.Madvise(b, unix.MADV_DONTDUMP), unix.Madvise(b, unix.MADV_WIPEONFORK))
	if err != nil {
		return nil, "", errors.Join(err, unix.Munmap(b))
	}
	return b, Locked, nil
}

func mapSecret(n int) ([]byte, error) {
	fd, err := unix.MemfdSecret(unix.O_CLOEXEC) // the kernel refuses FD_CLOEXEC
	if err != nil {
		return nil, err
	}
	defer unix.Close(fd) // the mapping keeps the page
	if err := unix.Ftruncate(fd, int64(os.Getpagesize())); err != nil {
		return nil, err
	}
	b, err := unix.Mmap(fd, 0, os.Getpagesize(), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	if err != nil {
		return nil, err
	}
	if err := unix.Madvise(b, unix.MADV_DONTFORK); err != nil {
		return nil, errors.Join(err, unix.Munmap(b))
	}
	clear(b[:n]) // allocates the page now
	return b, nil
}

// release gives memory back. A failure leaves an empty page mapped, which nobody can do anything about.
func release(b []byte) { _ = unix.Munmap(b[:cap(b)]) }

// Harden keeps the process out of reach of debuggers and core dumps of the same user: what is unwrapped for a request is in
// ordinary memory for a moment. It is for the process of the KMS to call, once.
func Harden() error {
	return errors.Join(
		unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0),
		unix.Setrlimit(unix.RLIMIT_CORE, &unix.Rlimit{}),
	)
}
