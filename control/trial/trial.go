// Package trial keeps a copy that `sotto restore --trial` has made from affecting the original or anyone else.
//
// A restore calls [WriteConfig], every command [CheckConfig], and the server [Serve].
//
// Guarantees:
//   - The copy runs only in a network namespace that has nothing but a loopback interface. The kernel therefore
//     stops every protocol, including those of later features and of helper programs.
//   - Only listed configuration keys can differ from their defaults, and none of them names a database, a
//     socket or another directory.
//   - It accepts connections only from its own machine.
package trial

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"

	"github.com/pelletier/go-toml/v2"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
)

const (
	header = "# This line makes the directory a trial copy. Change nothing but the ports.\n"
	// loopbackName marks the namespace, for processes that inherit no environment.
	loopbackName = "sotto-trial"
)

// LocateConfig returns the configuration file of a trial copy, which also marks its data directory.
func LocateConfig(dir string) string { return filepath.Join(dir, "trial.toml") }

// IsCopy reports whether a data directory is that of a trial copy.
func IsCopy(dir string) bool {
	text, _ := atomicfile.Read(LocateConfig(dir), 1<<20) // whoever can enter the directory can read it
	return strings.Contains(string(text), strings.TrimSpace(header))
}

// NeedsConfinement reports whether dir is a trial copy and this process is outside its namespace.
func NeedsConfinement(dir string) bool {
	if !IsCopy(dir) {
		return false
	}
	all, err := net.Interfaces()
	return err != nil || !slices.ContainsFunc(all, func(i net.Interface) bool { return i.Name == loopbackName })
}

// selectInherited returns the keys that the copy needs to show the data as the original does.
func selectInherited(c config.Config) map[string]any {
	return map[string]any{
		"kms.domain": c.KMS.Domain, "kms.sealed": c.KMS.Sealed, "identity.domain": c.Identity.Domain,
		"messaging.enabled": c.Messaging.Enabled, "messaging.content_services": c.Messaging.ContentServices,
		"recording.enabled": c.Recording.Enabled, "recording.connector": c.Recording.Connector,
		"recording.keep_days": c.Recording.KeepDays, "recording.max_bytes": c.Recording.MaxBytes,
		"activity.keep_days": c.Activity.KeepDays, "history.keep_days": c.History.KeepDays,
		"encryption.default": c.Encryption.Default, "encryption.guard": c.Encryption.Guard,
	}
}

// listOwn returns the keys that a copy has whatever the original's are.
func listOwn(dir string, port, adminPort int) map[string]any {
	return map[string]any{
		"server.data_dir": dir, "server.listen": fmt.Sprint("127.0.0.1:", port), "server.admin_listen": fmt.Sprint("127.0.0.1:", adminPort),
		"server.url": fmt.Sprint("https://localhost:", port), "media.port": port, "media.kernel_fan_out": false, "turn.enabled": false,
	}
}

// WriteConfig makes an existing directory a trial copy of an installation, whose report need not be valid.
func WriteConfig(dir string, original *config.Report) error {
	values := listConsoleDefaults()
	for key, value := range selectInherited(original.Config) {
		if delete(values, key); original.IsSet(key) {
			values[key] = value
		}
	}
	dropSeparateServices(values, original.Config)
	port := findFreePort(9443)
	maps.Copy(values, listOwn(dir, port, findFreePort(port+1)))
	return atomicfile.Put(LocateConfig(dir), encodeConfig(values), 0o644)
}

// listConsoleDefaults returns the keys that the file must set, to override what the console has stored.
func listConsoleDefaults() map[string]any {
	values := map[string]any{}
	for _, s := range (&config.Report{Config: config.Default()}).ListSettings() {
		values[s.Key] = s.Value
	}
	return values
}

func encodeConfig(values map[string]any) []byte {
	tables := map[string]map[string]any{}
	for key, value := range values {
		table, name, _ := strings.Cut(key, ".")
		if tables[table] == nil {
			tables[table] = map[string]any{}
		}
		tables[table][name] = value
	}
	text, _ := toml.Marshal(tables) // it has only the types of the configuration
	return append([]byte(header), text...)
}

// dropSeparateServices turns off the services that ran apart from the appliance, and so are not in its backups.
func dropSeparateServices(values map[string]any, c config.Config) {
	for key, address := range map[string]string{"kms.domain": c.KMS.RelayTokenFile + c.KMS.Socket, "identity.domain": c.Identity.RelayTokenFile + c.Identity.Folder} {
		if address != "" {
			values[key], values["recording.connector"], values["messaging.content_services"] = "", false, false
		}
	}
}

// findFreePort returns first if no port near it is free. The start then reports that.
func findFreePort(first int) int {
	for port := first; port < first+100; port++ {
		if l, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", port)); err == nil && l.Close() == nil {
			return port
		}
	}
	return first
}

// CheckConfig refuses a configuration that is not safe for the trial copy in dir, if it is one.
func CheckConfig(cfg config.Config, dir string) error {
	if !IsCopy(dir) {
		return nil
	}
	defaults, err := config.Load("", encodeConfig(listConsoleDefaults()))
	allowed := selectInherited(cfg)
	maps.Copy(allowed, listOwn(dir, 0, 0))
	changed := config.NeedsRestart(config.Default().Static, cfg.Static) // an unset list differs from an empty one
	refused := slices.DeleteFunc(config.NeedsRestart(defaults.Static, cfg.Static), func(key string) bool {
		return allowed[key] != nil || !slices.Contains(changed, key)
	})
	if len(refused) > 0 {
		err = errors.New("cannot have " + strings.Join(refused, ", "))
	} else if !isLoopbackPort(cfg.Server.Listen) || !isLoopbackPort(cfg.Server.AdminListen) {
		err = errors.New("needs addresses such as 127.0.0.1:9443 in server.listen and server.admin_listen")
	}
	if err != nil {
		return fmt.Errorf("%s is a trial copy, which %w: use --config %s, without such keys or variables", dir, err, LocateConfig(dir))
	}
	return nil
}

func isLoopbackPort(address string) bool {
	parsed, err := netip.ParseAddrPort(address)
	return err == nil && parsed.Addr().IsLoopback() && parsed.Port() != 0
}
