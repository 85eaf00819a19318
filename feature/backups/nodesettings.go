package backups

import (
	"fmt"
	"io"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/feature/cluster/provision"
	"github.com/sotto-edge/sotto/internal/format/tomledit"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

const foreignAddressesNote = "note: the configuration is that of one node of a cluster: check its addresses, such as cluster.advertise and media.public_addresses"

// isOfCluster reports whether a member of a cluster has made the appliance's or the KMS's backup.
func (inv inventory) isOfCluster() bool {
	return inv.Node != "" || inv.Trust != nil && inv.Trust.Shared && slices.ContainsFunc(inv.Trust.Signers, func(s signer) bool { return s.Node != "" })
}

// machineSettings is what a machine has before a restore.
type machineSettings struct {
	document    *tomledit.Document // nil: it has no usable configuration
	environment string
	addresses   []netip.Prefix
}

func readMachineSettings(configFile string) (m machineSettings) {
	if text, err := os.ReadFile(configFile); err == nil && !systemd.IsPlaceholder(text) {
		if document, err := tomledit.Parse(text); err == nil {
			m.document = document
		}
	}
	environment, _ := os.ReadFile(locateEnvironment(configFile)) // it is optional
	m.environment = string(environment)
	m.addresses, _ = hostaddr.ListUsable() // without them, no address counts as this machine's
	return m
}

// adaptToMachine takes the settings of the node that backed up a cluster's configuration out of it.
func (c *configuration) adaptToMachine(m machineSettings, out io.Writer) error {
	saved, err := tomledit.Parse(c.Document.Content)
	var removed, unbindable []string
	switch {
	case err != nil: // Sotto reads files that it cannot edit
		fmt.Fprintln(out, foreignAddressesNote)
		return nil
	case m.document != nil:
		err = provision.KeepOwnSettings(saved, m.document)
	case provision.HasClusterAddress(saved, m.addresses):
		return nil // it is that node's machine
	default:
		removed, unbindable, err = provision.RemoveNodeSettings(saved, m.addresses)
	}
	if err != nil {
		return fmt.Errorf("adapt the configuration to this machine: %w", err)
	}
	c.Document.Content = saved.Bytes()
	if c.Environment != nil {
		shared, foreign := splitNodeVariables(string(c.Environment.Content))
		if _, own := splitNodeVariables(m.environment); !slices.Equal(foreign, own) {
			c.Environment.Content = []byte(strings.Join(append(shared, own...), "\n") + "\n")
			if m.document == nil {
				removed = append(removed, foreign...)
			}
		}
	}
	for _, setting := range removed {
		fmt.Fprintf(out, "warning: leaving out %q, which describes the machine that made the backup; set this machine's value if it needs one\n", setting)
	}
	for _, setting := range unbindable {
		fmt.Fprintf(out, "warning: %q is not an address of this machine; correct it, or Sotto cannot listen there\n", setting)
	}
	return nil
}

// replaceDataDir makes the configuration name the data directory of the restore, and moves the recordings'
// directory with it. It warns of other paths into the former one, whose files a restore does not write.
func (c *configuration) replaceDataDir(dir string, out io.Writer) error {
	saved, err := tomledit.Parse(c.Document.Content)
	if err != nil {
		return nil // the restore warns that the configuration does not name the directory
	}
	if dir, err = filepath.Abs(dir); err != nil {
		return err
	}
	configured, _ := saved.Get("server.data_dir").(string)
	former, _ := config.ResolveDataDir(configured, os.Getenv, os.Geteuid()) // empty without a home directory
	if former == dir {
		return nil
	}
	if err := saved.Set("server.data_dir", dir); err != nil {
		return err
	}
	for key, value := range saved.All() {
		path, _ := value.(string)
		rest, isInside := strings.CutPrefix(path, former+"/")
		switch {
		case !isInside || former == "" || key == "server.data_dir":
		case key == "recording.directory":
			if err := saved.Set(key, filepath.Join(dir, rest)); err != nil {
				return err
			}
		default:
			fmt.Fprintf(out, "warning: %s = %s is in the former data directory\n", key, path)
		}
	}
	c.Document.Content = saved.Bytes()
	return nil
}

// namesDataDir reports whether a server would use a directory without being given it on the command line.
func namesDataDir(configFile, dir string) bool {
	report, err := config.Read(configFile, os.Environ())
	if err != nil {
		return false
	}
	configured, _ := config.ResolveDataDir(report.Config.Server.DataDir, os.Getenv, os.Geteuid()) // empty after an error
	return configured == dir
}

// splitNodeVariables separates the lines of an environment file that describe one node from the others.
func splitNodeVariables(text string) (shared, node []string) {
	for line := range strings.Lines(text) {
		line = strings.TrimSuffix(line, "\n")
		variable, _, _ := strings.Cut(line, "=")
		name, ok := strings.CutPrefix(strings.TrimSpace(variable), "SOTTO_")
		if ok && provision.IsNodeKey(strings.Replace(strings.ToLower(name), "_", ".", 1)) {
			node = append(node, line)
		} else {
			shared = append(shared, line)
		}
	}
	return shared, node
}
