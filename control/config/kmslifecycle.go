package config

import "slices"

const (
	defaultRotationDays = 90
	maxRotationDays     = 3650
)

// KMSPilot introduces a new KMS of the same domain beside the child KMS.
type KMSPilot struct {
	PilotStage     string   `toml:"pilot_stage" doc:"Which new spaces get their keys from a new, separate KMS of the same domain: those of pilot_users (\"group\"), or all (\"everyone\"). Keys stay where they were created. Empty: there is no such KMS."`
	PilotUsers     []string `toml:"pilot_users" doc:"Account IDs of the pilot group. An empty list ends the pilot, and its spaces remain usable."`
	PilotTokenFile string   `toml:"pilot_token_file" file:"read" doc:"File with a token of at least 16 characters that authenticates the new KMS when it connects to this server. The token gives no access to keys."`
	PilotRootsFile string   `toml:"pilot_roots_file" file:"read" doc:"CA certificates (PEM) of the new KMS, readable by the services' users."`
}

func (k KMS) validateLifecycle(wrong func(key, format string, args ...any)) {
	if k.RotationDays < 0 || k.RotationDays > maxRotationDays {
		wrong("kms.rotation_days", "%d: want 1 to %d, or 0 for no schedule", k.RotationDays, maxRotationDays)
	}
	if n := k.AuditKeepDays; n != 0 && (n < 7 || n > 36500) {
		wrong("kms.audit_keep_days", "%d: want 0 (forever), or 7 to 36500", n)
	}
	switch {
	case k.PilotStage == "" && len(k.PilotUsers) == 0 && k.PilotTokenFile == "" && k.PilotRootsFile == "":
	case k.PilotStage != "group" && k.PilotStage != "everyone":
		wrong("kms.pilot_stage", "%q: want group or everyone", k.PilotStage)
	case k.PilotTokenFile == "" || k.PilotRootsFile == "":
		wrong("kms.pilot_stage", "needs pilot_token_file and pilot_roots_file")
	case k.Domain == "" || k.Socket != "" || k.RelayTokenFile != "":
		wrong("kms.pilot_stage", "needs the KMS that this server runs")
	case slices.ContainsFunc(k.PilotUsers, func(id string) bool { return len(id) < 3 || id[1] != '_' }):
		wrong("kms.pilot_users", "want account IDs, as `sotto ctl users list` prints them")
	}
}
