package appliance

import "github.com/sotto-edge/sotto/internal/system/capability"

// startExclusive drops the capabilities first. That needs every thread, and a backup can block one on a share.
func (a *Appliance) startExclusive() {
	a.dropCapabilities()
	close(a.release)
}

// dropCapabilities keeps what a started appliance needs. Any port or service may be configured later,
// and both an upgrade in place and a restart within the process load the eBPF programs again.
func (a *Appliance) dropCapabilities() {
	const always = capability.Files | capability.LowPorts
	const serving = capability.Network | capability.Users | capability.LockedMemory | capability.Updates
	load, use := capability.SelectForEBPF()
	if a.Settings.Cluster.WitnessOnly { // after a restart as a full node, its services must not run as root
		capability.Limit(always, capability.Users, a.Log)
	} else {
		capability.Limit(always|serving|use, load, a.Log)
	}
}
