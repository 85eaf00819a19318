package hostsetup

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/user"

	"github.com/sotto-edge/sotto/control/dirlock"
	"github.com/sotto-edge/sotto/control/doctor"
)

// CheckPorts returns the failures that `sotto doctor` would report, of the clock and the data
// directory too. It cannot see a firewall.
func (s Server) CheckPorts() (err error) {
	running, _ := dirlock.ReadInstance(s.DataDir)
	for _, line := range doctor.Examine(doctor.Config{Config: s.Config, DataDir: s.DataDir, RunningPID: running.PID, Machine: doctor.Here{}}) {
		if line.Status == doctor.Fail {
			err = errors.Join(err, fmt.Errorf("%s: %s\n  %s", line.Check, line.Found, line.Do))
		}
	}
	switch {
	case s.IsPublicPortTaken():
		err = errors.Join(err, fmt.Errorf("another program uses TCP %s; %s", s.GetPublicPort(), proxyHint))
	case err == nil && s.BehindProxy:
		Report(s.Out, "Ports", "Sotto listens on %s; media bypasses the proxy, so open UDP %d in your firewall", s.Config.Server.Listen, s.Config.Media.Port)
	case err == nil:
		_, port, _ := net.SplitHostPort(s.Config.Server.Listen) // it has been validated
		Report(s.Out, "Ports", "TCP %s and UDP %d are available; open them in your firewall", port, s.Config.Media.Port)
	}
	return err
}

// CheckTLSFiles fails if root can read a certificate or a key, but the user of the appliance's unit cannot.
func (s Server) CheckTLSFiles(unitUser string) (err error) {
	if _, unknown := user.Lookup(unitUser); os.Geteuid() != 0 || unknown != nil {
		return nil
	}
	c := s.Config
	for _, file := range []string{c.TLS.CertFile, c.TLS.KeyFile, c.Server.AdminCertFile, c.Server.AdminKeyFile} {
		if file == "" {
			continue
		}
		// test prints nothing, so output means that runuser itself has failed.
		out, failure := exec.Command("runuser", "-u", unitUser, "--", "test", "-r", file).CombinedOutput()
		if _, exited := errors.AsType[*exec.ExitError](failure); exited && len(out) == 0 {
			err = errors.Join(err, fmt.Errorf("the user %s cannot read %s; give its group access to the file and its directories", unitUser, file))
		}
	}
	return err
}
