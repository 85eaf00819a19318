package kube

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"regexp"

	"github.com/sotto-edge/sotto/feature/cluster/provision"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

const databaseRootsFile = "database-ca.crt"

var generatedPassword = regexp.MustCompile(`^postgres://\w+:(\w+)@`)

// PrepareDatabases creates the role and the database of each component, and adds the file database
// to its Secret in dir. It leaves a file that names another database.
func PrepareDatabases(ctx context.Context, s *provision.Server, dir string, components []string, out io.Writer) error {
	if _, err := os.Stat(dir); err != nil {
		return fmt.Errorf("%w: run `sotto kube secrets` first", err)
	}
	for _, component := range components {
		if err := prepareDatabase(ctx, s, filepath.Join(dir, component), component, out); err != nil {
			return err
		}
	}
	return s.CheckCapacity(ctx, len(components), out)
}

func prepareDatabase(ctx context.Context, s *provision.Server, dir, component string, out io.Writer) error {
	file, roots, params, password := filepath.Join(dir, "database"), s.Params.Get("sslrootcert"), url.Values{}, ""
	if filepath.IsAbs(roots) {
		params.Set("sslrootcert", "/run/secret/"+databaseRootsFile)
	}
	saved, err := os.ReadFile(file)
	if m := generatedPassword.FindSubmatch(saved); m != nil {
		password = string(m[1])
	}
	switch {
	case errors.Is(err, fs.ErrNotExist):
	case err != nil:
		return err
	case string(saved) != s.FormatURL(component, password, params):
		fmt.Fprintf(out, "%s has another URL, and stays unchanged.\n", file)
		return nil
	}
	err = s.CreateDatabase(ctx, component, password, func(password string) error {
		return putPrivate(file, []byte(s.FormatURL(component, password, params)))
	})
	if err == nil && filepath.IsAbs(roots) {
		err = CopySecret(roots, filepath.Join(dir, databaseRootsFile))
	}
	if err == nil && component == "sip" {
		_, err = token.LoadLine(filepath.Join(dir, datadir.SIPSecretKey), func() string { return rand.Text() + rand.Text() })
	}
	if err == nil {
		fmt.Fprintf(out, "The database %s is ready, and %s has its URL.\n", s.FormatName(component), file)
	}
	return err
}
