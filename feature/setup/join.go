package setup

import (
	"context"
	"fmt"
	"io"

	"github.com/sotto-edge/sotto/internal/system/systemd"
)

// PrepareJoiningNode creates the storage keys of a node that runs under the package's units, so that
// it writes the secrets of a cluster only encrypted. It only warns if systemd credentials do not work.
func PrepareJoiningNode(ctx context.Context, node Node, out io.Writer) error {
	if !systemd.Manages(node.ConfigFile) {
		return nil
	}
	if err := systemd.Prepare(ctx); err != nil {
		return err
	}
	secrets := node.describeSecrets(nil) // ProtectJoinedNode adds the recovery copies
	err := secrets.CreateKeys(ctx)
	if err != nil && ctx.Err() == nil && !secrets.HasCredentials() {
		fmt.Fprintf(out, "warning: the cluster's keys are written to plain files, because systemd credentials do not work here: %v\n", err)
		return nil
	}
	return err
}

// ProtectJoinedNode protects the keys that a new member of a cluster has received, if it runs under the
// package's units. It only warns of a failure, because the node has joined. It calls describe once the
// services' directories are in their final place.
func ProtectJoinedNode(ctx context.Context, configFile string, describe func() (Node, error), out io.Writer) {
	if !systemd.Manages(configFile) {
		return
	}
	var node Node
	err := systemd.Prepare(ctx)
	if err == nil {
		node, err = describe()
	}
	if err == nil {
		err = ManageSealKey(ctx, "protect", "", node, out)
	}
	if err != nil {
		fmt.Fprintf(out, "warning: this node may have keys in plain files, because `sotto setup seal-key protect` failed: %v\n", err)
	}
}
