package servicechecks

import (
	"context"

	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/control/kitrecord"
	"github.com/sotto-edge/sotto/kms/approvals"
)

// NewKitSealCheck returns the check that the node's last recovery kit unseals the KMS. Only the KMS can
// tell its seal. usesKeyFile reports whether a new kit would contain a seal key.
func NewKitSealCheck(dataDir string, usesKeyFile bool, kms *approvals.Reader) health.Check {
	var current approvals.Seal
	return func(ctx context.Context) []health.Fault {
		kit, found := kitrecord.ReadSeal(dataDir)
		if !found {
			return nil
		}
		if answer, err := kms.ReadSeal(ctx, kit.ID == ""); err == nil { // otherwise the last answer stands
			current = answer
		}
		switch {
		case current.ID == "", current.ID == kit.ID, kit.ID == kitrecord.NoSeal && !usesKeyFile:
			return nil
		case kit.ID == "" && !current.ResharedAt.After(kit.RecordedAt):
			return nil
		}
		return []health.Fault{{
			Kind: health.RecoveryKitOutdated, Subject: "seal key in the kit", Found: "the recovery kit cannot unseal new backups of the KMS, because the seal key has changed",
			Remedy: "on this node, run `sotto recovery-kit --key-file FILE` with the old kit, and store the result; older backups still need the old kit",
		}}
	}
}
