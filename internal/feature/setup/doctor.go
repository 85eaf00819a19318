package setup

import (
	"context"
	"os"
	"strings"

	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/internal/format/oneline"
	"github.com/sotto-edge/sotto/internal/kms/sealkey"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/datadir/datamarker"
)

// Examine returns the results of `sotto doctor` for a missing data disk and for the seal credential.
func Examine(configFile, dataDir string) []doctor.Line {
	if err := datamarker.Check(configFile, dataDir); err != nil {
		return []doctor.Line{{Status: doctor.Fail, Check: "data disk", Found: "no data in " + dataDir, Do: err.Error()}}
	}
	file := datadir.KMSSealKey(datadir.KMS(dataDir))
	if os.Geteuid() != 0 || !sealkey.IsProtected(file) {
		return nil
	}
	key, err := sealkey.Read(file)
	if clear(key); err == nil {
		p := sealkey.Describe(context.Background(), file)
		line := doctor.Line{Status: doctor.OK, Check: "seal key", Found: strings.ReplaceAll(p.Summary, "\n", " "), Do: p.Remedy}
		if p.Remedy != "" {
			line.Status = doctor.Warn
		}
		return []doctor.Line{line}
	}
	return []doctor.Line{{
		Status: doctor.Fail, Check: "seal key", Found: "cannot decrypt " + sealkey.LocateCredential(file).File + ": " + oneline.Format(err),
		Do: sealkey.AdviseRecovery(file) + "; then restart Sotto",
	}}
}
