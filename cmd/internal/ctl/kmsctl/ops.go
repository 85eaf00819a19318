package kmsctl

import (
	"errors"
	"fmt"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/apiclient"
	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/ops"
	"github.com/sotto-edge/sotto/kms/wire"
)

// Flags select a running KMS and the officer to act as.
type Flags struct {
	ctl.Location
	Ops         string `name:"ops-socket" help:"Operator socket of the KMS (default: <data>/kms/ops.sock)." placeholder:"PATH"`
	OfficerFile string `type:"existingfile" help:"File with an officer's credential or a recovery kit, or - for standard input, for operations that need approval. Revoking a service's access needs none." placeholder:"FILE"`
}

// Call sends a request to the KMS: a POST of in, or a GET if in is nil.
func (f Flags) Call(env Environment, path string, in, out any) error {
	client := apiclient.KMS{Socket: f.Ops, OfficerFile: f.OfficerFile}
	if client.Socket == "" {
		_, dir, err := env.Locate(f.Location)
		if err != nil {
			return err
		}
		if datadir.Detect(dir) != datadir.KindKMS {
			dir = datadir.KMS(dir)
		}
		client.Socket = datadir.KMSOpsSocket(dir)
	}
	return client.Call(path, in, out)
}

// empty is a request or response without fields.
type empty struct{}

type kmsState struct {
	Flags
	Resource *wire.URI `arg:"" optional:"" help:"Resource whose key metadata to show, such as kms://example.org/resources/…"`
}

// Run prints the state as JSON.
func (c kmsState) Run(env Environment) error {
	if c.Resource != nil {
		var m keyring.Metadata
		return errors.Join(c.Call(env, "look", ops.Deletion{Resource: *c.Resource}, &m), printJSON(env, m))
	}
	var s keyring.State
	if err := c.Call(env, "state", nil, &s); err != nil {
		return err
	}
	return printJSON(env, s)
}

type kmsRotate struct {
	Flags
	Level    string    `arg:"" enum:"root,organisation,resource" help:"Key to rotate: root (wraps the organization's key), organisation (the key-encryption key that wraps all content keys) or resource (the current key of one resource)."`
	Resource *wire.URI `arg:"" optional:"" help:"Resource URI; only with the level resource."`
	All      bool      `help:"With the level resource, rotate every resource instead of one."`
}

// Run rotates a key. An interrupted rotation of a master key resumes when the KMS next starts.
func (c kmsRotate) Run(env Environment) error {
	r := ops.Rotation{Level: c.Level}
	if (c.Resource != nil || c.All) != (c.Level == "resource") || c.Resource != nil && c.All {
		return errors.New("kms: the level resource requires a URI or --all, and the other levels take neither")
	}
	if c.All {
		var out ops.RotatedAll
		if err := c.Call(env, "rotate/resources", empty{}, &out); err != nil {
			return err
		}
		fmt.Fprintf(env.Stdout, "%d resources have a new current key; older keys remain readable\n", out.Resources)
		return nil
	}
	if c.Resource != nil {
		r.Resource = *c.Resource
	}
	var out ops.Rotated
	if err := c.Call(env, "rotate", r, &out); err != nil {
		return err
	}
	switch {
	case c.Resource != nil:
		fmt.Fprintf(env.Stdout, "%s is the resource's current key; older keys remain readable\n", out.Current)
	case out.Damaged > 0:
		fmt.Fprintf(env.Stdout, "a new key is in use; %d keys were re-wrapped. %d keys could not be unwrapped and remain under the old key; see the KMS log\n", out.Wrapped, out.Damaged)
	default:
		fmt.Fprintf(env.Stdout, "a new key is in use; %d keys were re-wrapped and the old key was destroyed\n", out.Wrapped)
	}
	return nil
}

type kmsDeletion struct {
	Ask    kmsDeletionAsk    `cmd:"" help:"Request the deletion of a resource's keys. A second officer, or the single administrator, must approve it."`
	Agree  kmsDeletionAgree  `cmd:"" help:"Approve a deletion. The keys are disabled immediately and destroyed after the waiting period."`
	Cancel kmsDeletionCancel `cmd:"" help:"Cancel a deletion before the keys are destroyed."`
}

type (
	resourceArg struct {
		Flags
		Resource wire.URI `arg:"" help:"Resource URI, such as kms://example.org/resources/…"`
	}
	kmsDeletionAsk struct {
		resourceArg
		Days int `default:"30" help:"Waiting period in days (7 to 30), during which the keys are disabled."`
	}
	kmsDeletionAgree  struct{ resourceArg }
	kmsDeletionCancel struct{ resourceArg }
)

// Run requests the deletion.
func (c kmsDeletionAsk) Run(env Environment) error {
	err := c.Call(env, "deletions", ops.Deletion{Resource: c.Resource, Days: c.Days}, &empty{})
	if err == nil {
		fmt.Fprintln(env.Stderr, "requested; nothing changes until `sotto kms deletion agree` approves it")
	}
	return err
}

// Run approves the deletion.
func (c kmsDeletionAgree) Run(env Environment) error {
	var d keyring.Deletion
	if err := c.Call(env, "deletions/agree", ops.Deletion{Resource: c.Resource}, &d); err != nil {
		return err
	}
	fmt.Fprintf(env.Stdout, "keys disabled; they will be destroyed on %s unless the deletion is cancelled\n", d.Due.Format(time.RFC3339))
	return nil
}

// Run cancels the deletion.
func (c kmsDeletionCancel) Run(env Environment) error {
	return c.Call(env, "deletions/cancel", ops.Deletion{Resource: c.Resource}, &empty{})
}
