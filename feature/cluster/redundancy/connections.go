package redundancy

import (
	"fmt"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/feature/cluster/node"
)

// The most connections that one node opens to the appliance's database, and to that of a service.
const coreConnections, serviceConnections = 26, 12

// CountDatabases returns the number of a node's databases on the server of store.database.
func CountDatabases(cfg config.Config) int {
	count := 1
	for _, url := range []string{cfg.KMS.Database, cfg.Identity.Database, cfg.SIP.Database} {
		if url != "" && parseHosts(url) == parseHosts(cfg.Store.Database) {
			count++
		}
	}
	return count
}

// CheckConnections returns a finding and its remedy if nodes with so many databases each can exceed
// PostgreSQL's max_connections, and otherwise empty strings.
func CheckConnections(limit, nodes, databases int) (found, remedy string) {
	needed := nodes * (coreConnections + (databases-1)*serviceConnections)
	if needed <= limit {
		return "", ""
	}
	return fmt.Sprintf("max_connections is %d, and %d busy nodes can open %d connections", limit, nodes, needed),
		"raise it or use PgBouncer; otherwise requests fail under load and after an outage"
}

// countServingNodes counts the members other than witnesses, including those that are down.
func countServingNodes(nodes []node.Info) (count int) {
	for _, n := range nodes {
		if !n.WitnessOnly {
			count++
		}
	}
	return count
}
