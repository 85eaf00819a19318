package provision

import (
	"fmt"
	"maps"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/control/settings"
	"github.com/sotto-edge/sotto/internal/format/tomledit"
)

var (
	// nodeKeys describe one node, and are not copied, except for STUN servers.
	nodeKeys = []string{
		"cluster.name", "cluster.advertise", "cluster.zone", "cluster.witness_only",
		"media.public_addresses", "turn.relay_addresses", "sip.name", "sip.public_address",
	}
	// defaultKeys are copied unless the joining node sets them.
	defaultKeys = []string{
		"cluster.region", "media.max_sessions", "media.shards",
		"server.data_dir", "server.admin_url", "server.admin_cert_file", "server.admin_key_file",
	}
)

// bindsMachineAddress reports whether a key is a listen address that only one machine has.
func bindsMachineAddress(key string, value any) bool {
	if list, ok := value.([]any); ok {
		return slices.ContainsFunc(list, func(item any) bool { return bindsMachineAddress(key, item) })
	}
	if addr, err := netip.ParseAddr(fmt.Sprint(value)); err == nil && key == "media.bind_address" {
		return !addr.IsUnspecified() && !addr.IsLoopback()
	}
	listen, err := netip.ParseAddrPort(fmt.Sprint(value))
	return strings.HasSuffix(key, "listen") && err == nil && !listen.Addr().IsUnspecified() && !listen.Addr().IsLoopback()
}

// mergeSettings turns the inviting node's configuration into that of this node. It returns the keys
// that only the inviting node sets.
func mergeSettings(shared, own *tomledit.Document, overrides map[string]string, via route) (unset []string, _ error) {
	values := map[string]any{}
	for key, value := range own.All() {
		if slices.Contains(nodeKeys, key) || slices.Contains(defaultKeys, key) || bindsMachineAddress(key, value) {
			values[key] = value
		}
	}
	for key, value := range overrides {
		values[key] = settings.ParseOverride(key, value)
	}
	for key, value := range shared.All() {
		switch {
		case values[key] != nil:
		case bindsMachineAddress(key, value):
			if values[key] = via.translateAddress(value); values[key] == nil {
				return nil, fmt.Errorf("%s is an address of the inviting node (%v): pass this node's with --set %[1]s=VALUE", key, value)
			}
		case key == "media.public_addresses" && len(selectSTUNServers(value)) > 0:
			values[key] = selectSTUNServers(value)
		case slices.Contains(nodeKeys, key):
			values[key], unset = nil, append(unset, key)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		if err := shared.Set(key, values[key]); err != nil {
			return nil, err
		}
	}
	return unset, nil
}

// listFiles returns the files that a configuration names, directly or in the URL of a database. read
// returns the content of a file that holds such a URL.
func listFiles(doc *tomledit.Document, read func(path string) []byte) (paths []string) {
	var visit func(key string, value any)
	visit = func(key string, value any) {
		switch value := value.(type) {
		case []any:
			for _, item := range value {
				visit(key, item)
			}
		case map[string]any:
			for name, item := range value {
				visit(key+"."+name, item)
			}
		case string:
			if key, isFile := strings.CutSuffix(key, "_file"); isFile && value != "" {
				paths = append(paths, filepath.Clean(value))
				visit(key, strings.TrimSpace(string(read(filepath.Clean(value)))))
			} else if strings.HasSuffix(key, ".database") {
				_, params, _ := splitURL(value) // validation reports a bad one
				for _, name := range []string{"passfile", "sslrootcert", "sslcert", "sslkey"} {
					if path := params.Get(name); path != "" && path != "system" {
						paths = append(paths, filepath.Clean(path))
					}
				}
			}
		}
	}
	for key, value := range doc.All() {
		visit(key, value)
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}
