package proc

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"strconv"

	"golang.org/x/sys/unix"
)

// CoreSplit divides the cores between the servers and this process, which runs the clients. The zero
// value divides nothing.
type CoreSplit struct{ servers, clients unix.CPUSet }

// SplitCores gives the servers n of the cores that this process may use.
func SplitCores(n int) (split CoreSplit, err error) {
	if err := unix.SchedGetaffinity(0, &split.clients); err != nil {
		return split, err
	}
	if n >= split.clients.Count() {
		return split, fmt.Errorf("separate cores for servers and clients need at least %d cores", n+1)
	}
	for core := 0; split.servers.Count() < n; core++ {
		if split.clients.IsSet(core) {
			split.clients.Clear(core)
			split.servers.Set(core)
		}
	}
	return split, nil
}

// StartServers calls start, whose child processes inherit the servers' cores.
func (s *CoreSplit) StartServers(start func() error) error {
	if s.servers.Count() == 0 {
		return start()
	}
	if err := moveProcess(&s.servers); err != nil {
		return err
	}
	return errors.Join(start(), moveProcess(&s.clients))
}

// moveProcess sets the affinity of all threads. The second pass finds those created during the first.
func moveProcess(cores *unix.CPUSet) error {
	runtime.GOMAXPROCS(cores.Count())
	for range 2 {
		threads, err := os.ReadDir("/proc/self/task")
		if err != nil {
			return err
		}
		for _, thread := range threads {
			id, _ := strconv.Atoi(thread.Name()) // all names are numbers
			if err := unix.SchedSetaffinity(id, cores); err != nil && !errors.Is(err, unix.ESRCH) {
				return fmt.Errorf("set the CPU affinity: %w", err)
			}
		}
	}
	return nil
}
