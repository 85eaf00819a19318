package provision

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/dirlock"
	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/control/edition"
	"github.com/sotto-edge/sotto/control/settings"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/feature/cluster/join"
	"github.com/sotto-edge/sotto/feature/cluster/pki"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// startTimeout limits the wait for services that have yet to create their keys.
const startTimeout = 30 * time.Second

// Invitation is everything that a new node needs. It holds the secrets of all trust domains.
type Invitation struct {
	Format  string            `json:"format"`
	Token   string            `json:"token"`
	Config  file              `json:"config"`
	Files   []file            `json:"files"`   // those that Config names
	Bundles map[string]string `json:"bundles"` // of the KMS and the identity service, by service
	// Keys has the files of supervisor.Descriptor.JoinFiles, by service and name.
	Keys map[string]map[string][]byte `json:"keys"`
	// Settings are those of the console, which say what services the new node will run.
	Settings settings.Values `json:"settings,omitempty"`
	// Edition is the program of the inviting node.
	Edition edition.Edition `json:"edition,omitempty"`
	// Machine is nil unless `sotto setup cluster` has made the cluster.
	Machine *machineSetup `json:"machine,omitempty"`
}

// ReadInvitation parses the output of `sotto setup invite`. The error never quotes the input.
func ReadInvitation(r io.Reader) (in Invitation, _ error) {
	err := join.DecodeInvitation(r, join.Appliances, &in, func() bool { return in.Config.Mode != 0 })
	if err != nil {
		return in, err
	}
	_, err = join.ParseToken(in.Token)
	return in, err
}

// Invite returns an invitation of a running member. The caller adds the Token and the Bundles.
func (n Node) Invite(ctx context.Context, l Layout) (in Invitation, err error) {
	clearPostgresEnvironment()
	if _, running := dirlock.ReadInstance(l.DataDir); !running || !pki.Exists(datadir.Cluster(l.DataDir)) || l.Config.Cluster.WitnessOnly {
		return in, errors.New("only a running member that serves meetings can invite: on the first node, run `sotto setup cluster`")
	}
	for _, db := range l.listDatabases() {
		if db.url == "" {
			return in, fmt.Errorf("%s does not set %s: run `sotto setup cluster`", n.ConfigFile, db.key)
		}
	}
	n.awaitServices(ctx, l)
	doc, err := n.readDocument()
	if err != nil {
		return in, err
	}
	in = Invitation{Format: join.Appliances.InvitationFormat(), Edition: n.Edition, Bundles: map[string]string{}, Keys: map[string]map[string][]byte{}}
	if in.Machine, err = describeMachine(ctx, l); err != nil {
		return in, err
	}
	stored, _ := settings.Read(l.DataDir) // Load has ignored it too
	in.Settings = stored.Values
	if in.Config, err = l.readFile(n.ConfigFile); err != nil {
		return in, err
	}
	if domain := l.Config.KMS.Domain; doc.Get("kms.domain") == nil && doc.Get("identity.domain") != nil {
		if err := doc.Set("kms.domain", domain); err != nil { // its default depends on this node's data
			return in, err
		}
		in.Config.Content = doc.Bytes()
	}
	for _, path := range listFiles(doc, func(path string) []byte {
		f, _ := l.readFile(path) // reported below
		return f.Content
	}) {
		if !filepath.IsAbs(path) {
			return in, fmt.Errorf("%s names the file %s: write its absolute path", n.ConfigFile, path)
		}
		f, err := l.readFile(path)
		if err != nil {
			return in, fmt.Errorf("copy a file that %s names: %w", n.ConfigFile, err)
		}
		in.Files = append(in.Files, f)
	}
	for _, d := range l.Services.Enabled() {
		if in.Keys[d.Name], err = l.readKeys(d); err != nil {
			return in, err
		}
	}
	return in, nil
}

// awaitServices only warns about a service that does not become ready, such as a sealed KMS.
func (n Node) awaitServices(ctx context.Context, l Layout) {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	for {
		waiting := slices.DeleteFunc(l.Services.Examine(l.DataDir), func(s doctor.Service) bool { return s.Why == nil })
		if len(waiting) == 0 || !run.Sleep(ctx, 200*time.Millisecond) {
			for _, s := range waiting {
				fmt.Fprintf(n.Out, "Warning: %s is not ready on the inviting node: %v\n", s.Name, s.Why)
			}
			return
		}
	}
}

func (l Layout) readKeys(d supervisor.Descriptor) (map[string][]byte, error) {
	keys := map[string][]byte{}
	for _, pattern := range d.JoinFiles {
		paths, err := filepath.Glob(filepath.Join(d.Dirs[0], pattern))
		if err != nil {
			return nil, err
		}
		for _, path := range paths {
			f, err := l.readFile(path)
			if err != nil {
				return nil, err
			}
			keys[filepath.Base(path)] = f.Content
		}
	}
	return keys, nil
}
