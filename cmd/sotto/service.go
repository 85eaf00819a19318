package main

import (
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

// endpointFlags are common to the KMS and the identity service. They convert to service.Endpoint.
type endpointFlags struct {
	Cert            string `help:"Certificate (PEM) for the domain, which clients must trust (default: self-signed)." placeholder:"FILE"`
	Key             string `help:"Private key (PEM) of the certificate." placeholder:"FILE"`
	Relay           string `help:"Appliance to connect to, such as wss://meet.example.org. Clients are relayed through it, so this machine needs no open port. For a cluster, give a name that has the addresses of all nodes, or one URL for each node, separated by commas." placeholder:"URL"`
	RelayRoots      string `name:"relay-roots" type:"existingfile" help:"CA certificates (PEM) trusted for the appliance (default: the system's)." placeholder:"FILE"`
	RelayServerName string `help:"Name that the certificate of the appliance must have (default: the host of --relay)." placeholder:"NAME"`
	RelayTokenFile  string `name:"relay-token-file" type:"existingfile" help:"File with the token that authenticates this service to the appliance. The token grants no access to keys or accounts." placeholder:"FILE"`
}

// serviceDir returns dir, or if it is empty the directory of the named service within the
// appliance's default data directory.
func serviceDir(env environment, dir, name string) (string, error) {
	if dir != "" {
		return dir, nil
	}
	_, data, err := location{}.Load(env)
	return datadir.OfService(data, name), err
}
