package provision

import (
	"fmt"
	"maps"
	"net/netip"
	"reflect"
	"slices"

	"github.com/sotto-edge/sotto/internal/format/tomledit"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
)

// IsNodeKey reports whether a key describes one node, and so must not be copied to another.
func IsNodeKey(key string) bool { return slices.Contains(nodeKeys, key) }

// KeepOwnSettings gives the configuration from a cluster's backup the settings that describe this machine.
func KeepOwnSettings(saved, own *tomledit.Document) error {
	keys := slices.Clone(nodeKeys)
	for _, doc := range []*tomledit.Document{saved, own} {
		for key, value := range doc.All() {
			if bindsMachineAddress(key, value) || doc == own && slices.Contains(defaultKeys, key) {
				keys = append(keys, key)
			}
		}
	}
	for _, key := range keys {
		if err := saved.Set(key, own.Get(key)); err != nil {
			return err
		}
	}
	return nil
}

// HasClusterAddress reports whether a configuration gives its node one of the local addresses.
func HasClusterAddress(doc *tomledit.Document, local []netip.Prefix) bool {
	return isLocalAddress(doc.Get("cluster.advertise"), local) || isLocalAddress(doc.Get("cluster.listen"), local)
}

// RemoveNodeSettings prepares the configuration from a cluster's backup for a new machine, which inherits a
// node's name but not its addresses. It returns the assignments that it has removed, and those that bind
// another machine's address. The latter stay, because their defaults may listen on a public interface.
func RemoveNodeSettings(saved *tomledit.Document, local []netip.Prefix) (removed, unbindable []string, _ error) {
	values := maps.Collect(saved.All())
	for _, key := range slices.Sorted(maps.Keys(values)) {
		var kept any
		if key == "media.public_addresses" && len(selectSTUNServers(values[key])) > 0 {
			kept = selectSTUNServers(values[key])
		}
		switch value := values[key]; {
		case key == "cluster.name", reflect.DeepEqual(kept, value), isLocalAddress(value, local):
		case IsNodeKey(key):
			if err := saved.Set(key, kept); err != nil {
				return nil, nil, err
			}
			removed = append(removed, fmt.Sprintf("%s = %v", key, value))
		case bindsMachineAddress(key, value):
			unbindable = append(unbindable, fmt.Sprintf("%s = %v", key, value))
		}
	}
	return removed, unbindable, nil
}

// isLocalAddress reports whether a value is a local address, with or without a port, or a list of them.
func isLocalAddress(value any, local []netip.Prefix) bool {
	if list, ok := value.([]any); ok {
		return !slices.ContainsFunc(list, func(item any) bool { return !isLocalAddress(item, local) })
	}
	host, _ := hostaddr.SplitEntry(fmt.Sprint(value))
	addr, err := netip.ParseAddr(host)
	return err == nil && hostaddr.Contains(local, addr)
}
