package inboundlink

import (
	"bytes"
	"context"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/api"
	"github.com/sotto-edge/sotto/feature/messaging/files"
	"github.com/sotto-edge/sotto/feature/messaging/mailformat"
)

// Uploads stores the attachments of mail, under the policy and the quota of the address's owner.
type Uploads struct {
	Files *files.Service
	// DescribeOwner returns an account with its groups, or refuses one that may not use files.
	DescribeOwner func(ctx context.Context, account string) (api.Caller, error)
}

func (u Uploads) putChunk(ctx context.Context, c Chunk) (none struct{}, _ error) {
	if c.Index < 0 || c.FileSize < 0 || c.FileSize > 2*mailformat.MaxBytes {
		return none, wire.Errorf(wire.CodeTooLarge, "invalid size or index of an attachment")
	}
	owner, err := u.DescribeOwner(ctx, c.Owner)
	if err != nil {
		return none, err
	}
	who := files.Requester{Caller: owner, Client: files.ClientBot, Address: c.Peer}
	if c.Index == 0 {
		if _, err := u.Files.Start(ctx, who, c.Space, c.File, c.FileSize); err != nil {
			return none, err
		}
	}
	return none, u.Files.PutChunk(ctx, who, files.Chunk{Space: c.Space, File: c.File, Index: c.Index}, bytes.NewReader(c.Data), int64(len(c.Data)))
}

func (u Uploads) cancelUploads(ctx context.Context, m wire.SourceMessage) (none struct{}, _ error) {
	for _, id := range m.Files[:min(len(m.Files), 2*wire.MaxFiles)] {
		if err := u.Files.Cancel(ctx, m.Owner, m.Space, id); err != nil {
			return none, err
		}
	}
	return none, nil
}
