package operationsctl

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/signaling/streamkey"
)

// streamKeys is `sotto ctl stream-keys`.
type streamKeys struct {
	List   streamKeysList   `cmd:"" default:"1" help:"List the stream keys."`
	Create streamKeysCreate `cmd:"" help:"Create an unencrypted room with a stream key and a viewer link, or a key for an existing room."`
	Revoke streamKeysRevoke `cmd:"" help:"Revoke a stream key and disconnect its encoder. Viewer links keep working."`
}

type (
	streamKeysList   struct{}
	streamKeysCreate struct {
		Name string `arg:"" help:"Display name of the encoder."`
		Room string `help:"ID or reference of an existing room." placeholder:"ROOM"`
	}
	streamKeysRevoke struct {
		ID string `arg:"" help:"ID of the key, as in the list."`
	}
)

// Run lists the stream keys.
func (streamKeysList) Run(c *ctl.Client) error {
	var out grant.GrantPage
	return c.Call(http.MethodGet, "/grants?limit=1000&kind="+string(grant.StreamKey), nil, &out, func(w io.Writer) {
		fmt.Fprintln(w, "ID\tNAME\tROOM\tCREATED\tSTATE")
		for _, g := range out.Grants {
			fmt.Fprintf(w, "%s\t%q\t%s\t%s\t%s\n", g.ID, g.Subject, g.Scope, g.CreatedAt.Local().Format(time.DateTime), cmp.Or(string(g.Ended), "valid"))
		}
	})
}

// Run creates a stream key.
func (v streamKeysCreate) Run(c *ctl.Client) error {
	var out adminops.CreatedStreamKey
	return c.Call(http.MethodPost, "/stream-keys", adminops.StreamKeyRequest(v), &out, func(w io.Writer) {
		fmt.Fprintf(w, "id\t%s\nroom\t%s\nstream key\t%s\n", out.ID, out.Room, out.Key)
		if !out.ExpiresAt.IsZero() {
			fmt.Fprintf(w, "key expires\t%s\n", out.ExpiresAt.Local().Format(time.DateTime))
		}
		fmt.Fprintf(w, "RTMP server\t%s\nWHIP URL\t%s\n", cmp.Or(out.RTMPURL, "none on this node (streaming.ingest_listen)"), out.WHIPURL)
		if viewer := out.Viewer; viewer != nil {
			fmt.Fprintf(w, "viewer link\t%s\nWHEP URL\t%s\nWHEP token\t%s\n", viewer.Link, viewer.URL, viewer.Token)
			fmt.Fprintf(w, "link expires\t%s\n", viewer.ExpiresAt.Local().Format(time.DateTime))
		}
		if out.Encrypted {
			fmt.Fprintln(w, "\nThis room uses end-to-end encryption, so the encoder may have to wait for a host.")
		}
	})
}

// Run revokes a stream key.
func (v streamKeysRevoke) Run(c *ctl.Client) error {
	if streamkey.IsKey(v.ID) { // the request's path is logged
		return errors.New("ctl: give the key's ID from `ctl stream-keys list`, not the key itself")
	}
	return c.Call(http.MethodDelete, "/grants/"+url.PathEscape(v.ID), nil, nil, ctl.PrintLine("revoked"))
}
