package httpapi

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"
)

// DescribeChange lists the members in which two documents differ, for an audit record, as in
// `signUp: "open" → "invitation"`. The documents must be JSON objects without secrets.
func DescribeChange[T any](before, after T) string {
	was, now := splitMembers(before), splitMembers(after)
	all := map[string]json.RawMessage{}
	maps.Copy(all, was)
	maps.Copy(all, now)
	var changes []string
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if !bytes.Equal(was[name], now[name]) {
			changes = append(changes, name+": "+cmp.Or(string(was[name]), "default")+" → "+cmp.Or(string(now[name]), "default"))
		}
	}
	return cmp.Or(strings.Join(changes, ", "), "unchanged")
}

func splitMembers(document any) (members map[string]json.RawMessage) {
	text, _ := json.Marshal(document) // it is the body of a response
	_ = json.Unmarshal(text, &members)
	return members
}
