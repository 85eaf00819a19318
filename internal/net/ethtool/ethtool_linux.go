// Package ethtool reads the speed and sets the offload features of network devices in the calling
// thread's network namespace. See [Set].
package ethtool

import (
	"fmt"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Feature is something that a device may do.
type Feature uint32

// The features.
const (
	// Checksums are filled in by the sending device. What hangs on them, as cutting runs of datagrams, goes with them.
	Checksums Feature = unix.ETHTOOL_STXCSUM
	// GRO joins what comes in (generic receive offload). A veth device takes frames from XDP only if its peer has it on.
	GRO Feature = unix.ETHTOOL_SGRO
)

// Set turns a feature of a device on or off.
func Set(device string, f Feature, on bool) error {
	value := struct{ command, on uint32 }{command: uint32(f)}
	if on {
		value.on = 1
	}
	if err := runCommand(device, unsafe.Pointer(&value)); err != nil {
		return fmt.Errorf("ethtool: set feature %#x of %s: %w", uint32(f), device, err)
	}
	return nil
}

// ReadSpeed returns a device's speed in bit/s, or 0 if it reports none.
func ReadSpeed(device string) float64 {
	settings := struct { // ethtool_cmd
		command   uint32
		_         [8]byte
		speedLow  uint16
		_         [14]byte
		speedHigh uint16
		_         [14]byte
	}{command: unix.ETHTOOL_GSET}
	if runCommand(device, unsafe.Pointer(&settings)) != nil {
		return 0
	}
	return 1e6 * float64(max(0, int32(settings.speedHigh)<<16|int32(settings.speedLow)))
}

func runCommand(device string, command unsafe.Pointer) error {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	request := struct {
		name [unix.IFNAMSIZ]byte
		data unsafe.Pointer
		_    [16]byte
	}{data: command}
	copy(request.name[:unix.IFNAMSIZ-1], device)
	if _, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(fd), unix.SIOCETHTOOL, uintptr(unsafe.Pointer(&request))); errno != 0 {
		return errno
	}
	return nil
}
