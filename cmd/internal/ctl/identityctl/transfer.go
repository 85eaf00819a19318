package identityctl

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/sotto-edge/sotto/cmd/internal/apiclient"
	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/kms/keyring"
)

type usersTransfer struct {
	From        string   `arg:"" help:"ID or email address of a disabled account, or ID of a deleted one."`
	To          string   `arg:"" help:"ID or email address of the new owner."`
	Only        []string `enum:"meetings,recordings,bots,grants" default:"meetings,recordings,bots,grants" help:"What to transfer: meetings, recordings, bots or grants. Repeatable."`
	OfficerFile string   `type:"existingfile" help:"File with a KMS officer's credential or a recovery kit, to approve the transfer of the keys of recordings." placeholder:"FILE"`
	OpsSocket   string   `help:"Operator socket of the KMS (default: <data>/kms/ops.sock)." placeholder:"PATH"`
}

// Counters of a transfer, beside those of its parts.
const (
	keysTransferred = "recordingKeys"
	grantsSkipped   = "skippedGrants"
	keysPending     = "pendingRecordingKeys"
)

// transferResponse has the fields of the responses of all parts.
type transferResponse struct {
	adminops.TransferredRecordings
	Skipped int `json:"skipped"`
	Rooms   int `json:"rooms"`
}

// Run transfers each part, also if another fails. It can be repeated.
func (v usersTransfer) Run(c *Client) (err error) {
	if v.From, err = (userArg{v.From}).resolveID(c); err != nil {
		return fmt.Errorf("%w; `sotto ctl audit --event account` shows the IDs of deleted accounts", err)
	}
	if v.To, err = (userArg{v.To}).resolveID(c); err != nil {
		return err
	}
	counts := map[string]int{}
	var failures []error
	for _, part := range []struct {
		name, prefix string
		connect      func() (*apiclient.Client, error)
	}{
		{"meetings", "/admin/v1/accounts/", c.ConnectAdmin},
		{"recordings", "/admin/v1/accounts/", c.ConnectAdmin},
		{"bots", "/v1/users/", c.Connect},
		{"grants", "/admin/v1/accounts/", c.ConnectAdmin},
		{"grants", "/v1/users/", c.Connect},
	} {
		if !slices.Contains(v.Only, part.name) {
			continue
		}
		out, err := v.postTransfer(part.connect, part.prefix+v.From+"/"+part.name+"/transfer")
		if err != nil && len(counts) == 0 { // the accounts are probably wrong, so change nothing
			return err
		}
		counts[grantsSkipped] += out.Skipped
		if out.Rooms > 0 {
			counts["rooms"] = out.Rooms
		}
		if counts[part.name] += out.Transferred; err == nil {
			err = v.transferKeys(c, out.Encrypted, counts)
		}
		if err != nil {
			failures = append(failures, fmt.Errorf("ctl: transfer %s: %w", part.name, err))
		}
	}
	return errors.Join(append(failures, v.printCounts(c, counts))...)
}

func (v usersTransfer) postTransfer(connect func() (*apiclient.Client, error), path string) (out transferResponse, err error) {
	service, err := connect()
	if err != nil {
		return out, err
	}
	response, err := service.Do(http.MethodPost, path, adminops.NewOwner{To: v.To})
	if err == nil {
		err = json.Unmarshal(response, &out)
	}
	return out, err
}

// transferKeys asks the KMS for each recording, and returns the first failure.
func (v usersTransfer) transferKeys(c *Client, recordings []adminops.EncryptedRecording, counts map[string]int) (failure error) {
	_, dir, err := c.Locate()
	if err != nil {
		return err
	}
	kms := apiclient.KMS{Socket: cmp.Or(v.OpsSocket, datadir.KMSOpsSocket(datadir.KMS(dir))), OfficerFile: v.OfficerFile}
	for _, r := range recordings {
		var out keyring.TransferResult
		switch err := kms.Call("transfers", keyring.Transfer{From: v.From, To: v.To, Key: r.Key, Details: r.Details}, &out); {
		case err != nil:
			failure = cmp.Or(failure, fmt.Errorf("key of %s: %w", r.Recording, err))
		case out.ApprovalsNeeded > 0:
			counts[keysPending]++
		default:
			counts[keysTransferred]++
		}
	}
	return failure
}

func (v usersTransfer) printCounts(c *Client, counts map[string]int) error {
	if c.JSON {
		return json.NewEncoder(c.Stdout).Encode(counts)
	}
	for _, name := range v.Only {
		fmt.Fprintf(c.Stdout, "%s transferred: %d\n", name, counts[name])
	}
	if n := counts["rooms"]; n > 0 {
		fmt.Fprintf(c.Stdout, "other rooms transferred: %d\n", n)
	}
	if n := counts[grantsSkipped]; n > 0 {
		fmt.Fprintf(c.Stdout, "grants that need a role which the new owner lacks: %d\n", n)
	}
	if counts["bots"]+counts["grants"] > 0 {
		fmt.Fprintln(c.Stdout, "the bots need new keys, and the grants that had ended need new secrets; `sotto ctl grants` lists them")
	}
	if n := counts[keysTransferred]; n > 0 {
		fmt.Fprintf(c.Stdout, "encrypted recordings that the new owner can play: %d\n", n)
	}
	if n := counts[keysPending]; n > 0 {
		fmt.Fprintf(c.Stdout, "encrypted recordings that await approval: %d; have two officers, or the single administrator, run\n  sotto ctl users transfer %s %s --only recordings --officer-file FILE\n", n, v.From, v.To)
	}
	return nil
}
