package datadir

import (
	"os"
	"path/filepath"
	"syscall"
)

// SeparatedRoot returns the directory that holds the services' directories when each service has a
// systemd unit. It cannot be inside the data directory: the appliance's user could then replace the
// identity service's sockets, which the KMS trusts.
func SeparatedRoot(data string) string { return filepath.Clean(data) + "-services" }

// IsSeparated reports whether SeparatedRoot exists and belongs to root. The appliance then leaves
// the services to their units.
func IsSeparated(data string) bool {
	info, err := os.Stat(SeparatedRoot(data))
	if err != nil || !info.IsDir() {
		return false
	}
	stat, ok := info.Sys().(*syscall.Stat_t)
	return ok && stat.Uid == 0
}

// ServicesRoot returns the parent of the services' directories.
func ServicesRoot(data string) string {
	if IsSeparated(data) {
		return SeparatedRoot(data)
	}
	return data
}

// Published returns the directory in which the appliance finds the certificate and the backup status
// of a process: a world-readable copy if the services are separated, otherwise the original.
func Published(data, name string) string {
	if IsSeparated(data) {
		return filepath.Join(SeparatedRoot(data), name+"-public")
	}
	return OfService(data, name)
}

// StatusSocket returns the socket on which any local user can ask for the readiness of a unit.
func StatusSocket(data, name string) string {
	return filepath.Join(Published(data, name), "status.sock")
}
