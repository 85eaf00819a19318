// Package attach passes the settings and the certificates of a child SIP gateway from the appliance
// ([Parent]) to the gateway ([Receiver]), over datadir.SIPAttachSocket. The gateway's user can read
// none of the appliance's files, and secrets must not appear in a command line.
package attach

import "github.com/sotto-edge/sotto/control/config"

// Site is what a gateway needs of the section [cluster].
type Site struct {
	Region        string
	AutonomyHours int
}

// DescribeSite returns the zero value unless the site is autonomous.
func DescribeSite(c config.Cluster) Site {
	if c.AutonomyHours == 0 {
		return Site{}
	}
	return Site{c.Region, c.AutonomyHours}
}

// attachment is what the appliance sends, as a stream of JSON values: on connecting, and whenever a
// certificate changes.
type attachment struct {
	Settings config.SIP // with ServerURL and ServerToken set
	// PublicAddresses is media.public_addresses, the default of sip.public_address.
	PublicAddresses []string
	Site            Site
	// ServerAddr is the local address of the HTTPS port, which ServerURL may not resolve to.
	ServerAddr string
	// ServerCertificate is the DER certificate that the HTTPS port presents for ServerURL.
	ServerCertificate []byte
	// KeyPair is the PEM chain and private key for SIP over TLS; empty if that is disabled.
	KeyPair []byte
	// Restarting announces that the gateway is about to be stopped and started again, so that it must
	// not hang up its calls. The gateway confirms it with one byte.
	Restarting bool
}
