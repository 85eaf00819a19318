package lab

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"syscall"
)

// Freeze stops every process of the machine. Its kernel still acknowledges packets.
func (m *Machine) Freeze() error { return m.signalProcesses(syscall.SIGSTOP) }

// Thaw undoes Freeze.
func (m *Machine) Thaw() error { return m.signalProcesses(syscall.SIGCONT) }

// PowerOff removes the machine's link and then kills its processes, so that no peer sees a FIN or RST.
func (m *Machine) PowerOff() error {
	return errors.Join(m.Cut(), m.Freeze(), m.signalProcesses(syscall.SIGKILL))
}

func (m *Machine) signalProcesses(signal syscall.Signal) error {
	pids, err := m.ListProcesses()
	for _, pid := range pids {
		_ = syscall.Kill(pid, signal) // it may have exited
	}
	return err
}

// ListProcesses returns the IDs of the processes in the namespace that the lab created for the machine.
func (m *Machine) ListProcesses() (pids []int, _ error) {
	if m.own == nil {
		return nil, errNeedsNamespaces
	}
	own, err := os.Readlink(fmt.Sprintf("/proc/self/task/%d/ns/net", m.own.TID()))
	if err != nil {
		return nil, err
	}
	entries, err := os.ReadDir("/proc")
	for _, entry := range entries {
		pid, _ := strconv.Atoi(entry.Name())
		if namespace, _ := os.Readlink("/proc/" + entry.Name() + "/ns/net"); namespace == own && pid > 0 && pid != os.Getpid() {
			pids = append(pids, pid)
		}
	}
	return pids, err
}
