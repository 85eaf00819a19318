package target

import (
	"fmt"
	"maps"
	"time"

	"github.com/sotto-edge/sotto/bench/internal/proc"
)

// listProcesses returns the IDs of the processes that make up a server.
func listProcesses(s Server) []int {
	if m, ok := s.(*mediasoupServer); ok {
		return append([]int{s.PID()}, m.workers...)
	}
	return []int{s.PID()}
}

// ReadUsage returns the CPU time and memory of all of a server's processes, without its standbys.
func ReadUsage(s Server) (proc.Usage, error) { return sumUsage(listProcesses(s)) }

// ReadStandbyUsage returns the usage of the other nodes in a server's cluster, if it has one.
func ReadStandbyUsage(s Server) (proc.Usage, error) {
	var pids []int
	if c, ok := s.(*cluster); ok {
		for _, n := range c.lab.Others(c.owner) {
			pid := n.PID()
			if pid == 0 {
				return proc.Usage{}, fmt.Errorf("bench: node %s has exited: %s", n.Name, n.Log())
			}
			pids = append(pids, pid)
		}
	}
	return sumUsage(pids)
}

func sumUsage(pids []int) (proc.Usage, error) {
	var sum proc.Usage
	for _, pid := range pids {
		u, err := proc.Of(pid)
		if err != nil {
			return proc.Usage{}, err
		}
		sum = proc.Usage{User: sum.User + u.User, System: sum.System + u.System, RSS: sum.RSS + u.RSS}
	}
	return sum, nil
}

// ReadThreadTimes returns the CPU time of each thread of a server's processes.
func ReadThreadTimes(s Server) (map[string]time.Duration, error) {
	all := map[string]time.Duration{}
	for _, pid := range listProcesses(s) {
		times, err := proc.ReadThreadTimes(pid)
		if err != nil {
			return nil, err
		}
		maps.Copy(all, times)
	}
	return all, nil
}
