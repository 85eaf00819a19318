package inbound

import (
	"errors"
	"fmt"
	"sync"

	"github.com/emersion/go-smtp"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/feature/messaging/mailformat"
)

// The outcomes that only mail has. Each is a metric label.
const (
	outcomeDuplicate      = "duplicate"
	outcomeUnknownAddress = "unknown_address"
	outcomeNoConsent      = "no_consent"
	outcomeSenderRefused  = "sender_refused"
	outcomeMalformed      = "malformed"
	outcomeFilesRefused   = "files_refused"
	outcomeQuotaExceeded  = "quota_exceeded"
)

// mailOutcome is the error of a delivery that the service itself ends.
type mailOutcome string

func (o mailOutcome) Error() string { return string(o) }

// listReplies has the reply to each refusal (RFC 3463 §3). Senders are outsiders, so none has details.
var listReplies = sync.OnceValue(func() map[string]smtp.SMTPError {
	newReply := func(code, subject, detail int, text string) smtp.SMTPError {
		return smtp.SMTPError{Code: code, EnhancedCode: smtp.EnhancedCode{code / 100, subject, detail}, Message: text}
	}
	return map[string]smtp.SMTPError{
		outcomeUnknownAddress: newReply(550, 1, 1, "no such address; this server does not relay"),
		outcomeNoChannel:      newReply(550, 2, 1, "the space no longer accepts mail"),
		outcomeArchived:       newReply(550, 2, 1, "the space is archived"),
		outcomeProhibited:     newReply(550, 2, 1, "the address is paused because its owner cannot post to the space"),
		outcomeNoConsent:      newReply(550, 7, 1, "the organization does not accept mail into spaces"),
		outcomeSenderRefused:  newReply(550, 7, 1, "the From address is not among the allowed senders"),
		outcomeFilesRefused:   newReply(550, 7, 1, "the space accepts no files by mail; send a short text without attachments or images"),
		outcomeTooLarge:       newReply(552, 3, 4, fmt.Sprintf("the message exceeds %d MiB, or a line %d KiB", mailformat.MaxBytes>>20, maxLineBytes>>10)),
		outcomeMalformed:      newReply(554, 6, 0, ""),
		outcomeRateLimited:    newReply(450, 7, 0, "too many messages; try again later"),
		outcomeUnavailable:    newReply(451, 3, 0, "temporary failure; try again later"),
		outcomeQuotaExceeded:  newReply(452, 2, 2, "there is no room for the attachments"),
	}
})

func classifyMailResult(err error) string {
	switch outcome, isOutcome := errors.AsType[mailOutcome](err); {
	case isOutcome:
		return string(outcome)
	case errors.Is(err, mailformat.ErrMalformed):
		return outcomeMalformed
	case errors.Is(err, smtp.ErrDataTooLarge), errors.Is(err, smtp.ErrTooLongLine):
		return outcomeTooLarge
	case contentlink.HasCode(err, wire.CodeFilePolicy), contentlink.HasCode(err, wire.CodeNoFileStorage):
		return outcomeFilesRefused
	case contentlink.HasCode(err, wire.CodeQuotaExceeded):
		return outcomeQuotaExceeded
	}
	if outcome := classifyResult(err); outcome != outcomeNoService {
		return outcome
	}
	return outcomeUnknownAddress
}

// mergeReplies makes SMTP's one reply for all recipients. It never reports success for a message that
// one of them lacks. A temporary failure comes first, because the retry skips those that have it.
func mergeReplies(replies []error) error {
	var merged smtp.SMTPError
	failed := 0
	for i, err := range replies {
		if reply, ok := errors.AsType[*smtp.SMTPError](err); ok {
			if failed++; failed == 1 || reply.Temporary() {
				merged = *reply
				merged.Message = fmt.Sprintf("recipient %d: %s", i+1, reply.Message)
			}
		}
	}
	if failed == 0 {
		return nil
	} else if len(replies) == 1 {
		return replies[0]
	}
	merged.Message = fmt.Sprintf("posted for %d of %d recipients; %s", len(replies)-failed, len(replies), merged.Message)
	return &merged
}
