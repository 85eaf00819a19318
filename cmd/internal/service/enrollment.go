package service

import (
	"cmp"
	"os"

	"github.com/sotto-edge/sotto/feature/cluster/enrollment"
	"github.com/sotto-edge/sotto/feature/identity"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/kms/keyring"
)

// NewInstance completes an instance with the schema of its service.
func NewInstance(in enrollment.Instance) enrollment.Instance {
	in.Schema = enrollment.Schema{Describe: IdentityData, Items: "accounts", CountItems: identity.CountAccounts, ReleaseDomain: identity.ReleaseName}
	if in.Service == datadir.KindKMS {
		in.Schema = enrollment.Schema{Describe: KMSData, Items: "keys", CountItems: keyring.CountKeys}
	}
	return in
}

// InheritInstance is NewInstance with the settings that an appliance has passed to this process.
func InheritInstance(in enrollment.Instance) enrollment.Instance {
	if run.Supervised() {
		in.Supervised, in.Role = true, enrollment.Role(os.Getenv(RoleVariable))
		in.Database = cmp.Or(in.Database, os.Getenv(DatabaseVariable))
	}
	return NewInstance(in)
}
