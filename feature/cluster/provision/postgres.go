package provision

import (
	"context"
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/url"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/sotto-edge/sotto/feature/cluster/redundancy"
	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
	"github.com/sotto-edge/sotto/internal/storage/store/pgconfig"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	scramIterations = 4096 // PostgreSQL's default; the passwords are random
	replayTimeout   = 20 * time.Second
)

var (
	// postgresURL matches the hosts and the query. net/url does not accept every list of hosts.
	postgresURL = regexp.MustCompile(`^postgres(?:ql)?://(?:[^/?]*@)?([^/?]*)(?:/[^?@]*)?(?:\?(.*))?$`)
	validPrefix = lazyregexp.New(`^[a-z][a-z0-9_]{0,49}$`)
	// queryReplacer keeps paths readable, and encodes a space as libpq requires.
	queryReplacer = strings.NewReplacer("%2F", "/", "+", "%20")
)

// ServerConfig configures [Connect].
type ServerConfig struct {
	URL    string // of an administrator with CREATEROLE and CREATEDB
	Prefix string // of the names of the roles and databases
	// ResetPasswords sets the passwords of existing roles too.
	ResetPasswords bool
	// AskPassword, if not nil, is called if the server refuses a connection without a password.
	AskPassword func() (string, error)
	// Certificates, if not nil, authenticate the administrator instead of a password.
	Certificates []tls.Certificate
}

// Server is an administrator's connection to the PostgreSQL primary.
type Server struct {
	cfg   ServerConfig
	conn  *pgx.Conn
	hosts string
	// Params are the URL's parameters, without the administrator's credentials.
	Params url.Values
}

func splitURL(text string) (hosts string, params url.Values, err error) {
	m := postgresURL.FindStringSubmatch(text)
	if m != nil {
		params, err = url.ParseQuery(m[2])
	}
	if m == nil || err != nil { // the text may hold a password
		return "", nil, errors.New("want a URL such as postgres://admin@db1,db2/postgres?sslmode=verify-full, with special characters percent-encoded")
	}
	return m[1], params, nil
}

// Connect connects to the writable one of the URL's hosts. It then removes the PG variables from the
// environment of the process.
func Connect(ctx context.Context, cfg ServerConfig) (_ *Server, err error) {
	s := &Server{cfg: cfg}
	switch s.hosts, s.Params, err = splitURL(cfg.URL); {
	case err != nil:
		return nil, err
	case !validPrefix().MatchString(cfg.Prefix):
		return nil, fmt.Errorf("--prefix %q: want at most 50 lower-case letters, digits and underscores, starting with a letter", cfg.Prefix)
	case s.hosts == "" && !s.Params.Has("host"):
		return nil, errors.New("the URL has no host: name the hosts as all nodes reach them")
	case !s.Params.Has("sslmode"):
		return nil, errors.New("the URL has no sslmode: add sslmode=verify-full, or sslmode=disable on a trusted network")
	}
	for _, name := range []string{"user", "password", "dbname", "passfile", "sslcert", "sslkey", "sslpassword", "service", "servicefile"} {
		s.Params.Del(name)
	}
	if roots := s.Params.Get("sslrootcert"); roots != "" && roots != "system" {
		if roots, err = filepath.Abs(roots); err != nil {
			return nil, err
		}
		s.Params.Set("sslrootcert", roots)
	}
	admin, err := parseConnection(cfg.URL)
	if err != nil {
		return nil, err
	}
	if cfg.Certificates != nil {
		admin.TLSConfig.Certificates = cfg.Certificates
		for _, host := range admin.Fallbacks {
			host.TLSConfig.Certificates = cfg.Certificates
		}
	}
	clearPostgresEnvironment()
	s.conn, err = pgx.ConnectConfig(ctx, admin)
	if _, refused := errors.AsType[*pgconn.PgError](err); refused && admin.Password == "" && cfg.AskPassword != nil {
		if admin.Password, err = cfg.AskPassword(); err == nil {
			s.conn, err = pgx.ConnectConfig(ctx, admin)
		}
	}
	if err != nil {
		return nil, err
	}
	return s, nil
}

func parseConnection(database string) (*pgx.ConnConfig, error) {
	cfg, err := pgconfig.Parse(database, "sotto setup")
	if err != nil {
		return nil, err
	}
	cfg.DefaultQueryExecMode = pgx.QueryExecModeSimpleProtocol // works through a pooler
	// The simple protocol requires it, also in a database of another encoding.
	cfg.ConnConfig.RuntimeParams["client_encoding"] = "UTF8"
	return cfg.ConnConfig, nil
}

// Close closes the connection.
func (s *Server) Close(ctx context.Context) error { return s.conn.Close(ctx) }

// FormatName returns the name of the role and the database of the appliance or a service.
func (s *Server) FormatName(service string) string { return s.cfg.Prefix + "_" + service }

// FormatURL returns the URL of a service's database, with a password unless that is empty.
func (s *Server) FormatURL(service, password string, more url.Values) string {
	name, params := s.FormatName(service), maps.Clone(s.Params)
	maps.Copy(params, more)
	account := url.User(name)
	if password != "" {
		account = url.UserPassword(name, password)
	}
	return fmt.Sprintf("postgres://%s@%s/%s?%s", account, s.hosts, name, queryReplacer.Replace(params.Encode()))
}

