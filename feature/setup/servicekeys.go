package setup

import (
	"context"
	"strings"

	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/control/servicesecrets"
	"github.com/sotto-edge/sotto/internal/format/oneline"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/system/systemd"
	"github.com/sotto-edge/sotto/kms/sealkey"
)

// examineServiceKeys states the weakest protection that any service's keys have. Found completes
// "The services' keys are", and is empty if there are none.
func examineServiceKeys(ctx context.Context, m servicesecrets.Machine) doctor.Line {
	line := doctor.Line{Status: doctor.Warn, Check: "service keys", Do: "run `sotto setup seal-key protect`"}
	switch status, err := m.Examine(); {
	case err != nil:
		line.Status, line.Found = doctor.Fail, "unreadable: "+oneline.Format(err)
		line.Do = "if the machine has a TPM, check that it works; otherwise run `sotto setup seal-key protect --kit -` with the recovery kit on standard input"
	case len(status.Unencrypted) > 0:
		line.Found = "in plain files (" + strings.Join(status.Unencrypted, ", ") + "), so a copy of the data can act as those services"
		if !datadir.IsSeparated(m.DataDir) {
			line.Status, line.Found, line.Do = doctor.OK, line.Found+"; only the systemd units can protect them", ""
		}
	case len(status.Unrecoverable) > 0:
		line.Found = "encrypted, but the current seal key cannot repair the credentials of " + strings.Join(status.Unrecoverable, ", ")
	case len(status.Retired) > 0:
		line.Found = "encrypted, but the storage keys of " + strings.Join(status.Retired, ", ") + " are older than the seal"
	case len(status.Credentials) > 0:
		p := sealkey.DescribeCredential(ctx, findWeakestCredential(status.Credentials))
		if line.Found, line.Do = "encrypted; each service's storage key is\n"+p.Summary, p.Remedy; p.Remedy == "" {
			line.Status = doctor.OK
		}
	}
	return line
}

func findWeakestCredential(credentials []systemd.Credential) systemd.Credential {
	weakest := credentials[0]
	for _, c := range credentials {
		if binding, err := c.ReadBinding(); err == nil && binding == systemd.BoundToHostKey {
			weakest = c
		} else if err != nil || binding != systemd.BoundToTPM {
			return c
		}
	}
	return weakest
}

func describeServiceKeys(ctx context.Context, m servicesecrets.Machine) sealkey.Protection {
	line := examineServiceKeys(ctx, m)
	return sealkey.Protection{Summary: line.Found, Remedy: line.Do}
}

// protectServiceKeys precedes the first start, so that no key is ever on disk in plain text.
func (in installer) protectServiceKeys(ctx context.Context) error {
	p := in.plan
	if !p.managed || !sealkey.IsProtected(in.locateSealKey()) {
		p.report("Service keys", "in plain files too, so a copy of the data opens messages and recordings")
		return nil
	}
	key, err := sealkey.Read(in.locateSealKey())
	if err != nil {
		return err
	}
	defer clear(key)
	m := servicesecrets.Machine{DataDir: p.dataDir, Services: p.Describe(p.appliance, p.dataDir), SealKey: key}
	if err := m.Protect(ctx); err != nil {
		return err
	}
	p.report("Service keys", "%s", describeServiceKeys(ctx, m))
	return nil
}
