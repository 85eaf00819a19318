package backups

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"path/filepath"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/control/destination"
	"github.com/sotto-edge/sotto/control/lineage"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/cluster/pki"
	"github.com/sotto-edge/sotto/internal/net/reversehttp"
	"github.com/sotto-edge/sotto/internal/net/unixsock"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

const (
	// applianceVariable gives a service the data directory of the appliance that writes its backups.
	applianceVariable = "SOTTO_SERVICE_BACKUP_APPLIANCE"
	// nodePrefix begins the name of the directory with one cluster node's backups of a service.
	nodePrefix = "node-"
)

// order asks a service to do what is due in a destination. Repeating it is harmless. It names no
// recipients, because the appliance must not be able to read the backup.
type order struct {
	turn
	To   string       `json:"to"`
	Pin  string       `json:"pin,omitempty"` // the service's part of the last complete set
	Line lineage.Line `json:"line,omitzero"`
	// CoreKey and Last are for the KMS's trust list. A unit believes only what concerns the appliance.
	CoreKey string                `json:"core_key,omitempty"`
	Last    map[string]signedPart `json:"last,omitempty"`
}

// turn has the values of regular.Config.Follow and Retain for one process and destination.
type turn struct {
	After  time.Time `json:"after,omitzero"`
	Retain time.Time `json:"retain,omitzero"`
}

// locateOrderSocket returns a short name, because the length of a socket's path is limited.
func locateOrderSocket(dataDir, service string) string {
	return filepath.Join(datadir.Published(dataDir, service), "bak.sock")
}

// sendOrder connects to a service, and serves it the order and its own backups until it disconnects.
func (d *writer) sendOrder(ctx context.Context, dataDir, service string, o order) error {
	conn, err := unixsock.Dial(ctx, locateOrderSocket(dataDir, service))
	if err == nil {
		reversehttp.Serve(ctx, reversehttp.Wrap(conn), d.newOrderHandler(service, o))
	}
	return err
}

func (d *writer) newOrderHandler(service string, o order) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/order" {
			_ = json.NewEncoder(w).Encode(o) // the service may have stopped
			return
		}
		switch err := d.serveFiles(w, r, service); {
		case errors.Is(err, fs.ErrPermission):
			http.Error(w, err.Error(), http.StatusForbidden)
		case err != nil:
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	}
}

func (d *writer) serveFiles(w http.ResponseWriter, r *http.Request, service string) error {
	ctx, dir, name := r.Context(), r.URL.Query().Get("dir"), r.URL.Query().Get("name")
	if own := service + "/" + nodePrefix + d.node; dir != service && dir != own && dir != own+"/database" && dir != service+"/"+auditDir {
		return fmt.Errorf("%q is not a directory of %s", dir, service)
	}
	isAuditFile := dir == service+"/"+auditDir && auditCopyName().MatchString(strings.TrimSuffix(name, digestSuffix))
	files, err := d.open(dir)
	switch parsed, _ := backup.ParseName(name); {
	case err != nil:
		return err
	case r.URL.Path == "/files":
		sizes, err := destination.ListSizes(ctx, files)
		if err != nil {
			return err
		}
		return json.NewEncoder(w).Encode(sizes)
	case (parsed.Of != service || parsed.String() != name) && (!isAuditFile || r.Method == http.MethodDelete):
		return fmt.Errorf("%q is not a backup of %s", name, service)
	case r.Method == http.MethodPut:
		return putStream(ctx, files, d.stateDir, name, r.Body)
	case r.Method == http.MethodDelete:
		return files.Remove(ctx, name)
	}
	file, err := files.Get(ctx, name)
	if err != nil {
		return err
	}
	defer file.Close()
	if sent, err := io.Copy(w, file); err == nil || sent == 0 {
		return err
	}
	panic(http.ErrAbortHandler)
}

// locateNodeName returns the world-readable file that tells the services the name of their node.
func locateNodeName(dataDir string) string {
	return filepath.Join(datadir.Published(dataDir, supervisor.Core), "backup-node")
}

// readPublishedNodeName returns "" for a file that is missing or invalid.
func readPublishedNodeName(dataDir string) string {
	name, err := atomicfile.Read(locateNodeName(dataDir), 255)
	if err != nil || checkNodeName(string(name)) != nil {
		return ""
	}
	return string(name)
}

func checkNodeName(name string) error {
	if name == "" {
		return nil
	}
	return pki.CheckName(node.ID(name))
}

// readNodeName returns the name of a cluster member, and otherwise "".
func readNodeName(dataDir string) string {
	identity, err := pki.Load(datadir.Cluster(dataDir))
	if err != nil {
		return ""
	}
	return string(identity.Name())
}
