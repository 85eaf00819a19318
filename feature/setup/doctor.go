package setup

import (
	"context"
	"net/http"
	"os"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/control/kitrecord"
	"github.com/sotto-edge/sotto/internal/format/oneline"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/datadir/datamarker"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/sealkey"
)

// Examine returns the results of `sotto doctor` for a missing data disk and for the protection of the
// seal key, the services' keys and the recovery kit.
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
	if exposed := listExposedSecrets(ctx, node); len(exposed) > 0 {
		lines = append(lines, doctor.Line{
			Status: doctor.Warn, Check: "kit secrets", Do: replaceKitAdvice,
			Found: "an image of the disk may reveal " + strings.Join(exposed, " and ") + ", which a file on this machine has held",
		})
	}
	for i := range lines {
		lines[i].Found = strings.ReplaceAll(lines[i].Found, "\n", " ")
	}
	return lines
}

const replaceKitAdvice = "see \"Replacing the kit\" in docs/operate/backup.md"

// listExposedSecrets names the secrets of a recovery kit that have been on the disk of a protected
// machine, and are still in use. The name of an officer is never reused.
func listExposedSecrets(ctx context.Context, node Node) (secrets []string) {
	recipients := kitrecord.ListExposed(node.DataDir)
	if len(recipients) == 0 || !node.describeSecrets(nil).HasCredentials() {
		return nil
	}
	if slices.ContainsFunc(node.BackupKeys, func(key string) bool { return slices.Contains(recipients, key) }) {
		secrets = append(secrets, "the private backup key")
	}
	var officers []keyring.Officer
	_ = callSocket(ctx, datadir.KMSOpsSocket(datadir.KMS(node.DataDir)), http.MethodGet, "/v1/officers", nil, &officers) // another line reports a stopped KMS
	if slices.ContainsFunc(officers, func(o keyring.Officer) bool { return o.Name == officerName }) {
		secrets = append(secrets, "the credential of the officer `"+officerName+"`")
	}
	return secrets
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
