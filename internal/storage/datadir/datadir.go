// Package datadir defines the layout of the data directories of the appliance and its
// services. Existing installations and backups depend on every name here.
package datadir

import (
	"cmp"
	"io/fs"
	"os"
	"path/filepath"
)

// TLS returns the directory of the self-signed certificate of the HTTPS port.
func TLS(data string) string { return filepath.Join(data, "tls") }

// Admin returns the directory of the admin API's certificate and token.
func Admin(data string) string { return filepath.Join(data, "admin") }

// AdminToken returns the file with the bearer token of the admin API.
func AdminToken(data string) string { return filepath.Join(data, "admin", "token") }

// WebhookSecret returns the file with the secret that signs webhooks. Receivers need a copy.
func WebhookSecret(data string) string { return filepath.Join(data, "webhook-secret") }

// OwnerToken returns the file with the token that allows creating meetings.
func OwnerToken(data string) string { return filepath.Join(data, "owner-token") }

// Recordings returns the recordings directory. A relative configured path is resolved against the
// data directory.
func Recordings(data, configured string) string {
	if filepath.IsAbs(configured) {
		return configured
	}
	return filepath.Join(data, cmp.Or(configured, "recordings"))
}

// Recorder returns the data directory of the recording connector that the appliance runs.
func Recorder(data string) string { return filepath.Join(ServicesRoot(data), "recorder") }

// RecorderKey returns the key of the KMS service account in the data directory of a connector.
func RecorderKey(recorderData string) string { return filepath.Join(recorderData, "service.key") }

// RecorderSocket returns the socket for the appliance in the data directory of a connector.
func RecorderSocket(recorderData string) string { return filepath.Join(recorderData, "recorder.sock") }

// Seed returns the file with the secret from which the core or the identity service derives its keys.
func Seed(data string) string { return filepath.Join(data, "seed") }

// TURNAllocations returns the file with the records of the TURN allocations. No backup may have it, because
// a restore would revive allocations that were terminated since.
func TURNAllocations(data string) string { return filepath.Join(data, "turn-allocations") }

// PublicAddresses returns the file with the last results of the lookups for media.public_addresses.
func PublicAddresses(data string) string { return filepath.Join(data, "public-addresses.json") }

// BackupState returns the directory in which a process keeps the state of its scheduled backups.
func BackupState(data string) string { return filepath.Join(data, "backup") }

// RecordingBackupState is like BackupState, for the appliance's backups of its recordings.
func RecordingBackupState(data string) string { return filepath.Join(BackupState(data), "recordings") }

// RecordingBackupMarker returns the file that exists while the appliance backs up its recordings.
func RecordingBackupMarker(data string) string {
	return filepath.Join(RecordingBackupState(data), "enabled")
}

// BackupRequest returns the file whose modification asks a process for a backup.
func BackupRequest(data string) string { return filepath.Join(data, "backup-request") }

// MigratedSuffix is appended to the name of an SQLite database after its move to PostgreSQL.
const MigratedSuffix = ".migrated"

// BeforeJoinPrefix begins the name of a directory with the secrets that joining a cluster has replaced.
const BeforeJoinPrefix = "before-join-"

// HasOwnCoreDatabase reports whether the appliance's SQLite database exists and belongs to its seed. After
// a join has replaced the seed, no link leads to the rooms in that file.
func HasOwnCoreDatabase(data string) bool {
	if info, err := os.Stat(CoreDatabase(data)); err != nil || info.Size() == 0 {
		return false
	}
	replaced, _ := fs.Glob(os.DirFS(data), Seed(BeforeJoinPrefix+"*")) // the pattern is valid
	return len(replaced) == 0
}

// ACME returns the directory of the ACME account and its certificates.
func ACME(data string) string { return filepath.Join(TLS(data), "acme") }

// CoreDatabase returns the appliance's SQLite database.
func CoreDatabase(data string) string { return filepath.Join(data, "core.db") }

// Files returns the directory of the files in messages, unless they are in a bucket.
func Files(data string) string { return filepath.Join(data, "files") }

// OfService returns the data directory of a service within an appliance, or for "core" the
// appliance's own.
func OfService(data, name string) string {
	if name == string(KindCore) {
		return data
	}
	return filepath.Join(ServicesRoot(data), name)
}

// KMS returns the data directory of the KMS that the appliance runs.
func KMS(data string) string { return filepath.Join(ServicesRoot(data), "kms") }

// KMSCertificate returns a world-readable copy of the certificate of that KMS. The identity service
// gives it to clients, and cannot read the KMS's own directory.
func KMSCertificate(data string) string {
	if IsSeparated(data) {
		return filepath.Join(Published(data, "kms"), "certificate.pem")
	}
	return filepath.Join(data, "kms-certificate.pem")
}

// KMSSocket returns the socket for clients in the data directory of a KMS.
func KMSSocket(kmsData string) string { return filepath.Join(kmsData, "kms.sock") }

// KMSAccountsSocket returns the socket for administrators who authenticate with an account.
func KMSAccountsSocket(kmsData string) string { return filepath.Join(kmsData, "accounts.sock") }

// KMSOpsSocket returns the socket for operators and probes.
func KMSOpsSocket(kmsData string) string { return filepath.Join(kmsData, "ops.sock") }

// KMSSealKey returns the default seal key file. It is next to the data directory, never inside it.
func KMSSealKey(kmsData string) string { return filepath.Join(filepath.Clean(kmsData)+"-seal", "key") }

// Identity returns the data directory of the identity service that the appliance runs.
func Identity(data string) string { return filepath.Join(ServicesRoot(data), "identity") }

// IdentityCertificate returns a world-readable copy of the certificate of that identity service.
func IdentityCertificate(data string) string {
	if IsSeparated(data) {
		return filepath.Join(Published(data, "identity"), "certificate.pem")
	}
	return filepath.Join(data, "identity-certificate.pem")
}

// IdentitySockets returns the directory of the sockets that other processes connect to. It is next
// to the service's data directory, which other users cannot enter.
func IdentitySockets(identityData string) string { return filepath.Clean(identityData) + "-door" }

// File names of the identity service's sockets.
const (
	IdentitySocket      = "identity.sock" // HTTP for every local user; in the socket directory
	IdentityRelaySocket = "relay.sock"    // secure-channel frames of clients; in the socket directory
	IdentityAdminSocket = "admin.sock"    // HTTP for the operator; in the data directory
)

// KMSRestoreMark returns the file that tells a KMS that it was restored from a backup.
func KMSRestoreMark(kms string) string { return filepath.Join(kms, "restored") }
