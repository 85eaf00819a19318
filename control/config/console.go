package config

import (
	"path/filepath"
	"slices"
	"strings"
)

// Console says where the admin console is served, and limits the settings that it can store.
type Console struct {
	Public            bool     `toml:"public" doc:"Also serve the console at /console of server.url, to accounts that have a role and have signed in with a second factor. Admin tokens, metrics and health checks stay on server.admin_listen."`
	BackupDirectories []string `toml:"backup_directories" doc:"Directories that the console may choose for backup.to. Each service becomes the owner of a subdirectory, so list only directories that hold nothing else."`
	StreamTargets     []string `toml:"stream_targets" doc:"Targets that the console may choose for streaming.destinations. \"*\" allows every RTMP and RTMPS URL, and so lets whoever controls the appliance receive the meetings that hosts stream."`
}

const (
	anyStreamTarget = "*"
	// minStoredKeepDays keeps an intruder on the appliance from making the services delete their backups.
	minStoredKeepDays = 7
	// minStoredAuditDays keeps such an intruder from erasing recent evidence.
	minStoredAuditDays = 90
)

func defaultConsole() Console {
	return Console{
		BackupDirectories: []string{"/var/backups/sotto"},
		// Each ends in a slash, so the host's stream key selects the channel and a stored setting cannot.
		StreamTargets: []string{"rtmps://a.rtmps.youtube.com/live2/", "rtmps://live-api-s.facebook.com/rtmp/"},
	}
}

func (c Config) validateConsole(wrong func(key, format string, args ...any)) {
	if c.Console.Public && c.Identity.Domain == "" {
		wrong("console.public", "needs accounts: set identity.domain")
	}
	for _, dir := range c.Console.BackupDirectories {
		if !filepath.IsAbs(dir) {
			wrong("console.backup_directories", "%q: want an absolute path", dir)
		}
	}
}

// validateStoredLimits refuses the values that only the file may set. The appliance writes the stored
// settings, but root and the other trust domains act on them.
func (c Config) validateStoredLimits(wrong func(key, format string, args ...any)) {
	for _, to := range c.Backup.To {
		if filepath.IsAbs(to) && !slices.Contains(c.Console.BackupDirectories, to) {
			wrong("backup.to", "%q is not listed in console.backup_directories of the configuration file", to)
		}
	}
	if c.Backup.KeepDays < minStoredKeepDays {
		wrong("backup.keep_days", "a retention of less than %d days can be set only in the configuration file", minStoredKeepDays)
	}
	if n := c.Identity.AuditKeepDays; n != 0 && n < minStoredAuditDays {
		wrong("identity.audit_keep_days", "a retention of less than %d days can be set only in the configuration file", minStoredAuditDays)
	}
	allowsAny := slices.Contains(c.Console.StreamTargets, anyStreamTarget)
	for i, entry := range c.Streaming.Destinations {
		_, target, _ := strings.Cut(entry, "=")
		if !slices.Contains(c.Console.StreamTargets, target) && (!allowsAny || filepath.IsAbs(target)) {
			wrong("streaming.destinations", "entry %d: the target is not listed in console.stream_targets of the configuration file", i+1)
		}
	}
}
