// Package loadtest holds the flags that the capacity and signaling commands of package bench share.
package loadtest

// Flags select the installation to load and the form of the result.
type Flags struct {
	URL       string `placeholder:"URL" help:"Public URL of the appliance or cluster to load (default: start a private appliance)."`
	Token     string `type:"path" placeholder:"FILE" help:"With --url: file with an opener token, an API key or the owner token."`
	CA        string `name:"ca" type:"path" placeholder:"FILE" help:"With --url: certificates (PEM) to trust instead of the system's."`
	Metrics   string `placeholder:"URL,..." help:"With --url: the admin listener of each node, for CPU, memory and overload."`
	MetricsCA string `name:"metrics-ca" type:"path" placeholder:"FILE" help:"Certificates (PEM) to trust for --metrics, such as each node's admin/cert.pem."`
	Cores     int    `default:"-1" placeholder:"N" help:"Pin the private appliance to N cores and the load generator to the others; 0 pins nothing (default: 1 on a machine with several)."`

	JSON   bool   `help:"Print one JSON object instead of the table."`
	Report string `placeholder:"F.html" help:"Write an HTML report with charts to this file."`
	Server string `hidden:"" help:"Server binary to measure (default: this one)." type:"path"`
}