// CreateDatabase creates a service's role and database unless they exist, and closes the database to
// other roles. password is the saved one; if it is empty, a new one is passed to save before it is used.
func (s *Server) CreateDatabase(ctx context.Context, service, password string, save func(password string) error) error {
	name := s.FormatName(service) // needs no quoting
	var hasRole, isSuperuser bool
	var owner string
	err := s.conn.QueryRow(ctx, `SELECT EXISTS (SELECT FROM pg_roles WHERE rolname = $1), current_setting('is_superuser')::bool,
		coalesce((SELECT pg_get_userbyid(datdba)::text FROM pg_database WHERE datname = $1), '')`, name).Scan(&hasRole, &isSuperuser, &owner)
	switch {
	case err != nil:
	case owner != "" && owner != name:
		err = fmt.Errorf("the database %s belongs to the role %s: choose another --prefix", name, owner)
	case password == "" && hasRole && !s.cfg.ResetPasswords:
		err = fmt.Errorf("the role %s exists, but its password is not saved here: add a node with `sotto setup join`, choose another --prefix, or pass --reset-passwords, which locks out the role's present users", name)
	case password == "":
		password = rand.Text()
		err = save(password)
	}
	if err != nil {
		return err
	}
	verifier, err := deriveVerifier(password)
	if err != nil {
		return err
	}
	for _, step := range []struct {
		needed    bool
		statement string
	}{
		{!hasRole, "CREATE ROLE " + name + " LOGIN PASSWORD '" + verifier + "'"},
		{hasRole && s.cfg.ResetPasswords, "ALTER ROLE " + name + " LOGIN PASSWORD '" + verifier + "'"},
		{owner == "" && !isSuperuser, "GRANT " + name + " TO CURRENT_USER"}, // only a member can make it an owner
		{owner == "", "CREATE DATABASE " + name + " OWNER " + name + " ENCODING 'UTF8' TEMPLATE template0"},
	} {
		if !step.needed {
			continue
		}
		if _, err := s.conn.Exec(ctx, step.statement); err != nil {
			return fmt.Errorf("create the role and the database %s, which needs CREATEROLE and CREATEDB: %w", name, err)
		}
	}
	// As the owner: for an administrator that does not inherit its privileges, REVOKE only warns.
	if err := executeOnceReplicated(ctx, s.FormatURL(service, password, nil), "REVOKE ALL ON DATABASE "+name+" FROM PUBLIC"); err != nil {
		return fmt.Errorf("%w; pg_hba.conf and any pooler must admit %s, and --reset-passwords sets its saved password again", err, name)
	}
	return s.grantSchema(ctx, service, password)
}

// executeOnceReplicated is Execute for a new role and database. A standby that has yet to replay them
// refuses the connection, and the next host is then not tried.
func executeOnceReplicated(ctx context.Context, database, statement string) error {
	for deadline := time.Now().Add(replayTimeout); ; {
		err := Execute(ctx, database, statement)
		if _, refused := errors.AsType[*pgconn.ConnectError](err); !refused || time.Now().After(deadline) || !run.Sleep(ctx, time.Second) {
			return err
		}
	}
}

// grantSchema lets a role create tables where the schema public belongs to the administrator instead
// of to the owner of the database.
func (s *Server) grantSchema(ctx context.Context, service, password string) error {
	const check = "BEGIN; CREATE TABLE setup_check (); ROLLBACK"
	name, database := s.FormatName(service), s.FormatURL(service, password, nil)
	if Execute(ctx, database, check) == nil {
		return nil
	}
	admin := s.conn.Config()
	admin.Database = name
	if err := errors.Join(executeAs(ctx, admin, "GRANT ALL ON SCHEMA public TO "+name), Execute(ctx, database, check)); err != nil {
		return fmt.Errorf("let %s create tables: %w", name, err)
	}
	return nil
}

// Execute runs a statement on a new connection to the primary.
func Execute(ctx context.Context, database, statement string) error {
	cfg, err := parseConnection(database)
	if err != nil {
		return err
	}
	return executeAs(ctx, cfg, statement)
}

func executeAs(ctx context.Context, cfg *pgx.ConnConfig, statement string) error {
	conn, err := pgx.ConnectConfig(ctx, cfg)
	if err != nil {
		return err
	}
	defer conn.Close(ctx)
	_, err = conn.Exec(ctx, statement)
	return err
}

// deriveVerifier returns the SCRAM-SHA-256 secret of a password (RFC 5803 §3), so that the password
// appears in no log of the server.
func deriveVerifier(password string) (string, error) {
	salt := []byte(rand.Text())
	salted, err := pbkdf2.Key(sha256.New, password, salt, scramIterations, sha256.Size)
	deriveKey := func(label string) []byte {
		mac := hmac.New(sha256.New, salted)
		mac.Write([]byte(label))
		return mac.Sum(nil)
	}
	stored, encode := sha256.Sum256(deriveKey("Client Key")), base64.StdEncoding.EncodeToString
	return fmt.Sprintf("SCRAM-SHA-256$%d:%s$%s:%s", scramIterations, encode(salt), encode(stored[:]), encode(deriveKey("Server Key"))), err
}

// CheckCapacity prints a warning if three nodes with so many databases can exceed max_connections.
func (s *Server) CheckCapacity(ctx context.Context, databases int, out io.Writer) error {
	var limit int
	err := s.conn.QueryRow(ctx, `SELECT current_setting('max_connections')::int`).Scan(&limit)
	if found, remedy := redundancy.CheckConnections(limit, 3, databases); err == nil && found != "" {
		fmt.Fprintf(out, "Warning: %s: %s.\n", found, remedy)
	}
	return err
}
