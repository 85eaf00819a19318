package kube

import (
	"crypto/sha256"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"time"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/internal/format/tomledit"
	"github.com/sotto-edge/sotto/internal/net/egress"
)

const (
	zoneLabel     = "topology.kubernetes.io/zone"
	maxZoneLength = 32 // of cluster.zone; a label may have 63 characters
	maxNodeBytes  = 4 << 20
	apiTimeout    = 10 * time.Second
)

// Node describes the machine of a pod.
type Node struct {
	Zone        string
	ExternalIPs []string
}

// FetchNode asks the API server at an address for a Kubernetes node. The directory
// credentials has a service account's token and ca.crt.
func FetchNode(address, credentials, node string) (Node, error) {
	roots, err := certfile.LoadPool(filepath.Join(credentials, "ca.crt"))
	if err != nil {
		return Node{}, err
	}
	bearer, err := config.ReadSecret(filepath.Join(credentials, "token"))
	if err != nil {
		return Node{}, err
	}
	request, err := http.NewRequest(http.MethodGet, "https://"+address+"/api/v1/nodes/"+url.PathEscape(node), nil)
	if err != nil {
		return Node{}, err
	}
	request.Header.Set("Authorization", "Bearer "+bearer)
	client := http.Client{Transport: egress.NewDirectTransport(&tls.Config{RootCAs: roots}), Timeout: apiTimeout}
	response, err := client.Do(request)
	if err != nil {
		return Node{}, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return Node{}, fmt.Errorf("get the Kubernetes node %s: %s", node, response.Status)
	}
	var object struct {
		Metadata struct{ Labels map[string]string }
		Status   struct {
			Addresses []struct{ Type, Address string }
		}
	}
	err = json.NewDecoder(io.LimitReader(response.Body, maxNodeBytes)).Decode(&object)
	found := Node{Zone: object.Metadata.Labels[zoneLabel]}
	for _, a := range object.Status.Addresses {
		if a.Type == "ExternalIP" {
			found.ExternalIPs = append(found.ExternalIPs, a.Address)
		}
	}
	return found, err
}

// WriteConfig copies a configuration file, and sets cluster.zone and media.public_addresses unless the
// file does.
func WriteConfig(from, to, zone string, public ...string) error {
	text, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	doc, err := tomledit.Parse(text)
	if err != nil {
		return fmt.Errorf("%s: %w", from, err)
	}
	if len(zone) > maxZoneLength {
		zone = fmt.Sprintf("%.23s-%.4x", zone, sha256.Sum256([]byte(zone)))
	}
	if doc.Get("cluster.zone") == nil {
		if err := doc.Set("cluster.zone", zone); err != nil {
			return err
		}
	}
	if len(public) > 0 && doc.Get("media.public_addresses") == nil {
		if err := doc.Set("media.public_addresses", public); err != nil {
			return err
		}
	}
	return putPrivate(to, doc.Bytes())
}
