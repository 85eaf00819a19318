package checkup

import (
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/autocert"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

// RefineCertificate adds the state of the chain and of ACME to doctor's lines about the certificate.
func RefineCertificate(lines []doctor.Line, cfg config.Config, dir string) []doctor.Line {
	return withACMECheck(withChainCheck(lines, cfg.TLS), cfg, dir)
}

// withChainCheck reports a broken chain in place of a line that finds the certificate in order.
func withChainCheck(lines []doctor.Line, files config.TLS) []doctor.Line {
	at := slices.IndexFunc(lines, func(l doctor.Line) bool { return l.Check == "certificate" })
	cert, err := tlscert.Load(tlscert.Files{Cert: files.CertFile, Key: files.KeyFile})
	if at < 0 || err != nil { // there are no files, or that line has the error
		return lines
	}
	p := tlscert.CheckChain(cert, time.Now())
	if p == nil {
		return lines
	}
	if lines[at].Status == doctor.OK {
		lines = slices.Delete(lines, at, at+1)
	}
	return slices.Insert(lines, at, doctor.Line{Status: doctor.Warn, Check: "certificate", Found: p.Found, Do: p.Remedy})
}

// withACMECheck replaces the doctor's lines about the self-signed certificate if ACME is on, and
// otherwise adds the reason why it is not.
func withACMECheck(lines []doctor.Line, cfg config.Config, dir string) []doctor.Line {
	isCertificate := func(l doctor.Line) bool { return l.Check == "certificate" }
	decision, at := autocert.Decide(cfg, datadir.TLS(dir)), slices.IndexFunc(lines, isCertificate)
	if at < 0 || decision == (autocert.Decision{}) {
		return lines
	}
	line := doctor.Line{Check: "certificate", Status: doctor.OK}
	if decision.Name == "" {
		line.Found = "ACME is off because " + decision.Reason + `; acme.mode = "on" enables it`
		return slices.Insert(lines, at+1, line)
	}
	status, now := autocert.ReadStatus(datadir.ACME(dir), decision.Name), time.Now()
	if status.Origin == tlscert.OriginACME {
		line.Found = decision.Name + " by ACME, valid until " + status.NotAfter.UTC().Format(time.DateOnly)
	} else {
		line.Found, status.NotAfter = "will be requested by ACME for "+decision.Name, now // the self-signed one renews itself
	}
	if p := status.Check(now); p != nil {
		if line.Status, line.Found, line.Do = doctor.Warn, p.Found, p.Remedy; p.Fatal {
			line.Status = doctor.Fail
		}
	}
	return slices.Insert(slices.DeleteFunc(lines, isCertificate), at, line)
}
