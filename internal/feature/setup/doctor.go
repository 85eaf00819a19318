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

// Examine returns the results of `sotto doctor` for a missing data disk and for the protection of the
// seal key and the services' keys.
func Examine(ctx context.Context, node Node) (lines []doctor.Line) {
	configFile, dataDir := node.ConfigFile, node.DataDir
	if err := datamarker.Check(configFile, dataDir); err != nil {
		return []doctor.Line{{Status: doctor.Fail, Check: "data disk", Found: "no data in " + dataDir, Do: err.Error()}}
	}
	if os.Geteuid() != 0 {
		return nil
	}
	file := datadir.KMSSealKey(datadir.KMS(dataDir))
	key, err := sealkey.Read(file)
	defer clear(key)
	if sealkey.IsProtected(file) {
		lines = append(lines, examineSealCredential(ctx, file, err))
	}
	if line := examineServiceKeys(ctx, node.describeSecrets(key)); line.Found != "" {
		lines = append(lines, line)
	}
	for i := range lines {
		lines[i].Found = strings.ReplaceAll(lines[i].Found, "\n", " ")
	}
	return lines
}

func examineSealCredential(ctx context.Context, file string, unreadable error) doctor.Line {
	if unreadable != nil {
		return doctor.Line{
			Status: doctor.Fail, Check: "seal key", Found: "cannot decrypt " + sealkey.LocateCredential(file).File + ": " + oneline.Format(unreadable),
			Do: sealkey.AdviseRecovery(file) + "; then restart Sotto",
		}
	}
	p := sealkey.Describe(ctx, file)
	line := doctor.Line{Status: doctor.OK, Check: "seal key", Found: p.Summary, Do: p.Remedy}
	if p.Remedy != "" {
		line.Status = doctor.Warn
	}
	return line
}
