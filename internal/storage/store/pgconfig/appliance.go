package pgconfig

import (
	"cmp"
	"os"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/jackc/pgx/v5"
)

// These variables tell a service which database records its installation's site promotions. With
// hosts, the name applies only to connection strings that have one of them.
const (
	applianceDatabaseVariable = "SOTTO_APPLIANCE_DATABASE_NAME"
	applianceHostsVariable    = "SOTTO_APPLIANCE_DATABASE_HOSTS"
)

var applianceDatabase atomic.Value // string

// SetApplianceDatabase takes store.database. The process's connections to other databases of the same
// server then follow its site promotions.
func SetApplianceDatabase(database string) { applianceDatabase.Store(database) }

// FormatApplianceEnv returns the variables that have the effect of [SetApplianceDatabase] in another
// process. They contain no credentials.
func FormatApplianceEnv(database string) []string {
	name, hosts := locateDatabase(database)
	if name == "" {
		return nil
	}
	return []string{applianceDatabaseVariable + "=" + name, applianceHostsVariable + "=" + hosts}
}

// locateDatabase returns nothing unless the connection string has several hosts.
func locateDatabase(database string) (name, hosts string) {
	if database == "" {
		return "", ""
	}
	cfg, err := pgx.ParseConfig(database)
	if err != nil { // opening the store reports it
		return "", ""
	}
	addresses := (&Config{ConnConfig: cfg}).ListAddresses()
	if len(addresses) == 1 {
		return "", ""
	}
	return cmp.Or(cfg.Database, cfg.User), strings.Join(addresses, ",")
}

// findApplianceDatabase returns the name of the appliance's database if it is another one on the same
// server. On another server, that name could belong to anyone.
func (c *Config) findApplianceDatabase() string {
	database, _ := applianceDatabase.Load().(string)
	name, hosts := locateDatabase(database)
	if name == "" {
		name, hosts = os.Getenv(applianceDatabaseVariable), os.Getenv(applianceHostsVariable)
	}
	isShared := func(address string) bool { return slices.Contains(strings.Split(hosts, ","), address) }
	if name == cmp.Or(c.Database, c.User) || hosts != "" && !slices.ContainsFunc(c.ListAddresses(), isShared) {
		return ""
	}
	return name
}
