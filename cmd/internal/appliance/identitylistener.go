package appliance

import "github.com/sotto-edge/sotto/control/config"

// listIdentityListenerFlags returns the flags that give the child identity service its own HTTPS listener.
func listIdentityListenerFlags(cfg config.Config) []string {
	i := cfg.Identity
	if i.Listen == "" {
		return nil
	}
	flags := []string{"--listen=" + i.Listen, "--listen-self-signed"}
	if i.CertFile != "" {
		flags = []string{"--listen=" + i.Listen, "--listen-cert=" + i.CertFile, "--listen-key=" + i.KeyFile}
	}
	if i.URL != "" {
		flags = append(flags, "--url="+i.URL, "--appliance-url="+cfg.Server.URL)
	}
	return flags
}
