// Package kmsctl has the commands of `sotto kms` that use the operator socket of a running KMS.
package kmsctl

import (
	"encoding/json"

	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/control/config"
)

// Commands are the subcommands.
type Commands struct {
	State    kmsState    `cmd:"" help:"Show the state of a running KMS (key ages, counts, consents, pending deletions) or of one resource."`
	Rotate   kmsRotate   `cmd:"" help:"Rotate the root key, the organization's key or a resource's key while the KMS is running."`
	Seal     kmsSeal     `cmd:"" help:"Seal a running KMS, on all of its nodes: erase all keys from memory until it is unsealed or restarted."`
	Unseal   kmsUnseal   `cmd:"" help:"Submit shares to a sealed KMS. Shares are read from standard input, one per line."`
	Deletion kmsDeletion `cmd:"" help:"Delete the keys of a resource. Requires two officers and a waiting period of 7 to 30 days."`
	Consent  kmsConsent  `cmd:"" help:"Grant key access to a type of plaintext service (requires two officers), or revoke it (requires none)."`
	Approve  kmsApprove  `cmd:"" help:"Approve a connector: its service account and the consent to its type. Two officers each run this once, or the single administrator."`
	SignIns  kmsSignIns  `cmd:"" help:"Confirm sign-ins after a reset, a link or a change of an identity provider."`
	Services kmsServices `cmd:"" help:"Manage the accounts of plaintext services."`
	Settings kmsSettings `cmd:"" help:"Manage the settings of services that send plaintext to another system. A change requires two officers."`
	Webhooks kmsWebhooks `cmd:"" help:"List and delete the incoming webhooks and mail addresses of spaces."`
	Detach   kmsDetach   `cmd:"" help:"Delete the webhooks and mail addresses of a deleted space, and stop following its directory group."`
	Officers kmsOfficers `cmd:"" help:"Manage the officers, who approve sensitive operations for the organization."`

	SetupCode kmsSetupCode `cmd:"" help:"Print a new setup code, with which an administrator becomes the first officer in the console."`
}

// Environment is the argument of the commands.
type Environment struct {
	ctl.Streams
	// Locate returns the configuration and the data directory.
	Locate func(ctl.Location) (config.Config, string, error)
}

func printJSON(env Environment, v any) error {
	encoder := json.NewEncoder(env.Stdout)
	encoder.SetIndent("", "  ")
	return encoder.Encode(v)
}
