package pgconfig

import (
	"bytes"
	"net/url"
	"strconv"
	"strings"

	"github.com/jackc/pgpassfile"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/sotto-edge/sotto/internal/storage/secretfile"
)

// readProtectedPassword sets the password if a systemd credential replaces the passfile of a URL.
func readProtectedPassword(cfg *pgx.ConnConfig, database string) error {
	_, query, _ := strings.Cut(database, "?")
	params, _ := url.ParseQuery(query) // returns the valid ones
	path := params.Get("passfile")
	if cfg.Password != "" || path == "" || !secretfile.IsCredential(path) {
		return nil
	}
	content, err := secretfile.ReadFileOrCredential(path)
	if err != nil {
		return err
	}
	entries, err := pgpassfile.ParsePassfile(bytes.NewReader(content))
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
