// Package installation connects a benchmark to the appliance or cluster that it loads.
//
// Call Open, then CreateRoom and Join. With a URL, only the public API and the named metrics
// endpoints are used. Without one, a private appliance is started and nothing else is contacted.
// Close makes every session leave, also after an interruption.
package installation

import (
	"errors"
	"fmt"
	"net/url"

	"github.com/sotto-edge/sotto/bench/internal/runner"
)

// Options are the flags that select the installation and the form of the result.
type Options struct {
	URL       string `placeholder:"URL" help:"Public URL of the appliance or cluster to load (default: start a private appliance)."`
	Token     string `type:"path" placeholder:"FILE" help:"With --url: file with an opener token, an API key or the owner token."`
	CA        string `name:"ca" type:"path" placeholder:"FILE" help:"With --url: certificates (PEM) to trust instead of the system's."`
	Metrics   string `placeholder:"URL,..." help:"With --url: the admin listener of each node, for CPU, memory and overload."`
	MetricsCA string `name:"metrics-ca" type:"path" placeholder:"FILE" help:"Certificates (PEM) to trust for --metrics, such as each node's admin/cert.pem."`
	Cores     int    `default:"-1" placeholder:"N" help:"Pin the private appliance to N cores and the load generator to the others; 0 pins nothing (default: 1 on a machine with several)."`

	runner.Flags
}

// CheckFlags reports flags that are malformed or do not go together.
func CheckFlags(o Options) error {
	switch {
	case o.URL == "" && o.Token+o.CA+o.Metrics+o.MetricsCA != "":
		return errors.New("--token, --ca, --metrics and --metrics-ca need --url")
	case o.URL == "":
		return nil
	case o.Cores > 0:
		return errors.New("--cores applies to the private appliance, and cannot be combined with --url")
	}
	_, err := parseOrigin("--url", o.URL)
	return err
}

// parseOrigin returns a URL without its path.
func parseOrigin(flag, text string) (string, error) {
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "https" || u.Hostname() == "" {
		return "", fmt.Errorf("%s: %q is not an https URL", flag, text)
	}
	return "https://" + u.Host, nil
}
