package auditarchive

import "errors"

// Cause is why records that are due stay in the database.
type Cause string

// The causes. The appliance receives these values from the KMS.
const (
	NotForwarded Cause = "not_forwarded"
	NotIntact    Cause = "not_intact"
	Failed       Cause = "failed"
)

// Stop describes why archiving has stopped. The zero value means that it has not.
type Stop struct {
	Cause  Cause  `json:"cause"`
	Detail string `json:"detail"` // the first unsent row, the chain's problem, or the error
}

// stopError is an error of ArchiveDue with a known cause.
type stopError struct {
	error
	stop Stop
}

// DescribeStop classifies the result of [Archiver.ArchiveDue].
func DescribeStop(err error) Stop {
	if known, ok := errors.AsType[stopError](err); ok {
		return known.stop
	} else if err != nil {
		return Stop{Failed, err.Error()}
	}
	return Stop{}
}
