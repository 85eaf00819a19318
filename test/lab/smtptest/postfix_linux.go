package smtptest

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// Password is that of the Postfix users sotto and alerts.
const Password = "smtp secret"

// Postfix is an instance as postfix.sh describes it.
type Postfix struct {
	*Mailbox
	StartTLS, TLS string // addresses
	CAFile        string
	// Stop ends the instance, which Start can then run again.
	Stop func()

	dir, settings string
}

// StartPostfix runs Postfix until the test ends. The settings are further lines of main.cf.
func StartPostfix(t *testing.T, settings ...string) *Postfix {
	suite.RequireRoot(t)
	suite.RequireTool(t, "postfix")
	dir := lab.TempDir(t)
	p := &Postfix{
		Mailbox: &Mailbox{filepath.Join(dir, "mail", "new")}, StartTLS: lab.ReserveAddress(t), TLS: lab.ReserveAddress(t),
		CAFile: filepath.Join(dir, "ca.pem"), dir: dir, settings: strings.Join(settings, "\n"),
	}
	t.Cleanup(func() { lab.LogIfFailed(t, "postfix", p.ReadLog()) })
	p.Start(t)
	return p
}

// Start returns once the instance listens.
func (p *Postfix) Start(t *testing.T) {
	cmd := exec.Command("sh", filepath.Join(suite.Root(t), "test/lab/smtptest/postfix.sh"), p.dir, p.StartTLS, p.TLS, p.settings)
	cmd.Stderr, cmd.SysProcAttr = os.Stderr, &syscall.SysProcAttr{Setsid: true} // the master signals its process group
	must.Succeed(t, cmd.Start())
	p.Stop = sync.OnceFunc(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		_ = cmd.Wait()
	})
	t.Cleanup(p.Stop)
	must.Eventually(t, func() error {
		conn, err := net.Dial("tcp", p.TLS)
		if err != nil {
			return err
		}
		return conn.Close()
	})
}

// ReadLog returns the log so far.
func (p *Postfix) ReadLog() string {
	log, _ := os.ReadFile(filepath.Join(p.dir, "log")) // the first line creates it
	return string(log)
}
