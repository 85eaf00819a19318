package kms

import (
	"errors"

	"github.com/sotto-edge/sotto/kms/wire"
)

// explainRefusal adds the remedy if the KMS does not know an operation or a member of a request. A KMS
// reports no version, but it ignores no part of a request.
func explainRefusal(err error) error {
	refusal, ok := errors.AsType[*wire.Error](err)
	if ok && (refusal.Reason == "unknown method and uri" || refusal.Reason == "unknown request member") {
		return wire.Refuse(refusal.Status, refusal.Reason+": the KMS is older than this program; upgrade it")
	}
	return err
}
