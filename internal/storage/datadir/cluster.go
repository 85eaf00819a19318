package datadir

import "path/filepath"

// Cluster returns the directory with a member's certificates, roster and join tokens.
func Cluster(data string) string { return filepath.Join(data, "cluster") }

// RelayCluster is like Cluster, for a relay that runs alone.
func RelayCluster(data string) string { return filepath.Join(data, "relay-cluster") }
