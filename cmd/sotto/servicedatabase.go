package main

import (
	"fmt"
	"strings"

	"github.com/alecthomas/kong"

	"github.com/sotto-edge/sotto/control/config"
)

// databaseFileFlag keeps a database password out of the process list.
type databaseFileFlag struct {
	DatabaseFile string `help:"File with the value of --database, for a connection string that contains a password." placeholder:"FILE"`
}

// resolveServiceDatabase sets the --database flag of a kms or identity command that omits it: from
// --database-file, or else from the variables of the key kms.database or identity.database.
func resolveServiceDatabase(command *kong.Context, getenv func(string) string) error {
	service, _, _ := strings.Cut(command.Command(), " ")
	var database *kong.Flag
	var file string
	for _, flag := range command.Flags() {
		switch flag.Name {
		case "database":
			database = flag
		case "database-file":
			file = flag.Target.String()
		}
	}
	if database == nil || service != "kms" && service != "identity" {
		return nil
	}
	source, value := "--database", database.Target.String()
	fileSource := "--database-file"
	if value == "" && file == "" {
		source = "SOTTO_" + strings.ToUpper(service) + "_DATABASE"
		fileSource = source + "_FILE"
		value, file = strings.TrimSpace(getenv(source)), getenv(fileSource)
	}
	if file != "" {
		if value != "" {
			return fmt.Errorf("%s and %s are both set; remove one", source, fileSource)
		}
		var err error
		if value, err = config.ReadSecret(file); err != nil {
			return fmt.Errorf("%s: %w", fileSource, err)
		}
	}
	database.Target.SetString(value)
	return nil
}
