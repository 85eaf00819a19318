package lab

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"strconv"
	"syscall"
)

// markerVariable marks the processes of a reaper in their environment. Its value is the reaper's
// directory. The binary would warn about a name that starts with SOTTO_.
const markerVariable = "LAB_DIRECTORY"

// reaperScript reads directories until its input ends. It then kills the marked processes and
// removes the directories, repeatedly, because exiting processes may still create files.
const reaperScript = `
trap '' INT TERM HUP
marker=$1; shift
while read -r dir; do set -- "$@" "$dir"; done
for attempt in 1 2 3 4 5 6 7 8 9 10; do
	found=$(grep -lsxzF "$marker" /proc/[0-9]*/environ | cut -d/ -f3)
	[ -z "$found" ] && rm -rf -- "$@" && exit 0
	kill -9 $found 2>/dev/null
	sleep 0.2
done
rm -rf -- "$@"
`

// A reaper is a process that cleans up when its input is closed, which also happens when this
// process crashes. A parent-death signal would miss the successor of an in-place upgrade.
type reaper struct {
	dir    string // temporary, and short enough for the paths of sockets
	cmd    *exec.Cmd
	input  io.WriteCloser
	output bytes.Buffer
	ports  []net.Listener // reservations
}

func startReaper() (r *reaper, err error) {
	r = &reaper{}
	if r.dir, err = os.MkdirTemp("", "sotto-lab-"); err != nil {
		return nil, err
	}
	if err := os.Chmod(r.dir, 0o711); err != nil { // the child services run as other users
		return nil, errors.Join(err, os.Remove(r.dir))
	}
	r.cmd = exec.Command("sh", "-c", reaperScript, "sotto-lab-reaper", r.marker(), r.dir)
	r.cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	r.cmd.Stderr = &r.output
	if r.input, err = r.cmd.StdinPipe(); err == nil {
		err = r.cmd.Start()
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("start the cleanup process: %w", err), os.Remove(r.dir))
	}
	return r, nil
}

// marker returns the environment variable that makes the reaper kill a process.
func (r *reaper) marker() string { return markerVariable + "=" + r.dir }

// addDirectory makes the reaper remove a further directory.
func (r *reaper) addDirectory(dir string) error {
	_, err := fmt.Fprintln(r.input, dir)
	return err
}

// run cleans up and waits for the result.
func (r *reaper) run() error {
	err := errors.Join(r.input.Close(), r.cmd.Wait())
	for _, reservation := range r.ports {
		_ = reservation.Close()
	}
	if err != nil {
		return fmt.Errorf("lab: clean up: %w: %s", err, r.output.Bytes())
	}
	return nil
}

// reservePort reserves a port until the reaper runs.
func (r *reaper) reservePort() (uint16, error) {
	port, reservation, err := reservePort()
	if err == nil {
		r.ports = append(r.ports, reservation)
	}
	return port, err
}

// reservePort returns a port that is free for TCP and UDP and stays free while its user restarts: it
// lies between the SIP gateway's RTP range and the ephemeral range, and an abstract socket keeps other
// labs from choosing it.
func reservePort() (uint16, net.Listener, error) {
	for range 1000 {
		port := 30000 + rand.IntN(2768)
		address := ":" + strconv.Itoa(port)
		reservation, err := net.Listen("unix", "@sotto-lab"+address)
		if err != nil {
			continue
		}
		if isPortFree(address) {
			return uint16(port), reservation, nil
		}
		_ = reservation.Close()
	}
	return 0, nil, errors.New("no free port")
}

func isPortFree(address string) bool {
	// A process forked meanwhile would keep the port bound until its exec.
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	tcp, err := net.Listen("tcp", address)
	if err != nil {
		return false
	}
	defer tcp.Close()
	udp, err := net.ListenPacket("udp", address)
	return err == nil && udp.Close() == nil
}
