// Package officer implements the plaintext services for compliance officers: [Discovery] and
// [Archive] (docs/administer/compliance.md).
//
// Guarantees:
//   - A request is served only if the KMS confirms that the identity service has given the role
//     compliance to the account that made it. The appliance has no say in this.
//   - A request is in the audit log of the KMS before anything is read for it.
package officer

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"strings"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/content"
	"github.com/sotto-edge/sotto/feature/messaging/files"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
)

// newOperation returns an operation that only compliance officers can run. describe returns what the
// audit log records of the request.
func newOperation[In, Out any](env content.Env, action string, describe func(In) any, handle func(context.Context, In) (Out, error)) content.Operation {
	return content.NewOperation(func(ctx context.Context, account string, in wire.OfficerRequest[In]) (out Out, err error) {
		user, own := strings.CutSuffix(account, "@"+env.Domain)
		if !own || in.Token == "" || len(in.Token) > kmswire.MaxDisclosureToken {
			return out, wire.Errorf(wire.CodeForbidden, "the request needs the token of one of the organization's compliance officers")
		}
		detail, err := json.Marshal(describe(in.Request))
		if err != nil || len(detail) > kmswire.MaxDisclosureDetail {
			return out, wire.Errorf(wire.CodeTooLarge, "the request exceeds %d bytes", kmswire.MaxDisclosureDetail)
		}
		err = env.Keys.KMS().ApproveDisclosure(ctx, kmswire.Disclosure{User: user, Token: kmswire.NewBearer(in.Token), Action: action, Detail: string(detail)})
		if refusal, ok := errors.AsType[*kmswire.Error](err); ok && refusal.Status == kmswire.StatusForbidden {
			return out, wire.Errorf(wire.CodeForbidden, "the KMS refuses the request: %s", refusal.Reason)
		} else if ok && refusal.Status == kmswire.StatusBadRequest {
			return out, wire.Errorf(wire.CodeBadRequest, "the request cannot be audited: %s", refusal.Reason)
		} else if err != nil {
			return out, err
		}
		return handle(ctx, in.Request)
	})
}

func describeInFull[In any](in In) any { return in }

// newChunkOperation returns the ciphertext of a chunk. The officer has its key from a record.
func newChunkOperation(env content.Env) content.Operation {
	return newOperation(env, wire.ChunkOperation, describeInFull, func(ctx context.Context, ref wire.ChunkRef) ([]byte, error) {
		if !wire.IsSpaceID(ref.Space) {
			return nil, wire.Errorf(wire.CodeBadRequest, "malformed space ID")
		}
		return files.ReadChunk.Call(ctx, env.Core, ref)
	})
}

func encodeCursor(position any) (string, error) {
	encoded, err := json.Marshal(position)
	return base64.RawURLEncoding.EncodeToString(encoded), err
}

// decodeCursor leaves the position unchanged if the cursor is empty.
func decodeCursor(cursor string, position any) error {
	if encoded, err := base64.RawURLEncoding.DecodeString(cursor); cursor != "" && (err != nil || json.Unmarshal(encoded, position) != nil) {
		return wire.Errorf(wire.CodeBadRequest, "malformed cursor")
	}
	return nil
}
