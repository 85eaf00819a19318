package operations

import (
	"cmp"
	"net"

	"github.com/sotto-edge/sotto/control/config"
)

// locateConsole returns the target of the account page's link to the console. Without a name for the
// admin listener, it is the address that an SSH tunnel has.
func locateConsole(cfg config.Config) string {
	if cfg.Console.Public {
		return "/console/"
	}
	_, port, _ := net.SplitHostPort(cfg.Server.AdminListen) // it has been validated
	return cmp.Or(cfg.Server.AdminURL, "https://localhost:"+port) + "/console/"
}
