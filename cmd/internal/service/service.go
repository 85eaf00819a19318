// Package service lists the service processes of the appliance, and has the parts that they share.
//
// [Describe] returns one descriptor for each service. `sotto serve`, the systemd units, backups,
// health checks and `sotto doctor` know a service only through it. Each process starts with [Run].
//
// To add a service:
//   - write its descriptor, and list it in descriptors;
//   - add the command that the descriptor's arguments name, which calls Run with its main function
//     and starts the backups of its Data;
//   - add its user to deploy/systemd/sysusers.conf and its unit to sotto.service and
//     sotto-apply@.service; a test checks them.
package service

import "errors"

// Endpoint configures the certificate that identifies a service to clients, and the appliance
// through which remote clients reach it.
type Endpoint struct {
	Cert, Key       string // PEM files; empty: a self-signed certificate
	Relay           string // comma-separated URLs of the appliances to connect to; empty: none
	RelayRoots      string // PEM file of the CAs trusted for the appliance; empty: the system's
	RelayServerName string // in the certificate of the appliance; empty: the host of each URL
	RelayTokenFile  string // token that authenticates the service to the appliance
}

// Validate reports a missing option.
func (e Endpoint) Validate() error {
	switch {
	case (e.Cert == "") != (e.Key == ""):
		return errors.New("--cert and --key must be given together")
	case e.Relay != "" && e.RelayTokenFile == "":
		return errors.New("--relay requires --relay-token-file")
	}
	return nil
}
