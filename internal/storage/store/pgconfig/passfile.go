package pgconfig

import (
	"bytes"
	"cmp"
	"net/url"
	"os"
	"strconv"
	"strings"

	"github.com/jackc/pgpassfile"
	"github.com/jackc/pgservicefile"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
	"github.com/sotto-edge/sotto/internal/format/textfile"
	"github.com/sotto-edge/sotto/internal/storage/secretfile"
)

// findPassfile returns the passfile that a connection string, its service or the environment names.
func findPassfile(database string) string {
	params := parseParameters(database)
	if params["passfile"] != "" {
		return params["passfile"]
	}
	if services, err := pgservicefile.ReadServicefile(cmp.Or(params["servicefile"], os.Getenv("PGSERVICEFILE"))); err == nil {
		if service, err := services.GetService(cmp.Or(params["service"], os.Getenv("PGSERVICE"))); err == nil {
			params = service.Settings
		}
	}
	return cmp.Or(params["passfile"], os.Getenv("PGPASSFILE"))
}

var keywordValue = lazyregexp.New(`(\w+)\s*=\s*(?:'((?:\\.|[^'\\])*)'|((?:\\.|\S)*))`)

// parseParameters returns the parameters of a valid connection string, of which pgx hides those that name files.
func parseParameters(database string) map[string]string {
	params := map[string]string{}
	if strings.HasPrefix(database, "postgres://") || strings.HasPrefix(database, "postgresql://") {
		_, query, _ := strings.Cut(database, "?")
		values, _ := url.ParseQuery(query) // returns the valid ones
		for name := range values {
			params[name] = values.Get(name)
		}
		return params
	}
	for _, m := range keywordValue().FindAllStringSubmatch(database, -1) {
		params[m[1]] = m[2] + m[3]
	}
	return params
}

// readPassword sets the password from a passfile that pgx cannot read: one that a systemd credential
// replaces, or one with a byte order mark.
func readPassword(cfg *pgx.ConnConfig, database string) error {
	path := findPassfile(database)
	if cfg.Password != "" || path == "" {
		return nil
	}
	content, err := secretfile.ReadFileOrCredential(path)
	if err != nil && secretfile.IsCredential(path) { // libpq also ignores an unreadable plain file
		return err
	}
	entries, err := pgpassfile.ParsePassfile(bytes.NewReader(textfile.Decode(content)))
	if err != nil {
		return err
	}
	host := cfg.Host
	if network, _ := pgconn.NetworkAddress(cfg.Host, cfg.Port); network == "unix" {
		host = "localhost"
	}
	cfg.Password = entries.FindPassword(host, strconv.Itoa(int(cfg.Port)), cfg.Database, cfg.User)
	return nil
}
