package edgesetup

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/system/systemd"
	"github.com/sotto-edge/sotto/internal/udp"
)

// sysctlFile sorts after Debian's 99-sysctl.conf. The package's postrm repeats the path.
const sysctlFile = "/etc/sysctl.d/99-zz-sotto-edge.conf"

// raiseBufferLimits lets the server have the configured UDP buffers, now and after a reboot, and reports
// whether it has changed a limit. A failure is only reported, because the server works with smaller ones.
func (p *plan) raiseBufferLimits() bool {
	media := p.server.Config.Media
	receive, send := udp.ReadBufferLimits()
	if receive == 0 || receive >= media.ReceiveBuffer && send >= media.SendBuffer {
		return false
	}
	receive, send = max(receive, media.ReceiveBuffer), max(send, media.SendBuffer)
	err := errors.Join(os.WriteFile(udp.ReceiveLimitFile, fmt.Append(nil, receive), 0), os.WriteFile(udp.SendLimitFile, fmt.Append(nil, send), 0))
	if err != nil {
		p.report("Buffers", "cannot be raised here; in a container, set net.core.rmem_max=%d and net.core.wmem_max=%d on its host", receive, send)
		return false
	}
	text := fmt.Appendf(nil, "# `sotto-edge setup` has written this for the UDP buffers of media.\nnet.core.rmem_max = %d\nnet.core.wmem_max = %d\n", receive, send)
	if err := errors.Join(systemd.CreatePublicDir(filepath.Dir(sysctlFile)), atomicfile.Put(sysctlFile, text, 0o644)); err != nil {
		p.report("Buffers", "raised only until the next boot: %v", err)
	} else {
		p.report("Buffers", "raised the kernel's limits in %s", sysctlFile)
	}
	return true
}
