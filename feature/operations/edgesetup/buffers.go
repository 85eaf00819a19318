package edgesetup

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

// sysctlFile sorts after Debian's 99-sysctl.conf. The package's postrm repeats the path.
const sysctlFile = "/etc/sysctl.d/99-zz-sotto-edge.conf"

// computeBufferLimits returns the kernel's limits that the configured UDP buffers need.
func (p *plan) computeBufferLimits() (receive, send int, areHigher bool) {
	media := p.server.Config.Media
	receive, send = udp.ReadBufferLimits()
	areHigher = receive != 0 && (receive < media.ReceiveBuffer || send < media.SendBuffer)
	return max(receive, media.ReceiveBuffer), max(send, media.SendBuffer), areHigher
}

// checkBufferLimits reports whether a limit is too low and can be raised.
func (p *plan) checkBufferLimits() bool {
	receive, send, areHigher := p.computeBufferLimits()
	if !areHigher {
		return false
	}
	f, err := os.OpenFile(udp.ReceiveLimitFile, os.O_WRONLY, 0)
	if err != nil {
		p.report("Buffers", "cannot be raised here; in a container, set net.core.rmem_max=%d and net.core.wmem_max=%d on its host", receive, send)
		return false
	}
	_ = f.Close() // nothing was written
	return true
}

// raiseBufferLimits lets the server have the configured UDP buffers, now and after a reboot. It writes the
// file first, because the run after a kill looks only at the kernel. A failure is only reported, because
// the server works with smaller buffers.
func (p *plan) raiseBufferLimits() {
	receive, send, _ := p.computeBufferLimits()
	text := fmt.Appendf(nil, "# `sotto-edge setup` has written this for the UDP buffers of media.\nnet.core.rmem_max = %d\nnet.core.wmem_max = %d\n", receive, send)
	fileErr := errors.Join(systemd.CreatePublicDir(filepath.Dir(sysctlFile)), atomicfile.Put(sysctlFile, text, 0o644))
	err := errors.Join(os.WriteFile(udp.ReceiveLimitFile, fmt.Append(nil, receive), 0), os.WriteFile(udp.SendLimitFile, fmt.Append(nil, send), 0))
	switch {
	case err != nil:
		p.report("Buffers", "not raised: %v", errors.Join(err, fileErr))
	case fileErr != nil:
		p.report("Buffers", "raised only until the next boot: %v", fileErr)
	default:
		p.report("Buffers", "raised the kernel's limits in %s", sysctlFile)
	}
}
