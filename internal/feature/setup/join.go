package setup

import (
	"context"
	"fmt"
	"io"

	"github.com/sotto-edge/sotto/internal/system/systemd"
)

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
